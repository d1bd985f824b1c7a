/** Abort listeners and backoff delays. */
import assert from 'node:assert/strict'
import { getEventListeners } from 'node:events'
import { test } from 'node:test'
import { whenAborted, withAbort } from './abort.ts'
import { backoffDelayMs, exponentialDelayMs } from './backoff.ts'

test('a listener is called once, immediately if the signal has aborted, and not after its removal', () => {
  const controller = new AbortController()
  const calls: string[] = []
  whenAborted(undefined, () => calls.push('no signal'))()
  whenAborted(controller.signal, () => calls.push('removed'))()
  whenAborted(controller.signal, () => calls.push('before'))
  controller.abort()
  whenAborted(controller.signal, () => calls.push('after'))
  assert.deepEqual(calls, ['before', 'after'])
  assert.deepEqual(getEventListeners(controller.signal, 'abort'), [])
})

test('an aborted wait fails with CANCELLED, or with the given code', async () => {
  const never = new Promise(() => {})
  await assert.rejects(withAbort(never, AbortSignal.abort('why')), { code: 'CANCELLED', cause: 'why' })
  await assert.rejects(withAbort(never, AbortSignal.abort(), 'SHUTTING_DOWN'), { code: 'SHUTTING_DOWN' })
})

test('delays double up to the maximum, for any number of failures', () => {
  const options = { initialMs: 100, maxMs: 500 }
  assert.deepEqual(
    [1, 2, 3, 4, 5000].map((count) => exponentialDelayMs(count, options)),
    [100, 200, 400, 500, 500],
  )
  assert.equal(exponentialDelayMs(5000, { initialMs: 0, maxMs: 500 }), 0)
  assert.deepEqual(
    [0, 1].map((random) => backoffDelayMs(2, options, () => random)),
    [100, 200],
  )
})
