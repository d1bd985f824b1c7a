/** Compares the verdicts of the compiled checks with those of the library, which alone handles `allOf`. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import type { PayloadCodec } from '../format.ts'
import { parseJsonSchema } from './index.ts'

const SCALARS = [null, true, 0, 1, 1.5, -2, '', 'a', 'ab', '😀', '2027-01-05']
const TYPES = ['null', 'boolean', 'integer', 'number', 'string', 'array', 'object']
const names = fc.constantFrom('a', 'b', 'c')
const small = fc.nat(2)

function schemaOf(depth: number): fc.Arbitrary<unknown> {
  const inner = depth === 0 ? fc.boolean() : schemaOf(depth - 1)
  const member = fc.oneof(inner, fc.constant({ $ref: '#/definitions/root' }))
  const keywords = fc.oneof(
    fc.record({ enum: fc.subarray(SCALARS) }),
    fc.record({ minimum: small, exclusiveMaximum: small }, { requiredKeys: [] }),
    fc.record(
      { minLength: small, maxLength: small, pattern: fc.constant('^a'), format: fc.constant('date') },
      { requiredKeys: [] },
    ),
    fc.record({ items: member, minItems: small, maxItems: small }, { requiredKeys: ['items'] }),
    fc.record(
      { properties: fc.dictionary(names, member), required: fc.uniqueArray(names), additionalProperties: member },
      { requiredKeys: [] },
    ),
    fc.record({ oneOf: fc.array(inner, { minLength: 1, maxLength: 3 }) }),
    fc.record({ anyOf: fc.array(inner, { minLength: 1, maxLength: 3 }) }),
  )
  return fc.tuple(fc.subarray(TYPES), keywords).map(([type, each]) => (type.length === 0 ? each : { type, ...each }))
}

function valueFor(depth: number): fc.Arbitrary<unknown> {
  const scalar = fc.constantFrom(...SCALARS)
  if (depth === 0) return scalar
  const inner = valueFor(depth - 1)
  return fc.oneof(scalar, fc.array(inner, { maxLength: 2 }), fc.dictionary(names, inner, { noNullPrototype: true }))
}

function codecOf(schema: object): PayloadCodec {
  const source = { schemaType: 'JSON', schema: JSON.stringify(schema), dependencies: [] } as const
  return parseJsonSchema(source, { isStrict: true }).codec()
}

function succeeds(run: () => unknown): boolean {
  try {
    run()
    return true
  } catch {
    return false
  }
}

test('the compiled checks accept the values that the library accepts', async () => {
  const reference = { $ref: '#/definitions/root' }
  await fc.assert(
    fc.property(schemaOf(2), fc.array(valueFor(2), { minLength: 20, maxLength: 20 }), (root, values) => {
      const quick = codecOf({ definitions: { root }, ...reference })
      const library = codecOf({ definitions: { root }, allOf: [reference] })
      for (const value of values) {
        const payload = Buffer.from(JSON.stringify(value))
        const expected = succeeds(() => library.validate(payload))
        const verdicts = [succeeds(() => quick.validate(payload)), succeeds(() => quick.plainText!(value))]
        assert.deepEqual(verdicts, [expected, expected], String(payload))
      }
    }),
    { numRuns: 300 },
  )
})

test('a property that JSON omits does not satisfy a schema', () => {
  const hidden = Object.defineProperty({}, 'a', { value: 1 })
  for (const schema of [{ required: ['a'] }, { allOf: [{ required: ['a'] }] }])
    assert.throws(() => codecOf(schema).plainText!(hidden), /"a"|'a'| a\b/)
})
