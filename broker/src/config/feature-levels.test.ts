import assert from 'node:assert/strict'
import { test } from 'node:test'
import { VERSION } from '@stratalog/proto'
import { FEATURE_LEVEL_MAX, FEATURE_LEVEL_MIN, RELEASES, releaseFor } from './feature-levels.ts'

test('no level belongs to a future release, and brokers serve only at the last two', () => {
  const order = [...RELEASES, VERSION]
  assert.deepEqual(
    order.toSorted((left, right) => left.localeCompare(right, 'en', { numeric: true })),
    order,
  )
  assert.equal(FEATURE_LEVEL_MIN, FEATURE_LEVEL_MAX - 1)
  assert.equal(releaseFor(2), 'release 0.2.0 or later')
  assert.equal(releaseFor(FEATURE_LEVEL_MAX + 1), 'the release that the other brokers run')
})
