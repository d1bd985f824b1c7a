/** Tests the validation of recursive unions, exact numbers, Java's patterns and schemas with defects. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { ValueError } from '../../values/value-error.ts'
import type { PayloadCodec } from '../format.ts'
import { parseJsonSchema } from './index.ts'
import { JSON_TYPES, SCHEMA_KEYWORDS, SCHEMA_LIST_KEYWORDS, SCHEMA_MAP_KEYWORDS } from './schema-node.ts'

const $schema = 'https://json-schema.org/draft/2020-12/schema'

function codecOf(schema: object | string, isStrict = true): PayloadCodec {
  const text = typeof schema === 'string' ? schema : JSON.stringify(schema)
  return parseJsonSchema({ schemaType: 'JSON', schema: text, dependencies: [] }, { isStrict }).codec()
}

/** Returns the message of the validation error; null if the payload is valid. */
function problem(codec: PayloadCodec, text: string): string | null {
  try {
    codec.validate(Buffer.from(text))
    return null
  } catch (error) {
    if (error instanceof ValueError) return error.message
    throw error
  }
}

test('recursive unions are validated at a depth that exponential time would never finish', () => {
  const arg = { $ref: '#' }
  const branches = [
    (op: object) => ({ properties: { arg, op } }),
    (op: object) => ({ allOf: [{ properties: { arg } }, { properties: { op: { allOf: [op] } } }] }),
    (op: object) => ({ properties: { op }, additionalProperties: arg }),
  ]
  const nested = (leaf: string, depth: number) => `${'{"op":"o7","arg":'.repeat(depth)}${leaf}${'}'.repeat(depth)}`
  const $defs = Object.fromEntries(Array.from({ length: 8 }, (_, n) => [`o${n}`, { const: `o${n}` }]))
  for (const keyword of ['oneOf', 'anyOf']) {
    for (const branch of branches) {
      const objects = Object.keys($defs).map((name) => ({ type: 'object', ...branch({ $ref: `#/$defs/${name}` }) }))
      const codec = codecOf({ $defs, [keyword]: [{ type: 'integer' }, ...objects] })
      assert.equal(problem(codec, nested('1', branch === branches[0] ? 200 : 30)), null)
      assert.match(problem(codec, nested('true', 30)) ?? '', /^field arg\.arg\./)
    }
  }
})

test('a schema behind a reference gives the same verdict as the schema itself, at any depth', async () => {
  const names = fc.constantFrom('a', 'b', 'length', '__proto__')
  const { value } = fc.letrec<{ value: unknown }>((tie) => ({
    value: fc.oneof(
      { maxDepth: 2 },
      fc.constantFrom(null, 0, 1, 1.5, 'a', 'b'),
      fc.array(tie('value'), { maxLength: 3 }),
      fc.dictionary(names, tie('value'), { maxKeys: 3 }),
    ),
  }))
  const { schema } = fc.letrec<{ schema: unknown }>((tie) => ({
    schema: fc.oneof(
      { maxDepth: 3 },
      fc.oneof(
        fc.boolean(),
        fc.record({ type: fc.constantFrom(...JSON_TYPES) }),
        fc.record({ const: value }),
        fc.constantFrom({ uniqueItems: true }, { minimum: 1 }, { multipleOf: 1.5 }, { required: ['a'] }),
      ),
      fc.dictionary(fc.constantFrom(...SCHEMA_KEYWORDS), tie('schema'), { maxKeys: 3 }),
      fc.dictionary(fc.constantFrom(...SCHEMA_LIST_KEYWORDS), fc.array(tie('schema'), { maxLength: 3 })),
      fc.dictionary(fc.constantFrom(...SCHEMA_MAP_KEYWORDS), fc.dictionary(names, tie('schema'), { maxKeys: 2 })),
    ),
  }))
  await fc.assert(
    fc.property(schema, fc.array(value, { minLength: 3, maxLength: 5 }), (body, values) => {
      const direct = codecOf({ $schema, allOf: [body] })
      const referenced = codecOf({ $schema, $ref: '#/$defs/body', $defs: { body } })
      const deep = codecOf({ $schema, properties: { next: { $ref: '#' }, last: body } })
      for (const text of values.map((each) => JSON.stringify(each))) {
        const isValid = problem(direct, text) === null
        assert.equal(problem(referenced, text) === null, isValid)
        assert.equal(problem(deep, `${'{"next":'.repeat(18)}{"last":${text}}${'}'.repeat(18)}`) === null, isValid)
      }
    }),
  )
})

test('numbers are compared exactly', () => {
  const [even, odd] = ['9007199254740992', '9007199254740993']
  const draft4 = '"$schema":"http://json-schema.org/draft-04/schema#"'
  const cases: [schema: string, valid: string, invalid: string][] = [
    ['{"uniqueItems":true}', `[${even},${odd}]`, `[${odd},${odd}.0]`],
    ['{"uniqueItems":true}', '[0.1,0.10000000000000000001]', `[{"a":${odd},"b":1},{"b":1.0,"a":${odd}}]`],
    ['{"maximum":9223372036854775807}', '9223372036854775807', '9223372036854775808'],
    ['{"minimum":-9223372036854775808}', '-9223372036854775808', '-9223372036854775809'],
    ['{"exclusiveMaximum":1e19}', '9999999999999999999', '10000000000000000000'],
    ['{"exclusiveMinimum":0}', '1e-400', '-1e-400'],
    [`{${draft4},"minimum":${odd},"exclusiveMinimum":true}`, '9007199254740994', odd],
    [`{"const":${odd}}`, '9.007199254740993e15', even],
    [`{"not":{"const":${odd}}}`, even, odd],
    [`{"items":{"enum":[{"__proto__":${odd}}]}}`, `[{"__proto__":${odd}}]`, `[{"__proto__":${even}}]`],
    ['{"multipleOf":2}', '1e999999999', odd],
    ['{"multipleOf":0.01}', `${odd}.25`, `${odd}.255`],
    ['{"type":"integer"}', '1e400', `${odd}.5`],
  ]
  for (const [schema, valid, invalid] of cases) {
    assert.equal(problem(codecOf(schema), valid), null, schema)
    assert.match(problem(codecOf(schema), invalid) ?? '', /expected/, schema)
  }
  assert.equal(problem(codecOf(`{"items":{"const":${odd}}}`), `[${even}]`), `field [0]: expected ${odd}, got ${even}`)
})

test("common constructs of Java's patterns keep their meaning", () => {
  const cases: [pattern: string, valid: string, invalid: string][] = [
    ['(?i)^abc$', 'aBC', 'abd'],
    ['(?i)^[a-c\\-]+[^x]\\d$', 'B-y1', 'B-X1'],
    ['\\Aabc\\z', 'abc', 'abc\n'],
    ['\\Aabc\\Z', 'abc\n', 'xabc'],
    ['^\\p{Alnum}[\\p{Punct}x]$', 'a!', 'é!'],
    ['^[a-z]++[a1]$', 'ab1', 'aba'],
    ['^[a-z&&[^x]]+$', 'abc', 'axc'],
    ['^\\Qa.b\\E$', 'a.b', 'axb'],
    ['^[^[\\]]&&$', 'a&&', '[&&'],
  ]
  for (const [pattern, valid, invalid] of cases) {
    assert.equal(problem(codecOf({ pattern }), JSON.stringify(valid)), null, pattern)
    assert.match(problem(codecOf({ pattern }), JSON.stringify(invalid)) ?? '', /expected a match/, pattern)
  }
})

test('a constraint that cannot be checked fails validation and encoding, but not decoding', () => {
  const patterns = ['(', '(?>a)', '(ab)++', '[a-d[m-p]]', '[a-z&&b-d]', '[[:alpha:]]', '(?i)(a)\\1', 'a(?i)b']
  const cases: [object, string][] = [
    ...patterns.map((pattern): [object, string] => [{ pattern }, JSON.stringify(pattern)]),
    [{ patternProperties: { '\\R': {} } }, '#/patternProperties'],
    [{ items: { $ref: 'other.json' } }, '#/items/$ref'],
    [{ properties: { a: { required: true } } }, '#/properties/a/required'],
    [{ properties: { a: 'string' } }, '#/properties/a'],
    [{ properties: [] }, '#/properties'],
    [{ dependencies: { a: [1] } }, '#/dependencies/a'],
    [{ $ref: '#/$defs/a', $defs: { a: { type: 'int' } } }, '#/$defs/a/type'],
  ]
  for (const [schema, named] of cases) {
    assert.throws(() => codecOf(schema), { code: 'INVALID_SCHEMA' }, named)
    const codec = codecOf(schema, false)
    assert.ok(problem(codec, '1')?.includes(named), named)
    assert.throws(() => codec.encode('1'), /cannot be used for validation/)
    assert.equal(codec.decode(Buffer.from('1')), '1')
  }
  assert.equal(problem(codecOf({ title: 1, $defs: [], definitions: { unused: { pattern: '(' } } }, false), '1'), null)
  const twice = codecOf({ $schema, $ref: '#/$defs/a', $dynamicRef: '#/$defs/a', $defs: { a: {} } })
  assert.match(problem(twice, '1') ?? '', /a second reference is not supported/)
})

test('a draft checks only the formats that it defines', () => {
  const draft4 = ['date-time', 'email', 'hostname', 'ipv4', 'ipv6', 'uri']
  const draft6 = [...draft4, 'json-pointer', 'uri-reference', 'uri-template']
  const draft7 = [...draft6, 'date', 'time', 'regex', 'relative-json-pointer']
  const drafts: [string | undefined, string[]][] = [
    ['http://json-schema.org/draft-04/schema#', draft4],
    ['http://json-schema.org/draft-06/schema#', draft6],
    ['http://json-schema.org/draft-07/schema#', draft7],
    [undefined, draft7],
    ['https://json-schema.org/draft/2019-09/schema', []],
    [$schema, []],
  ]
  for (const [uri, expected] of drafts) {
    const isChecked = (format: string): boolean => problem(codecOf({ $schema: uri, format }), '"( {"') !== null
    assert.deepEqual([...draft7, 'duration', 'uuid', 'url'].filter(isChecked), expected, uri)
  }
})

test('a decimal of Kafka Connect is a number or a base64 string', () => {
  const decimal = { type: 'number', title: 'org.apache.kafka.connect.data.Decimal', 'connect.type': 'bytes' }
  const schemas = [decimal, { oneOf: [{ type: 'null' }, decimal] }, { $ref: '#/definitions/decimal' }]
  for (const price of schemas) {
    const codec = codecOf({ properties: { price }, definitions: { decimal } })
    for (const text of ['"BNI="', '12.34']) assert.equal(problem(codec, `{"price":${text}}`), null)
    for (const text of ['"12.34"', 'true']) assert.match(problem(codec, `{"price":${text}}`)!, /field price: expected/)
  }
  assert.equal(problem(codecOf({ oneOf: [{ type: 'string' }, decimal] }), '"text"'), null)
  assert.match(problem(codecOf({ ...decimal, title: 'Price' }), '"BNI="')!, /expected number/)
})
