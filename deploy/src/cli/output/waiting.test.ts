import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/client'
import { CommandError } from '../../diagnostics/command-error.ts'
import { formatNameList, type Obstacle, type PendingChange, waitUntilDone } from './waiting.ts'

const TIMES = { pollIntervalMs: 1, explainIntervalMs: 5, blockedTimeoutMs: 60 }
/** For waits that must succeed, also on a busy machine. */
const PATIENT = { ...TIMES, blockedTimeoutMs: 60_000 }
const DONE = { done: true }

/** Returns a change that completes after `polls` polls. */
function after(polls: number, explain: () => Promise<Obstacle>): PendingChange<typeof DONE> {
  let count = 0
  return { poll: async () => (count++ < polls ? null : DONE), explain }
}

test('a wait prints its reason once until the reason changes', async () => {
  const said: string[] = []
  const obstacle = { reason: '2 partitions to be moved', hint: null }
  const result = await waitUntilDone(
    after(60, async () => obstacle),
    (line) => said.push(line),
    TIMES,
  )
  assert.equal(result, DONE)
  assert.deepEqual(said, ['waiting: 2 partitions to be moved'])
})

test('a persistent blocker that needs an operator fails the wait', async () => {
  const obstacle = { reason: 'broker 3 has the only replica of t-0', hint: 'start it' }
  const wait = waitUntilDone(
    after(Number.POSITIVE_INFINITY, async () => obstacle),
    () => undefined,
    TIMES,
  )
  await assert.rejects(wait, (error) => {
    assert.ok(error instanceof CommandError)
    assert.deepEqual([error.code, error.message, error.hint], ['BLOCKED', obstacle.reason, obstacle.hint])
    return true
  })
  const passing = [obstacle, { reason: 'on its way', hint: null }]
  let turn = 0
  const explain = async (): Promise<Obstacle> => passing[turn++ % 2]!
  assert.equal(await waitUntilDone(after(100, explain), () => undefined, PATIENT), DONE)
})

test('a wait tolerates briefly unresponsive brokers, but fails if that persists', async () => {
  const gone = new StratalogError('BROKER_NOT_AVAILABLE', 'connection refused')
  let pollCount = 0
  const poll = async (): Promise<typeof DONE> => {
    if (pollCount++ < 10) throw gone
    return DONE
  }
  const explain = (): Promise<Obstacle> => Promise.reject(gone)
  assert.equal(await waitUntilDone({ poll, explain }, () => undefined, PATIENT), DONE)
  const never = { poll: () => Promise.reject(gone), explain }
  await assert.rejects(
    waitUntilDone(never, () => undefined, TIMES),
    gone,
  )
  const refusal = new StratalogError('BROKER_ID_NOT_REGISTERED')
  await assert.rejects(
    waitUntilDone({ poll: () => Promise.reject(refusal), explain }, () => undefined, TIMES),
    refusal,
  )
})

test('long lists are truncated', () => {
  assert.equal(formatNameList(['a', 'b']), 'a, b')
  assert.equal(formatNameList(['a', 'b', 'c', 'd', 'e', 'f', 'g']), 'a, b, c, d, e and 2 more')
})
