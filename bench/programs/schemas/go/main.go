// Uses franz-go and its package sr: see ../README.md.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
)

const idHeader = "__value_schema_id"

type order struct {
	ID       int64  `json:"id,string"`
	Customer string `json:"customer"`
	PlacedAt int64  `json:"placedAt"`
	Total    string `json:"total"`
	Note     string `json:"note,omitempty"`
}

type record struct {
	Order                  order
	Schema                 string
	Reference              struct{ Name, Subject, Schema string }
	IsNested, IsIDInHeader bool
}

var (
	job struct {
		Brokers, Topic string
		RegistryUrls   []string
		SchemaType     sr.SchemaType
		Records        []record
	}
	ctx      = context.Background()
	registry *sr.Client
	header   sr.ConfluentHeader
)

func main() {
	check(json.NewDecoder(os.Stdin).Decode(&job))
	registry = must(sr.NewClient(sr.URLs(job.RegistryUrls...)))
	map[string]func(){"write": write, "read": read, "admin": admin}[os.Args[1]]()
}

// schemaOf registers the reference, and returns the schema that uses it.
func schemaOf(r record) sr.Schema {
	created := must(registry.CreateSchema(ctx, r.Reference.Subject, sr.Schema{Type: job.SchemaType, Schema: r.Reference.Schema}))
	reference := sr.SchemaReference{Name: r.Reference.Name, Subject: created.Subject, Version: created.Version}
	return sr.Schema{Type: job.SchemaType, Schema: r.Schema, References: []sr.SchemaReference{reference}}
}

func write() {
	client := must(kgo.NewClient(kgo.SeedBrokers(strings.Split(job.Brokers, ",")...)))
	defer client.Close()
	for _, r := range job.Records {
		created, err := registry.CreateSchema(ctx, job.Topic+"-value", schemaOf(r))
		if rejection := new(sr.ResponseError); errors.As(err, &rejection) {
			fmt.Println("rejected", rejection.StatusCode)
			continue
		}
		check(err)
		var indexes []int
		if r.IsNested {
			indexes = []int{1, 0}
		} else if job.SchemaType == sr.TypeProtobuf {
			indexes = []int{0}
		}
		produced := &kgo.Record{Topic: job.Topic, Value: codecOf(created.Schema, indexes).encode(r.Order)}
		if r.IsIDInHeader {
			produced.Headers = []kgo.RecordHeader{{Key: idHeader, Value: must(header.AppendEncodeGUID(nil, created.GUID, indexes))}}
		} else {
			produced.Value = append(must(header.AppendEncode(nil, created.ID, indexes)), produced.Value...)
		}
		check(client.ProduceSync(ctx, produced).FirstErr())
		fmt.Println("written")
	}
}

func read() {
	client := must(kgo.NewClient(kgo.SeedBrokers(strings.Split(job.Brokers, ",")...), kgo.ConsumeTopics(job.Topic)))
	defer client.Close()
	for count := 0; count < len(job.Records); {
		fetches := client.PollFetches(ctx)
		check(fetches.Err())
		for _, fetched := range fetches.Records() {
			fmt.Println(string(must(json.Marshal(decode(fetched)))))
			count++
		}
	}
}

func decode(fetched *kgo.Record) order {
	prefix, isIDInHeader := fetched.Value, false
	for _, each := range fetched.Headers {
		if each.Key == idHeader {
			prefix, isIDInHeader = each.Value, true
		}
	}
	id, guid, rest, err := header.DecodeIDOrGUID(prefix)
	check(err)
	var schema sr.Schema
	if guid == "" {
		schema = must(registry.SchemaByID(ctx, id))
	} else {
		schema = must(registry.SchemaByGUID(ctx, guid)).Schema
	}
	var indexes []int
	if schema.Type == sr.TypeProtobuf {
		indexes, rest, err = header.DecodeIndex(rest, 0)
		check(err)
	}
	if isIDInHeader {
		rest = fetched.Value
	}
	return codecOf(schema, indexes).decode(rest)
}

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
