// Encodes and decodes payloads, which the package sr leaves to other libraries.
package main

import (
	"encoding/json"
	"math/big"
	"time"

	"github.com/bufbuild/protocompile"
	"github.com/hamba/avro/v2"
	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"
)

type codec interface {
	encode(order) []byte
	decode([]byte) order
}

type customer struct {
	Name string `avro:"name" json:"name"`
}

// codecOf parses a schema and its references, in the form in which the registry returns them.
func codecOf(schema sr.Schema, indexes []int) codec {
	texts := map[string]string{}
	for _, reference := range schema.References {
		texts[reference.Name] = must(registry.SchemaTextByVersion(ctx, reference.Subject, reference.Version))
	}
	switch schema.Type {
	case sr.TypeAvro:
		cache := &avro.SchemaCache{}
		for _, text := range texts {
			must(avro.ParseWithCache(text, "", cache))
		}
		return avroCodec{must(avro.ParseWithCache(schema.Schema, "", cache))}
	case sr.TypeProtobuf:
		texts["order.proto"] = schema.Schema
		sources := &protocompile.SourceResolver{Accessor: protocompile.SourceAccessorFromMap(texts)}
		compiler := protocompile.Compiler{Resolver: protocompile.WithStandardImports(sources)}
		message := must(compiler.Compile(ctx, "order.proto"))[0].Messages().Get(indexes[0])
		for _, index := range indexes[1:] {
			message = message.Messages().Get(index)
		}
		return protobufCodec{message}
	default:
		return jsonCodec{}
	}
}

type avroCodec struct{ schema avro.Schema }

type avroOrder struct {
	ID       int64     `avro:"id"`
	Customer customer  `avro:"customer"`
	PlacedAt time.Time `avro:"placedAt"`
	Total    *big.Rat  `avro:"total"`
	Note     string    `avro:"note"`
}

func (c avroCodec) encode(o order) []byte {
	total, _ := new(big.Rat).SetString(o.Total)
	return must(avro.Marshal(c.schema, avroOrder{o.ID, customer{o.Customer}, time.UnixMilli(o.PlacedAt), total, o.Note}))
}

func (c avroCodec) decode(payload []byte) order {
	var o avroOrder
	check(avro.Unmarshal(c.schema, payload, &o))
	return order{o.ID, o.Customer.Name, o.PlacedAt.UnixMilli(), o.Total.FloatString(2), o.Note}
}

type jsonCodec struct{}

type jsonOrder struct {
	ID       json.Number `json:"id"`
	Customer customer    `json:"customer"`
	PlacedAt any         `json:"placedAt"`
	Total    string      `json:"total"`
	Note     string      `json:"note,omitempty"`
}

func jsonOf(o order, placedAt any) []byte {
	id := json.Number(big.NewInt(o.ID).String())
	return must(json.Marshal(jsonOrder{id, customer{o.Customer}, placedAt, o.Total, o.Note}))
}

func (jsonCodec) encode(o order) []byte { return jsonOf(o, o.PlacedAt) }

// decode also accepts Protobuf's JSON form, in which a long and a timestamp are strings.
func (jsonCodec) decode(payload []byte) order {
	var o jsonOrder
	check(json.Unmarshal(payload, &o))
	decoded := order{ID: must(o.ID.Int64()), Customer: o.Customer.Name, Total: o.Total, Note: o.Note}
	if text, isText := o.PlacedAt.(string); !isText {
		decoded.PlacedAt = int64(o.PlacedAt.(float64))
	} else if placedAt, err := time.Parse(time.RFC3339, text); err == nil {
		decoded.PlacedAt = placedAt.UnixMilli()
	} else {
		decoded.PlacedAt = must(json.Number(text).Int64())
	}
	return decoded
}

type protobufCodec struct {
	descriptor protoreflect.MessageDescriptor
}

func (c protobufCodec) encode(o order) []byte {
	var placedAt any = o.PlacedAt
	if c.descriptor.Fields().ByName("placedAt").Message() != nil {
		placedAt = time.UnixMilli(o.PlacedAt).UTC()
	}
	message := dynamicpb.NewMessage(c.descriptor)
	check(protojson.Unmarshal(jsonOf(o, placedAt), message))
	return must(proto.Marshal(message))
}

func (c protobufCodec) decode(payload []byte) order {
	message := dynamicpb.NewMessage(c.descriptor)
	check(proto.Unmarshal(payload, message))
	return jsonCodec{}.decode(must(protojson.Marshal(message)))
}
