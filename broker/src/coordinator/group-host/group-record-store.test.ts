import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryStore } from '../../testing/disk/memory-store.ts'
import { initialAppliedPosition } from '../applied-position.ts'
import { GroupRecordStore } from './group-record-store.ts'

test('the rows are removed once for each recovery of their log, and for each new replica', async () => {
  const rows = new GroupRecordStore(new MemoryStore(), 'a'.repeat(32), 0)
  const isKeptAt = async (recoveryEpoch: number, generation = 0): Promise<boolean> => {
    await rows.apply([], initialAppliedPosition(7))
    await rows.clearIfReplaced(recoveryEpoch, generation)
    return (await rows.position()) !== null
  }
  const results: boolean[] = []
  for (const recoveryEpoch of [0, 100_001, 100_001, 200_002]) results.push(await isKeptAt(recoveryEpoch))
  assert.deepEqual(results, [true, false, true, false])
  assert.deepEqual([await isKeptAt(200_002, 1), await isKeptAt(200_002, 1)], [false, true])
})
