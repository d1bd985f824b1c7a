/** Order, concurrency and failures of mapConcurrently. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { mapConcurrently } from './map-concurrently.ts'

test('results are in the order of the items, and the concurrency is bounded', async () => {
  let runningCount = 0
  let runningCountMax = 0
  const task = async (turnCount: number): Promise<number> => {
    runningCountMax = Math.max(runningCountMax, ++runningCount)
    for (let turn = 0; turn < turnCount; turn++) await setImmediate()
    runningCount--
    return turnCount * 2
  }
  assert.deepEqual(await mapConcurrently([5, 1, 3, 2], 2, task), [10, 2, 6, 4])
  assert.equal(runningCountMax, 2)
})

test('a failure starts no further task, and is thrown after the running ones have finished', async () => {
  const finished: number[] = []
  const task = async (item: number): Promise<void> => {
    if (item === 1) throw new Error('failed')
    await setImmediate()
    finished.push(item)
  }
  await assert.rejects(mapConcurrently([0, 1, 2, 3], 2, task), /failed/)
  assert.deepEqual(finished, [0])
})
