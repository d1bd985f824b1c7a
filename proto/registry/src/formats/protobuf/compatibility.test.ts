/** Tests of the compatibility verdicts for Protobuf schemas. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parse, proto2, proto3 } from './testing/parse.ts'

/** The writer's fields, the reader's fields, and the incompatible change if there is one. */
const CASES: [string, string, string?][] = [
  ['optional int32 a = 1;', 'optional uint64 renamed = 1; optional string b = 2;'],
  ['optional E a = 1; enum E { Z = 0; }', 'optional bool a = 1;'],
  ['optional string a = 1;', 'repeated bytes a = 1;'],
  ['map<string, int32> a = 1;', ''],
  ['optional int32 a = 1;', 'oneof o { int32 a = 1; int32 b = 2; }'],
  ['oneof o { int32 a = 1; int32 b = 2; }', ''],
  ['oneof o { int32 a = 1; int32 b = 2; }', 'optional int32 a = 1; oneof p { int32 b = 2; }'],
  ['optional int32 a = 1;', 'optional sint32 a = 1;', 'FIELD_SCALAR_KIND_CHANGED'],
  ['map<string, int32> a = 1;', 'map<string, float> a = 1;', 'FIELD_SCALAR_KIND_CHANGED'],
  ['optional bytes a = 1;', 'optional M a = 1;', 'FIELD_KIND_CHANGED'],
  ['optional int32 a = 1;', 'repeated int32 a = 1;', 'FIELD_NUMERIC_LABEL_CHANGED'],
  ['optional M a = 1;', 'optional N a = 1; message N {}', 'FIELD_NAMED_TYPE_CHANGED'],
  ['message N {}', '', 'MESSAGE_REMOVED'],
  ['', 'required int32 a = 1;', 'REQUIRED_FIELD_ADDED'],
  ['required int32 a = 1;', '', 'REQUIRED_FIELD_REMOVED'],
  ['oneof o { int32 a = 1; int32 b = 2; }', 'oneof p { int32 a = 1; }', 'ONEOF_FIELD_REMOVED'],
  [
    'optional int32 a = 1; optional int32 b = 2;',
    'oneof o { int32 a = 1; int32 b = 2; }',
    'MULTIPLE_FIELDS_MOVED_TO_ONEOF',
  ],
  [
    'oneof o { int32 a = 1; } optional int32 b = 2;',
    'oneof o { int32 a = 1; int32 b = 2; }',
    'FIELD_MOVED_TO_EXISTING_ONEOF',
  ],
]

test('each kind of change has its verdict', () => {
  for (const [writer, reader, change] of CASES) {
    const reasons = parse(proto2(`message M { ${reader} }`)).incompatibilitiesWith(
      parse(proto2(`message M { ${writer} }`)),
    )
    assert.deepEqual(
      reasons.map((reason) => reason.split(':')[0]),
      change === undefined ? [] : [change],
      `${writer} -> ${reader}`,
    )
  }
  assert.match(parse(proto3('package a;')).incompatibilitiesWith(parse(proto3('package b;')))[0]!, /^PACKAGE_CHANGED/)
})

test('a change in a referenced, recursive message is reported once, with its location', () => {
  const [reader, writer] = ['string', 'int32'].map((type) =>
    parse(proto3('import "n.proto"; message M { n.Node a = 1; n.Node b = 2; }'), {
      'n.proto': proto3(`package n; message Node { Node next = 1; ${type} id = 2; }`),
    }),
  )
  assert.deepEqual(reader!.incompatibilitiesWith(writer!), [
    "FIELD_SCALAR_KIND_CHANGED: field n.Node.id (number 2) is string in the reader's schema, but int32 in the writer's",
  ])
})
