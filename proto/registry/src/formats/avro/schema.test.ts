/** Tests the parsing, text and compatibility of Avro schemas. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ParsedSchema } from '../format.ts'
import { parseAvro } from './index.ts'

function parse(schema: unknown, isStrict = true, references: readonly unknown[] = []): ParsedSchema {
  const text = typeof schema === 'string' && /^[[{"]/.test(schema) ? schema : JSON.stringify(schema)
  const dependencies = references.map((each, index) => ({ name: `r${index}`, schema: JSON.stringify(each) }))
  return parseAvro({ schemaType: 'AVRO', schema: text, dependencies }, { isStrict })
}

const record = (name: string, ...fields: object[]): object => ({ type: 'record', name, fields })
const field = (name: string, type: unknown, rest: object = {}): object => ({ name, type, ...rest })
const enumOf = (...symbols: string[]): object => ({ type: 'enum', name: 'E', symbols })

/** Each level has two fields of the level below it. */
function doubling(depth: number, leaf: string, rest: object = {}): object {
  if (depth === 0) return record('L0', field('x', leaf, { default: leaf === 'int' ? 0 : '' }))
  return record(`L${depth}`, field('a', doubling(depth - 1, leaf, rest), rest), field('b', `L${depth - 1}`, rest))
}

test('the text has the attribute order and relative names of Java Avro, and keeps long defaults', () => {
  assert.equal(parse({ type: 'string' }).text, '"string"')
  const { text } = parse(`{ "aliases": ["a.Old"], "z": 1.50, "7": 1e10, /* comment */ "fields": [
    {"x": 1, "aliases": ["k"], "order": "IGNORE", "default": 9007199254740993, "doc": "d", "type": "long", "name": "n"},
    {"name": "f", "type": {"size": 2, "namespace": "", "name": "F", "type": "fixed"}},
    {"name": "next", "type": ["null", "a.R", "F"], "default": null}], "name": "a.R", "type": "record"}`)
  const expected =
    '{"type":"record","name":"R","namespace":"a","fields":[' +
    '{"name":"n","type":"long","doc":"d","default":9007199254740993,"order":"ignore","aliases":["k"],"x":1},' +
    '{"name":"f","type":{"type":"fixed","name":"F","namespace":"","size":2}},' +
    '{"name":"next","type":["null","R","F"],"default":null}],"z":1.5,"7":1.0E10,"aliases":["Old"]}'
  assert.equal(text, expected)
  assert.equal(parse(text).text, text)
})

test('normalized text sorts properties and aliases, after those of the logical type', () => {
  const decimal = { type: 'bytes', b: { y: 1, x: 2 }, scale: 1, precision: 4, logicalType: 'decimal' }
  const schema = record('R', field('d', decimal, { aliases: ['q', 'p'] }), field('e', 'double', { default: 1 }))
  assert.equal(
    parse(schema).normalizedText(),
    '{"type":"record","name":"R","fields":[{"name":"d","type":{"type":"bytes","logicalType":"decimal","precision":4,' +
      '"scale":1,"b":{"x":2,"y":1}},"aliases":["p","q"]},{"name":"e","type":"double","default":1.0}]}',
  )
})

test('referenced types are written by name, and two references may embed the same type', () => {
  const references = [record('a.A', field('e', enumOf('X'))), record('a.B', field('e', enumOf('X')))]
  const union = parse(['a.A', 'a.B'], true, references)
  assert.equal(union.text, '["a.A","a.B"]')
  assert.deepEqual([...union.codec().encode({ 'a.B': { e: 'X' } })], [2, 0])
  assert.throws(() => parse('a.A', true, [references[0], record('a.A')]), /reference r1: .*two different definitions/)
})

test('an invalid schema is rejected with its reason', () => {
  const chain = Array.from({ length: 500 }, (_, i) => record(`R${i}`, field('x', i === 0 ? 'int' : `R${i - 1}`)))
  const cases: [unknown, RegExp][] = [
    ['{"type":"int"', /malformed JSON/],
    ['"int" x', /malformed JSON/],
    [record('R', field('a', 'Nope')), /field R\.a: undefined type "Nope"/],
    [record('R', field('a', 'int'), field('a', 'int')), /duplicate field/],
    [record('R', field('a', record('R'))), /defined twice/],
    [['int', 'int'], /duplicate union branch/],
    [['int', ['null']], /another union/],
    [{ ...enumOf('A'), default: 'B' }, /not a symbol/],
    [{ type: 'fixed', name: 'F', size: -1 }, /"size"/],
    [{ type: 'array' }, /"items"/],
    [chain, /nested more than 400/],
  ]
  for (const [schema, message] of cases) assert.throws(() => parse(schema, false), { code: 'INVALID_SCHEMA', message })
})

test('only strict parsing rejects invalid names and defaults', () => {
  for (const schema of [
    record('my-app.R'),
    record('R', field('a-b', 'int')),
    record('R', field('a', 'string', { default: null })),
    record('R', field('a', ['null', 'int'], { default: 2 ** 31 })),
    record('R', field('a', 'R', { default: {} })),
    doubling(40, 'int', { default: {} }),
  ]) {
    assert.throws(() => parse(schema), { code: 'INVALID_SCHEMA' })
    parse(schema, false)
  }
})

test("a union's default may match any branch, as in Avro 1.12", () => {
  const codec = parse(record('R', field('a', ['null', 'int'], { default: 1 }))).codec()
  assert.deepEqual(codec.decode(codec.encode({})), { a: 1 })
})

test('compatibility follows the rules of schema resolution', () => {
  const list = (type: string): object => record('N', field('v', type), field('next', ['null', 'N']))
  const fixed = (size: number): object => ({ type: 'fixed', name: 'F', size })
  const cases: [reader: unknown, writer: unknown, expected: string[]][] = [
    ['double', ['int', 'long', 'float'], []],
    ['bytes', 'string', []],
    ['int', 'long', ['TYPE_MISMATCH at the top level']],
    [['null', 'long'], 'int', []],
    [['null', 'int'], ['null', 'string'], ['MISSING_UNION_BRANCH at the top level']],
    [record('a.R'), record('b.R', field('x', 'int')), []],
    [record('S'), record('R'), ['NAME_MISMATCH at the top level']],
    [[{ ...record('S'), aliases: ['b.R'] }], record('b.R'), []],
    [record('R', field('x', 'int')), record('R'), ['READER_FIELD_MISSING_DEFAULT_VALUE at field x']],
    [record('R', field('y', 'int', { aliases: ['x'] })), record('R', field('x', 'int')), []],
    [enumOf('A'), enumOf('A', 'B'), ['MISSING_ENUM_SYMBOLS at the top level']],
    [{ ...enumOf('A'), default: 'A' }, enumOf('A', 'B'), []],
    [{ type: 'array', items: fixed(1) }, { type: 'array', items: fixed(2) }, ['FIXED_SIZE_MISMATCH at field []']],
    [list('long'), list('int'), []],
    [list('int'), list('long'), ['TYPE_MISMATCH at field v']],
    [doubling(40, 'int'), doubling(40, 'string'), [`TYPE_MISMATCH at field ${'a.'.repeat(40)}x`]],
  ]
  for (const [reader, writer, expected] of cases) {
    const found = parse(reader).incompatibilitiesWith(parse(writer))
    assert.deepEqual(
      found.map((message) => message.split(':')[0]),
      expected,
    )
  }
})

test('recursive schemas whose comparison exceeds the limits are incompatible', () => {
  const cycle = (length: number, index = 0): unknown =>
    index === length ? 'n0.R' : record(`n${index}.R`, field('x', cycle(length, index + 1)))
  assert.match(parse(cycle(60)).incompatibilitiesWith(parse(cycle(61)))[0]!, /takes more than/)
})
