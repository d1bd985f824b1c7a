import assert from 'node:assert/strict'
import { test } from 'node:test'
import { withoutRates } from './without-rates.ts'

test('rates at any depth become unknown, and time series and other values are kept', () => {
  const response = { total: 1, topics: [{ name: 'a', bytesInPerSecond: 7 }], recordsInPerSecond: [1, null], next: null }
  assert.deepEqual(withoutRates(response), { ...response, topics: [{ name: 'a', bytesInPerSecond: null }] })
  assert.equal(response.topics[0]?.bytesInPerSecond, 7)
})
