/** Tests of the text, the descriptor and the message indexes of Protobuf schemas. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { decodeFileProto, encodeFileProto } from './descriptor/descriptor-proto.ts'
import { parse, proto2, proto3 } from './testing/parse.ts'

const ORDER = `syntax = "proto3";
package shop;

import "confluent/meta.proto";

option java_package = "com.example.\\"shop\\"";

message Order {
  reserved 20, 30 to max;
  reserved "old";

  option deprecated = true;

  optional string note = 3 [json_name = "remark"];
  map<string, Line> lines = 1 [(confluent.field_meta) = {
    tags: [
      "PII",
      "é"
    ]
  }];
  repeated int32 codes = 2 [
    packed = false,
    (undefined.option).level = -5
  ];

  oneof payment {
    string card = 5;
    State state = 4;
  }

  message Line {}
}
enum State {
  NEW = 0;
  LOST = -1 [deprecated = true];
}

service Orders {
  rpc Watch (Order) returns (stream Order) {
    option idempotency_level = IDEMPOTENT;
  };
}
`
const LEGACY = proto2(`import "google/protobuf/descriptor.proto";
  message Rule { optional uint64 max = 1; repeated float steps = 2; optional Rule inner = 3; }
  extend google.protobuf.FieldOptions { optional Rule rule = 5000; }
  message Old {
    required bytes raw = 1 [default = "\\000\\xff'", (rule).max = 0xFFFFFFFFFFFFFFFF, (rule).inner.steps = 0.1];
    optional double ratio = 2 [default = -inf, (unknown) = { a: 1 b { c: "\\ud83d\\ude00" } }];
    repeated group Item = 3 { optional int32 id = 1 [default = 010]; }
    oneof choice { group Pick = 4 {} }
    extensions 100 to 199, 300;
  }
  extend Old { optional string extra = 100; }`)
const EDITION = `edition = "2024"; option features.field_presence = IMPLICIT;
  export message A { reserved gone; int32 n = 1 [features.field_presence = EXPLICIT]; local enum E { Z = 0; } }`
const INVALID = { code: 'INVALID_SCHEMA' }

test('the text has a fixed layout, without comments', () => {
  assert.equal(parse(ORDER).text, ORDER)
  assert.equal(parse(`// note\n${ORDER.replaceAll('\n', ' /* x */ ')}`).text, ORDER)
})

test('the text, the normalized text and the descriptor denote the same schema', () => {
  for (const source of [ORDER, LEGACY, EDITION]) {
    const schema = parse(source)
    assert.equal(parse(schema.text).text, schema.text)
    for (const form of [schema.normalizedText(), schema.serializedText!()]) {
      assert.equal(parse(form).normalizedText(), schema.normalizedText())
    }
  }
  const simple = parse(proto3('message A { int32 user_id = 1; map<int32, bytes> m = 2; optional bool b = 3; }'))
  assert.equal(parse(simple.serializedText!()).text, simple.text)
})

test('normalization sorts, qualifies names, and merges options', () => {
  const text = parse(LEGACY).normalizedText()
  assert.match(text, /\(rule\) = \{\n +inner: \{\n +steps: 0.1\n +\},\n +max: 18446744073709551615\n/)
  assert.match(text, /default = 8\]/)
  assert.match(text, /c: "😀"/)
  assert.match(parse(ORDER).normalizedText(), /map<string, \.shop\.Order\.Line> lines = 1.*codes = 2.*note = 3/s)
})

test('the descriptor has qualified names, map entries and synthetic oneofs', () => {
  const [order] = decodeFileProto(Buffer.from(parse(ORDER).serializedText!(), 'base64')).messageType
  assert.deepEqual(
    order!.field.map(({ jsonName, typeName, oneofIndex }) => [jsonName, typeName, oneofIndex]),
    [
      ['remark', undefined, 1],
      ['lines', '.shop.Order.LinesEntry', undefined],
      ['codes', undefined, undefined],
      ['card', undefined, 0],
      ['state', '.shop.State', 0],
    ],
  )
  assert.deepEqual(order!.oneofDecl, [{ name: 'payment' }, { name: '_note' }])
})

test('a dependency may be a descriptor, and may be re-exported', () => {
  const base = parse(proto3('package base; message Id { string id = 1; }')).serializedText!()
  const imports = { 'base.proto': base, 'all.proto': proto3('import public "base.proto";') }
  const codec = parse(proto3('import "all.proto"; message A { base.Id id = 1; }'), imports).codec()
  assert.deepEqual(codec.decode(Buffer.from('0a030a0178', 'hex')), { id: { id: 'x' } })
  assert.equal(parse(imports['all.proto'], { 'base.proto': base }).codec().name, 'base.Id')
})

test('message indexes count the map entries of a descriptor', () => {
  const schema = parse(
    proto3('package p; enum E { Z = 0; } message A {} message B { map<string, E> m = 1; message C {} }'),
  )
  assert.deepEqual(
    ['p.B.C', 'B.C', 'C', '.p.A', 'MEntry'].map((name) => schema.messageIndexesOf!(name)),
    [[1, 0], [1, 0], [1, 0], [0], null],
  )
  const proto = decodeFileProto(Buffer.from(schema.serializedText!(), 'base64'))
  proto.messageType[1]!.nestedType.reverse()
  const stored = parse(parse(encodeFileProto(proto).toString('base64')).text)
  assert.deepEqual(stored.messageIndexesOf!('C'), [1, 1])
  assert.equal(stored.normalizedText(), schema.normalizedText())
  for (const each of [schema, stored]) {
    assert.deepEqual([each.codec([1, 0]).name, each.codec([1, 1]).name, each.codec().name], ['p.B.C', 'p.B.C', 'p.A'])
    for (const indexes of [[2], [-1], [1, 2], [0, 0]]) assert.throws(() => each.codec(indexes), { name: 'ValueError' })
  }
})

test('an invalid schema is rejected with its location', () => {
  const cases: [string, RegExp][] = [
    ['message A {\n B b = 1; }', /line 3: type "B" is not defined in A/],
    ['message A { google.type.Date d = 1; }', /"google.type.Date" is not defined/],
    ['message A { int32 a = 1; int32 b = 1; }', /line 2: field A.b has the same number \(1\) as field a/],
    ['message A { int32 a = 0; }', /number of field a must be an integer from 1 to 536870911/],
    ['message A { map<float, int32> a = 1; }', /key of a map/],
    ['message A {} message A {}', /"A" is already defined/],
    ['message A {', /expected "}", got the end/],
    ['/* open', /unterminated comment/],
    ['option a = "\\q";', /invalid escape/],
    ['message A {'.repeat(40), /nested more than 32 levels/],
  ]
  for (const [body, message] of cases) assert.throws(() => parse(proto3(body), {}, false), { ...INVALID, message })
  for (const text of ['', 'garbage', 'AAAA']) assert.throws(() => parse(text), INVALID)
  assert.throws(() => parse(proto3('import "a.proto";'), { 'a.proto': '\n{' }), /a\.proto, line 2/)
})

test('defects that do not prevent decoding are rejected only in a new registration', () => {
  const cases: [string, RegExp][] = [
    ['import "/etc/hosts";', /import "\/etc\/hosts" has no reference/],
    ['message A { int32 a = 19000; }', /19000 to 19999/],
    ['message A { reserved 1 to 3; int32 a = 2; }', /reserved number 2/],
    ['message A { required int32 a = 1; }', /cannot be required/],
    ['message A { int32 a_b = 1; int32 aB = 2; }', /same JSON name/],
    ['enum E { A = 1; }', /must be 0/],
    ['enum E { A = 0; B = 0; }', /allow_alias/],
    ['enum E { A = 0; } enum F { A = 0; }', /"A" is already defined/],
    ['option java_package = 5;', /option java_package .* type string/],
  ]
  for (const [body, message] of cases) {
    assert.throws(() => parse(proto3(body)), { ...INVALID, message })
    assert.ok(parse(proto3(body), {}, false).serializedText!())
  }
})

test('an option that no import defines is not dropped from a descriptor', () => {
  const proto = decodeFileProto(Buffer.from(parse(LEGACY).serializedText!(), 'base64'))
  proto.extension.shift()
  assert.throws(() => parse(encodeFileProto(proto).toString('base64')), /option with number 5000/)
})

test('a corrupted schema is either rejected, or has a stable text', async () => {
  const texts = [ORDER, LEGACY, EDITION]
  const inputs = [
    ...texts.map((text) => ({ bytes: Buffer.from(text), encoding: 'utf8' as const })),
    ...texts.map((text) => ({
      bytes: Buffer.from(parse(text).serializedText!(), 'base64'),
      encoding: 'base64' as const,
    })),
  ]
  const property = fc.property(
    fc.constantFrom(...inputs),
    fc.nat(),
    fc.nat(127),
    fc.boolean(),
    (input, at, byte, isStrict) => {
      const bytes = Buffer.from(input.bytes)
      bytes[at % bytes.length] = byte
      let schema: ReturnType<typeof parse>
      try {
        schema = parse(bytes.toString(input.encoding), {}, isStrict)
      } catch (error) {
        assert.equal((error as { code?: string }).code, INVALID.code, String(error))
        return
      }
      assert.equal(parse(schema.text, {}, isStrict).text, schema.text)
      assert.ok(schema.serializedText!() && schema.normalizedText())
    },
  )
  await fc.assert(property)
})

test('the files that protoc includes need no reference, and their options survive a descriptor', () => {
  const uses = {
    java_features: 'option features.(pb.java).legacy_closed_enum = false;',
    cpp_features: 'option features.(pb.cpp).string_type = VIEW;',
    go_features: 'option features.(pb.go).api_level = API_OPAQUE;',
    c_sharp_features: 'option features.(pb.csharp).nullable_reference_types = true;',
    cpp_options: 'option (pb.file.cpp).namespace = "shop";',
    json_options: 'enum E { A = 0 [(pb.enumvalue.json).string = "a"]; }',
    'compiler/plugin': 'message M { google.protobuf.compiler.CodeGeneratorRequest request = 1; }',
  }
  for (const [name, use] of Object.entries(uses)) {
    const text = `edition = "2023"; import "google/protobuf/${name}.proto"; ${use}`
    const schema = parse(text)
    assert.equal(parse(schema.serializedText!()).normalizedText(), schema.normalizedText())
    if (use.startsWith('option')) assert.throws(() => parse(text.replace(/= \S+;$/, '= 1.5;')), /expected a value/)
  }
})
