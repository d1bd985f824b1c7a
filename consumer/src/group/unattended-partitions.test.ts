import assert from 'node:assert/strict'
import { test } from 'node:test'
import { UnattendedPartitions } from './unattended-partitions.ts'

test('a partition is reported once, after its records have been ready at one position for the limit', () => {
  const unattended = new UnattendedPartitions(100)
  const partition = { position: 0 }
  assert.deepEqual(unattended.check([partition], 0), [])
  partition.position = 1
  assert.deepEqual(unattended.check([partition], 100), [], 'the position has advanced')
  assert.deepEqual(unattended.check([], 150), [])
  assert.deepEqual(unattended.check([partition], 200), [], 'the partition was not ready continuously')
  assert.deepEqual(unattended.check([partition], 300), [{ partition, forMs: 100 }])
  assert.deepEqual(unattended.check([partition], 900), [])
})
