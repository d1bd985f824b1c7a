import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { GroupProgress } from './group-progress.ts'
import { stallsOf } from './group-stalls.ts'

const AT = { topic: 'orders', partition: 2, offset: 40, sinceAtMs: 0 }

function judged(progress: Partial<GroupProgress>, nowMs: number): string[] {
  const stalls = stallsOf({ memberCount: 1, stalls: [], stop: null, ...progress } as GroupProgress, nowMs)
  return stalls.map(({ cause, isStuck }) => `${isStuck ? 'stuck' : 'slow'} ${cause}`)
}

test('a record is slow for a minute, and then the only cause of its partition', () => {
  const progress = { stalls: [{ ...AT, memberId: 'm' }], stop: AT }
  assert.deepEqual(judged(progress, 59_999), ['slow record'])
  assert.deepEqual(judged(progress, 600_000), ['stuck record'])
})

test('members that report nothing are stuck after ten minutes without a commit', () => {
  assert.deepEqual(judged({ stop: AT }, 599_999), [])
  assert.deepEqual(judged({ stop: AT }, 600_000), ['stuck no-progress'])
  assert.deepEqual(judged({ stop: AT, memberCount: 0 }, 600_000), [])
})

test('a group without lag is stuck behind a transaction that has been open for a minute', () => {
  const holds = [{ ...AT, transaction: '7:0' }]
  assert.deepEqual(judged({ holds }, 59_999), [])
  assert.deepEqual(judged({ holds }, 60_000), ['stuck transaction'])
})
