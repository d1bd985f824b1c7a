import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { compareDecimals, isDecimal } from './decimal.ts'

test('numbers are compared by all of their digits, however they are written', () => {
  const ascending = [
    '-1e400',
    '-9007199254740993',
    '-9007199254740992',
    '-0.50',
    '0',
    '1e-400',
    '0.1',
    '0.10000000000000000001',
  ]
  ascending.push('1', '1.1', '2', '10', '9007199254740992', '9007199254740993', '90071992547409930', '1e400')
  for (const [i, a] of ascending.entries()) {
    for (const [j, b] of ascending.entries()) {
      assert.equal(Math.sign(compareDecimals(a, b)), Math.sign(i - j), `${a} and ${b}`)
    }
  }
  for (const [a, b] of [
    ['100', '1e2'],
    ['-0', '0.000'],
    ['0.5', '5E-1'],
    ['120e-1', '12'],
    ['0e5', '0'],
  ] as const) {
    assert.equal(compareDecimals(a, b), 0, `${a} and ${b}`)
  }
  for (const text of ['', '-', '01', '1.', '.5', '+1', '0x1', 'NaN', '1e', ' 1'])
    assert.equal(isDecimal(text), false, text)
})

test('integers are compared as bigints are, and other numbers as doubles where those differ', async () => {
  await fc.assert(
    fc.property(fc.bigInt(), fc.bigInt(), (a, b) => {
      assert.equal(Math.sign(compareDecimals(String(a), String(b))), a < b ? -1 : a > b ? 1 : 0)
    }),
  )
  const double = fc.double({ noNaN: true, noDefaultInfinity: true })
  await fc.assert(
    fc.property(double, double, (a, b) => {
      assert.equal(Math.sign(compareDecimals(JSON.stringify(a), JSON.stringify(b))), a < b ? -1 : a > b ? 1 : 0)
    }),
  )
})

test('a number with a million inner zeros is compared in linear time', () => {
  const zeros = '0'.repeat(1_000_000)
  assert.equal(compareDecimals(`1${zeros}1`, `1${zeros}2`), -1)
})
