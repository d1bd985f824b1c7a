import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SETTLE_JOBS } from './queue-messages.ts'

test('a lost job is forwarded as such', () => {
  const retry = { kind: 'retry', delayMs: 0 } as const
  const results = ([retry, { kind: 'lost' }] as const).map((outcome, offset) => {
    return { delivery: { partition: 0, offset, attempt: 1, epoch: 1 }, outcome }
  })
  const request = { queue: 'emails', groupId: 'mailers', results, mayDeadLetter: true }
  const bytes = SETTLE_JOBS.request.encode(request)
  assert.deepEqual(SETTLE_JOBS.request.decode(bytes), request)
})
