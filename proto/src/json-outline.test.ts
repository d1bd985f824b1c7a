/** Compares the outline of JSON texts with the results of `JSON.parse`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { hasLongNumber, parseVerbatim } from './exact-json.ts'
import { JsonOutline } from './json-outline.ts'

const outline = new JsonOutline()
const NUMBERS = [
  '0',
  '-0',
  '1',
  '-12',
  '1.5',
  '1.50',
  '0.0',
  '0.000001',
  '0.0000001',
  '1e3',
  '2E-2',
  '0.1',
  '123456789012345',
  '9007199254740993',
  '1234567.1234567',
]
const STRINGS = ['""', '"a"', '"é倉"', '"\\n\\""', '"\\/"', '"\\u00e9"', '"\\ud800"', '"a b\u007f"']
const space = fc.constantFrom('', '', '', '', ' ', '\r\n\t')
const name = fc.constantFrom('"a"', '"b"', '"c"', '"d"', '"é"', '"7"', '"2"', '"__proto__"', '""', '"\\u0061"')

function objectOf(value: fc.Arbitrary<string>): fc.Arbitrary<string> {
  const member = fc.tuple(space, name, space, fc.constant(':'), space, value, space).map((parts) => parts.join(''))
  return fc.array(member, { maxLength: 4 }).map((members) => `{${members.join(',')}}`)
}

function valueFor(depth: number): fc.Arbitrary<string> {
  const scalar = fc.constantFrom(...NUMBERS, ...STRINGS, 'true', 'false', 'null')
  if (depth === 0) return scalar
  const inner = valueFor(depth - 1)
  return fc.oneof(
    scalar,
    objectOf(inner),
    fc.array(inner, { maxLength: 3 }).map((items) => `[${items.join(',')}]`),
  )
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}

test('it accepts exactly the texts that JSON.parse accepts', async () => {
  const inserted = fc.constantFrom('', ...'{}[],:"\\-+.e0u \n\u0000tx')
  await fc.assert(
    fc.property(valueFor(3), fc.nat(), fc.nat(2), inserted, (valid, position, removedCount, insertion) => {
      const at = position % (valid.length + 1)
      for (const text of [valid, valid.slice(0, at), valid.slice(0, at) + insertion + valid.slice(at + removedCount)])
        assert.equal(outline.scan(Buffer.from(text)), isJson(text), text)
    }),
    { numRuns: 3000 },
  )
})

test('the members of a plain object have the values and texts of the parsed object', async () => {
  await fc.assert(
    fc.property(objectOf(valueFor(2)), (text) => {
      assert.ok(outline.scan(Buffer.from(text)))
      if (!outline.isPlainObject) return
      const parsed = parseVerbatim(text) as Record<string, unknown>
      assert.equal(outline.memberCount, Object.keys(parsed).length)
      for (let index = 0; index < outline.memberCount; index++) {
        const expected = parsed[outline.nameAt(index)]
        const json = JSON.stringify(expected)
        assert.deepEqual(outline.valueAt(index), expected)
        assert.equal(String(outline.compactContainerAt(index) ?? json), json)
        assert.equal(outline.plainStringAt(index)?.toString() ?? expected, expected)
      }
    }),
    { numRuns: 3000 },
  )
})

test('an object with a repeated name at any depth, or with very many levels or names, is not plain', () => {
  const isPlain = (text: string): boolean => outline.scan(Buffer.from(text)) && outline.isPlainObject
  assert.ok(isPlain('{"a":{"a":1},"b":[{"a":1},{"a":2}]}'))
  const deep = `{"a":${'['.repeat(100_000)}${']'.repeat(100_000)}}`
  const wide = JSON.stringify(Object.fromEntries(Array.from({ length: 5000 }, (_, index) => [`n${index}`, 0])))
  for (const text of ['{"a":1,"a":1}', '{"b":[{"a":1,"a":2}]}', '{"a":1,"\\u0061":2}', '[]', deep, wide]) {
    assert.deepEqual([outline.scan(Buffer.from(text)), outline.isPlainObject], [true, false])
  }
})

test('long numbers are found at any position', async () => {
  const pieces = fc.array(fc.constantFrom('1', '.', '12345', '1234567890', 'x', ','), { maxLength: 20 })
  await fc.assert(fc.property(pieces, (each) => hasLongNumber(each.join('')) === /[\d.]{16}/.test(each.join(''))))
})
