/** Tests the compatibility rules for JSON Schemas. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { parseJsonSchema } from '../index.ts'

const STRING = { type: 'string' }
const INTEGER = { type: 'integer' }
const NUMBER = { type: 'number' }

/** Returns the kind and the location of each incompatibility. */
function changes(writer: object, reader: object): string[] {
  const parse = (schema: object) =>
    parseJsonSchema({ schemaType: 'JSON', schema: JSON.stringify(schema), dependencies: [] }, { isStrict: true })
  const messages = parse(reader).incompatibilitiesWith(parse(writer))
  return messages.map((message) => message.slice(0, message.indexOf(':')))
}

const open = (properties: object, rest = {}) => ({ type: 'object', properties, ...rest })
const closed = (properties: object, rest = {}) => open(properties, { additionalProperties: false, ...rest })

test('a change is compatible in the direction that widens the schema', () => {
  const cases: [wide: object, narrow: object, change: string][] = [
    [NUMBER, INTEGER, 'TYPE_NARROWED at #'],
    [STRING, { ...STRING, pattern: 'a' }, 'PATTERN_ADDED at #/pattern'],
    [{ maxLength: 9 }, { maxLength: 8 }, 'MAX_LENGTH_DECREASED at #/maxLength'],
    [{ multipleOf: 0.1 }, { multipleOf: 0.3 }, 'MULTIPLE_OF_EXPANDED at #/multipleOf'],
    [{ enum: [1, 2] }, { enum: [2] }, 'ENUM_ARRAY_NARROWED at #/enum'],
    [{ type: ['null', 'string'] }, STRING, 'TYPE_CHANGED at #'],
    [{ oneOf: [STRING, NUMBER] }, { oneOf: [NUMBER] }, 'SUM_TYPE_NARROWED at #'],
    [{ anyOf: [NUMBER, STRING] }, { anyOf: [STRING, INTEGER] }, 'COMBINED_TYPE_SUBSCHEMAS_CHANGED at #'],
    [{ not: INTEGER }, { not: NUMBER }, 'NOT_TYPE_EXTENDED at #/not'],
    [open({}), open({ a: STRING }), 'PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL at #/properties/a'],
    [closed({ a: STRING }), closed({}), 'PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL at #/properties/a'],
    [open({}), closed({}), 'ADDITIONAL_PROPERTIES_REMOVED at #/additionalProperties'],
    [open({ a: STRING }), open({ a: STRING }, { required: ['a'] }), 'REQUIRED_ATTRIBUTE_ADDED at #/required/a'],
    [open({}), open({}, { dependencies: { a: ['b'] } }), 'DEPENDENCY_ARRAY_ADDED at #/dependencies/a'],
    [{ items: [STRING] }, { items: [STRING, STRING] }, 'ITEM_ADDED_TO_OPEN_CONTENT_MODEL at #/items/1'],
  ]
  for (const [wide, narrow, change] of cases) {
    assert.deepEqual(changes(narrow, wide), [], change)
    assert.deepEqual(changes(wide, narrow), [change])
  }
})

test('a new required property needs a default', () => {
  assert.deepEqual(changes(closed({}), closed({ a: { ...STRING, default: '' } }, { required: ['a'] })), [])
  assert.deepEqual(changes(closed({}), closed({ a: STRING }, { required: ['a'] })), [
    'REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL at #/properties/a',
  ])
})

test('a partially open content model must cover a new property', () => {
  const partial = { patternProperties: { '^n': INTEGER }, additionalProperties: STRING }
  assert.deepEqual(changes(open({}, partial), open({ n: NUMBER, s: STRING }, partial)), [])
  assert.deepEqual(changes(open({}, partial), open({ n: STRING }, partial)), [
    'PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL at #/properties/n',
    'TYPE_CHANGED at #/properties/n',
  ])
})

test('long recursive chains of shared definitions are compared once', () => {
  const chain = (last: object) => {
    const next = (index: number) => ({ $ref: `#/chain/${index + 1}` })
    const links = Array.from({ length: 3000 }, (_, index) => open({ a: next(index), b: next(index) }))
    return { $ref: '#/chain/0', chain: [...links, open({ root: { $ref: '#' }, last })] }
  }
  assert.deepEqual(changes(chain(INTEGER), chain(NUMBER)), [])
  assert.equal(changes(chain(NUMBER), chain(INTEGER)).length, 1)
})

test('a cycle does not hide a change from another branch', () => {
  const schema = (id: object) => ({
    oneOf: [{ $ref: '#/$defs/a' }, { $ref: '#/$defs/b' }],
    $defs: { a: closed({ b: { $ref: '#/$defs/b' }, id }), b: closed({ a: { $ref: '#/$defs/a' } }) },
  })
  assert.deepEqual(changes(schema(STRING), schema(INTEGER)), ['COMBINED_TYPE_SUBSCHEMAS_CHANGED at #'])
})
