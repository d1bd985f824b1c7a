/** One schema of each format that uses most of its features, with values that match it. */
import type { SchemaType } from '@stratalog/registry'

export interface FormatSample {
  readonly schemaType: SchemaType
  readonly schema: string
  readonly values: readonly unknown[]
}

const AVRO_FIELDS = [
  { name: 'id', type: 'long', aliases: ['key'] },
  { name: 'note', type: ['null', 'string', 'double'], default: null },
  { name: 'state', type: { type: 'enum', name: 'State', symbols: ['NEW', 'PAID'], default: 'NEW' }, default: 'PAID' },
  { name: 'hash', type: { type: 'fixed', name: 'Hash', size: 2 }, default: 'ab' },
  { name: 'price', type: { type: 'bytes', logicalType: 'decimal', precision: 9, scale: 2 }, default: '\u0001' },
  { name: 'at', type: { type: 'long', logicalType: 'timestamp-micros' }, default: 1 },
  { name: 'day', type: { type: 'int', logicalType: 'date' }, default: 2 },
  { name: 'time', type: { type: 'int', logicalType: 'time-millis' }, default: 3 },
  { name: 'flags', type: { type: 'map', values: 'boolean' }, default: { a: true } },
  { name: 'gaps', type: { type: 'array', items: 'null' }, default: [null] },
  { name: 'parts', type: { type: 'array', items: 'shop.Order' }, default: [] },
]

const PROTOBUF = `syntax = "proto3";
package shop;
import "google/protobuf/timestamp.proto";
import "google/protobuf/struct.proto";
import "confluent/type/decimal.proto";
option java_package = "com.example";
message Order {
  reserved 20 to 25;
  reserved "old";
  enum State { NEW = 0; PAID = 1; }
  message Item { optional float weight = 1; }
  sint64 id = 1;
  oneof detail { string note = 2 [json_name = "n"]; bytes data = 3; }
  State state = 4;
  map<string, bool> flags = 5;
  repeated fixed32 sizes = 6 [packed = true];
  repeated Order parts = 7;
  Item item = 8;
  google.protobuf.Timestamp at = 9;
  google.protobuf.Struct extra = 10;
  confluent.type.Decimal price = 11;
}
service Orders { rpc Get (Order) returns (stream Order); }
`

const JSON_PROPERTIES = {
  id: { type: 'integer', minimum: 0, multipleOf: 1 },
  note: { type: ['string', 'null'], maxLength: 20, pattern: '^[a-z]+$' },
  state: { enum: ['NEW', 'PAID'] },
  at: { type: 'string', format: 'date-time' },
  flags: { type: 'object', patternProperties: { '^a': { const: true } }, additionalProperties: false },
  price: { oneOf: [{ $ref: '#/definitions/amount' }, { not: { type: 'number' } }] },
  parts: { type: 'array', items: { $ref: '#' }, uniqueItems: true },
}

const ORDER = { id: 7, note: 'gift', state: 'PAID', flags: { a: true }, parts: [{ id: 8 }] }
const AT = '2026-01-02T03:04:05.678Z'

export const SAMPLE_FORMATS: readonly FormatSample[] = [
  {
    schemaType: 'AVRO',
    schema: JSON.stringify({ type: 'record', name: 'Order', namespace: 'shop', fields: AVRO_FIELDS }),
    values: [{ id: 1 }, { ...ORDER, at: AT, price: '12.34' }],
  },
  {
    schemaType: 'PROTOBUF',
    schema: PROTOBUF,
    values: [{ id: 1 }, { ...ORDER, at: AT, price: '12.34', sizes: [1, 2], item: { weight: 1.5 } }],
  },
  {
    schemaType: 'JSON',
    schema: JSON.stringify({
      $schema: 'http://json-schema.org/draft-07/schema#',
      type: 'object',
      properties: JSON_PROPERTIES,
      required: ['id'],
      dependencies: { note: ['state'] },
      definitions: { amount: { allOf: [{ type: 'number' }, { exclusiveMaximum: 100 }] } },
    }),
    values: [{ id: 1 }, { ...ORDER, at: AT, price: 12.34 }],
  },
]

export const CONNECT_ENVELOPE: string = JSON.stringify({
  schema: {
    type: 'struct',
    name: 'shop.Order',
    fields: [
      { field: 'id', type: 'int64', optional: false },
      { field: 'note', type: 'string', optional: true, default: 'none' },
      { field: 'price', type: 'bytes', name: 'org.apache.kafka.connect.data.Decimal', parameters: { scale: '2' } },
      { field: 'at', type: 'int64', name: 'io.debezium.time.MicroTimestamp' },
      { field: 'day', type: 'int32', name: 'org.apache.kafka.connect.data.Date' },
      { field: 'sizes', type: 'array', items: { type: 'float' } },
      { field: 'flags', type: 'map', keys: { type: 'int8' }, values: { type: 'boolean' } },
    ],
  },
  payload: { id: 7, note: null, price: 'BNI=', at: 1, day: 2, sizes: [1.5], flags: [[1, true]] },
})
