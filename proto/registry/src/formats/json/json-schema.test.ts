/** Tests the parsing of JSON Schemas, their codec and their declared types. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import * as fc from '@stratalog/test-support/fast-check'
import { ValueError } from '../../values/value-error.ts'
import type { ParsedSchema } from '../format.ts'
import { parseJsonSchema } from './index.ts'
import { JSON_TYPES, SCHEMA_KEYWORDS, SCHEMA_LIST_KEYWORDS, SCHEMA_MAP_KEYWORDS } from './schema-node.ts'

const DRAFT_4 = { $schema: 'http://json-schema.org/draft-04/schema#' }
const DRAFT_2020 = { $schema: 'https://json-schema.org/draft/2020-12/schema' }
const STRING = { type: 'string' }

function parse(schema: unknown, references: Record<string, object> = {}, isStrict = true): ParsedSchema {
  const dependencies = Object.entries(references).map(([name, value]) => ({ name, schema: JSON.stringify(value) }))
  const text = typeof schema === 'string' ? schema : JSON.stringify(schema)
  return parseJsonSchema({ schemaType: 'JSON', schema: text, dependencies }, { isStrict })
}

/** Returns the message of the validation error; null if the value is valid. */
function problem(schema: ParsedSchema, value: unknown): string | null {
  try {
    schema.codec().encode(JSON.stringify(value))
    return null
  } catch (error) {
    if (error instanceof ValueError) return error.message
    throw error
  }
}

test('the text keeps order and digits, and the normalized text sorts keys', () => {
  const schema = parse('{ "title": "a \\u0062", "properties": {"2": {}, "1": {}},\n"enum": [9007199254740993, 1.0] }')
  assert.equal(schema.text, '{"title":"a b","properties":{"2":{},"1":{}},"enum":[9007199254740993,1.0]}')
  assert.equal(schema.normalizedText(), '{"enum":[9007199254740993,1.0],"properties":{"1":{},"2":{}},"title":"a b"}')
  assert.equal(schema.codec().name, 'a b')
})

test('invalid schemas are rejected with the location', () => {
  const doubling = Array.from({ length: 30 }, (_, n) => ({ allOf: Array(2).fill({ $ref: `#/x/${n + 1}` }) }))
  const cases: [unknown, RegExp][] = [
    ['{', /not valid JSON/],
    ['[]', /object or a boolean/],
    [{ properties: { 'a/b': { type: 'int' } } }, /#\/properties\/a~1b\/type: expected one of null/],
    [{ required: true }, /#\/required: expected an array of strings/],
    [{ definitions: { a: { pattern: '(' } } }, /#\/definitions\/a\/pattern: expected a valid regular/],
    [{ patternProperties: { '[': {} } }, /#\/patternProperties: expected a valid regular/],
    [{ items: { $ref: 'other.json' } }, /#\/items\/\$ref: expected a location/],
    [{ exclusiveMinimum: true }, /expected a number/],
    [{ anyOf: [{ $ref: '#' }] }, /\$ref cycle/],
    [{ $ref: '#/x/0', x: [...doubling, {}] }, /more than 100000 schemas/],
  ]
  for (const [schema, message] of cases) assert.throws(() => parse(schema), { code: 'INVALID_SCHEMA', message })
})

test('references resolve to pointers, anchors and dependencies', () => {
  const references = {
    'text.json': { definitions: { 'a b': STRING, anchored: { $id: '#it', ...STRING } } },
    'https://example.com/s/absolute.json': { $ref: '#/definitions/a', definitions: { a: STRING } },
    other: { $id: 'urn:example:text', ...STRING },
  }
  const targets = ['text.json#/definitions/a%20b', './text.json#it', 'absolute.json', 'urn:example:text', 'other']
  for (const $ref of targets) {
    const schema = parse({ $id: 'https://example.com/s/root.json', items: { $ref } }, references)
    assert.equal(problem(schema, ['a', 1]), 'field [1]: expected string, got 1', $ref)
  }
})

test('validation names the most specific field and reason', () => {
  const closed = { type: 'object', properties: { a: STRING }, required: ['a'], additionalProperties: false }
  const cases: [object, unknown, string | null][] = [
    [{ items: closed }, [{ a: '' }, {}], 'field [1].a: a required property is missing'],
    [closed, { a: '', 'x/y': 1 }, 'field x/y: not allowed by the schema'],
    [{ oneOf: [{ type: 'null' }, closed] }, { a: 1 }, 'field a: expected string, got 1'],
    [{ anyOf: [{ type: 'null' }, STRING] }, 1, 'expected null or string, got 1'],
    [{ oneOf: [{}, true, STRING] }, 1, 'expected a match of exactly one schema in "oneOf", got 1'],
    [{ dependencies: { a: ['b'] } }, { a: 1 }, 'field b: required if "a" is present'],
    [
      { propertyNames: { maxLength: 1 } },
      { ab: 1 },
      'field ab: expected a length of at most 1, got the property name "ab"',
    ],
    [{ ...DRAFT_4, minimum: 1, exclusiveMinimum: true }, 1, 'expected more than 1, got 1'],
    [{ items: [STRING], additionalItems: false }, ['a', 1], 'field [1]: not allowed by the schema'],
    [{ ...DRAFT_2020, prefixItems: [{}], items: STRING }, [1, 2], 'field [1]: expected string, got 2'],
    [{ ...DRAFT_2020, $ref: '#/$defs/a', $defs: { a: {} }, maximum: 0 }, 1, 'expected at most 0, got 1'],
    [{ $ref: '#/$defs/a', $defs: { a: {} }, maximum: 0 }, 1, null],
    [{ format: 'date' }, 'x', 'expected the format "date", got "x"'],
    [{ ...DRAFT_2020, format: 'date' }, 'x', null],
    [{ pattern: '^[\\w-.]+\\-\\@{x}$' }, 'a-.-@{x}', null],
  ]
  for (const [schema, value, message] of cases) {
    assert.equal(problem(parse(schema), value), message)
    // A number that a double would round selects the stepwise validator.
    assert.equal(problem(parse(JSON.stringify(schema).replace('{', '{"default":1e-400,')), value), message)
  }
})

test('decode returns the text of any JSON payload within the depth limit', () => {
  const codec = parse({ type: 'array', items: { $ref: '#' } }).codec()
  const nested = (depth: number) => Buffer.from('['.repeat(depth) + ']'.repeat(depth))
  assert.equal(codec.decode(Buffer.from('{"n": 9007199254740993}')), '{"n": 9007199254740993}')
  codec.validate(nested(200))
  assert.throws(() => codec.decode(nested(201)), /nested more than 200/)
  assert.throws(() => codec.decode(Buffer.from([0x22, 0xff, 0x22])), /UTF-8/)
  assert.throws(() => codec.decode(Buffer.from('{')), /not valid JSON/)
})

test('the declared type follows the schema', () => {
  const [json, string] = [{ kind: 'json' }, { kind: 'string' }]
  const fields = ['a', 'b'].map((name) => ({ name, type: string }))
  const cases: [object, object][] = [
    [{ type: ['integer', 'null'] }, { kind: 'int64' }],
    [{ oneOf: [{ type: 'null' }, { type: 'number' }] }, { kind: 'double' }],
    [{ anyOf: [{ ...STRING, format: 'date' }, { type: 'null' }] }, { kind: 'date' }],
    [
      { ...STRING, format: 'date-time' },
      { kind: 'timestamp', digits: 6, isLocal: false },
    ],
    [{ enum: ['a', null] }, string],
    [
      { type: 'object', additionalProperties: STRING },
      { kind: 'map', value: string },
    ],
    [{ allOf: [{ properties: { a: STRING } }, { properties: { a: {}, b: STRING } }] }, { kind: 'struct', fields }],
    [{ type: 'array', items: [STRING] }, json],
    [{ type: ['string', 'integer'] }, string],
    [{ type: ['string', 'array'] }, json],
    [{ type: 'object' }, json],
  ]
  for (const [schema, type] of cases) assert.deepEqual(parse(schema).codec().declaredType, type)
  const tree = parse({ type: 'object', properties: { next: { $ref: '#' } } }).codec().declaredType
  assert.equal(tree?.kind === 'struct' && tree.fields[0]?.type, tree)
})

test('arbitrary schemas and values cause only typed errors, and a schema is compatible with itself', async () => {
  const keywords = fc.constantFrom(
    'type',
    'enum',
    'const',
    'required',
    'pattern',
    'minimum',
    'multipleOf',
    '$ref',
    '$id',
  )
  const values = fc.oneof(fc.constantFrom(...JSON_TYPES, '#', '#/items', 2, ['a']), fc.jsonValue({ maxDepth: 1 }))
  const { schema } = fc.letrec<{ schema: unknown }>((tie) => ({
    schema: fc.oneof(
      { maxDepth: 3 },
      fc.dictionary(keywords, values, { maxKeys: 2 }),
      fc.boolean(),
      fc.dictionary(fc.constantFrom(...SCHEMA_KEYWORDS), tie('schema'), { maxKeys: 3 }),
      fc.dictionary(fc.constantFrom(...SCHEMA_LIST_KEYWORDS), fc.array(tie('schema'), { maxLength: 3 })),
      fc.dictionary(fc.constantFrom(...SCHEMA_MAP_KEYWORDS), fc.record({ a: tie('schema') })),
    ),
  }))
  const instances = fc.oneof(fc.jsonValue(), fc.record({ a: fc.jsonValue() }))
  await fc.assert(
    fc.property(schema, instances, fc.boolean(), fc.boolean(), (body, value, isModern, isStrict) => {
      const document = isModern ? { ...DRAFT_2020, allOf: [body] } : body
      try {
        const parsed = parse(document, {}, isStrict)
        problem(parsed, value)
        assert.deepEqual(parsed.incompatibilitiesWith(parse(parsed.normalizedText(), {}, isStrict)), [])
      } catch (error) {
        if (!(error instanceof StratalogError && error.code === 'INVALID_SCHEMA')) throw error
      }
    }),
  )
})
