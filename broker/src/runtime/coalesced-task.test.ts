/** Tests that coalesced runs start after their callers, and stay within their limit. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { turn } from '@stratalog/test-support/manual-clock'
import { CoalescedTask } from './coalesced-task.ts'

test('a call between the end of a run and the start of the queued one shares the queued one', async () => {
  const counts = { started: 0, inFlight: 0, inFlightMax: 0 }
  const task = new CoalescedTask(async () => {
    counts.started++
    counts.inFlightMax = Math.max(counts.inFlightMax, ++counts.inFlight)
    await turn()
    counts.inFlight--
  })
  await Promise.all([task.run().then(() => task.run()), task.run(), task.run()])
  assert.deepEqual(counts, { started: 2, inFlight: 0, inFlightMax: 1 })
})
