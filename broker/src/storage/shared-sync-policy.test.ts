import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PAUSE_MS_MAX, PAUSE_MS_MIN, SharedSyncPolicy } from './shared-sync-policy.ts'

/** Separate syncs take 2 ms, 16 at a time. */
function open(): SharedSyncPolicy {
  const policy = new SharedSyncPolicy({ separateCountMax: 16, sharedCountMin: 24 })
  policy.recordSeparate(2)
  return policy
}

test('a shared sync is compared with the time that its requests would take separately', () => {
  assert.equal(open().recordShared(3200, 400, 0), true)
  assert.equal(open().recordShared(32, 400, 0), false)
})

test('shared syncs that are all somewhat slower add up, and occasional slow ones do not', () => {
  const steady = open()
  const verdicts = Array.from({ length: 10 }, () => steady.recordShared(32, 50, 0))
  assert.deepEqual([verdicts[0], verdicts.at(-1)], [true, false])
  const occasional = open()
  for (let index = 0; index < 1000; index++) assert.ok(occasional.recordShared(32, index % 50 === 0 ? 200 : 3, 0))
})

test('on a disk that has become slow for separate syncs too, sharing continues', () => {
  const policy = open()
  for (let index = 0; index < 32; index++) policy.recordSeparate(300)
  assert.equal(policy.recordShared(32, 400, 0), true)
})

test('consecutive pauses double up to a limit, and start over after a minute without one', () => {
  const policy = open()
  let nowMs = 0
  const pauses = Array.from({ length: 10 }, () => {
    const pauseMs = policy.pause(nowMs)
    nowMs += pauseMs
    assert.deepEqual([policy.decide(100, nowMs - 1), policy.decide(100, nowMs)], ['separate', 'share'])
    return pauseMs
  })
  assert.deepEqual([pauses[0], pauses[1], pauses.at(-1)], [PAUSE_MS_MIN, 2 * PAUSE_MS_MIN, PAUSE_MS_MAX])
  assert.equal(policy.pause(nowMs + 60_000), PAUSE_MS_MIN)
})
