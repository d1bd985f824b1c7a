import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatWithUnit, toBaseUnit } from './setting-values.ts'

test('values with a unit round-trip to the stored value', () => {
  const values = [
    ['ms', '1209600000', '14 d'],
    ['ms', '5400000', '90 min'],
    ['bytes', '134217728', '128 MiB'],
    ['bytes', '1048577', '1048577 B'],
  ] as const
  for (const [unit, stored, shown] of values) {
    assert.equal(formatWithUnit(stored, unit), shown)
    assert.equal(toBaseUnit(shown, unit), stored)
  }
  assert.equal(toBaseUnit('1.5 H', 'ms'), '5400000')
})

test('a value without a unit is unchanged, and a duration without one is invalid', () => {
  assert.equal(formatWithUnit('-1', 'ms'), null)
  assert.equal(formatWithUnit('compact', null), null)
  assert.equal(formatWithUnit('0', 'bytes'), null)
  assert.equal(toBaseUnit('-1', 'ms'), '-1')
  for (const text of ['3', '3 months', 'compact']) assert.equal(toBaseUnit(text, 'ms'), null)
  assert.equal(toBaseUnit('3 d', null), '3 d')
})
