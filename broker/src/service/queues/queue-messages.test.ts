import assert from 'node:assert/strict'
import { test } from 'node:test'
import { stratalog } from '@stratalog/proto'
import { jobResultOf, SETTLE_JOBS } from './queue-messages.ts'

test('a lost job is forwarded as such, and release 0.2.0 reads it as an immediate retry', () => {
  const retry = { kind: 'retry', delayMs: 0 } as const
  const results = ([retry, { kind: 'lost' }] as const).map((outcome, offset) => {
    return { delivery: { partition: 0, offset, attempt: 1, epoch: 1 }, outcome }
  })
  const request = { queue: 'emails', groupId: 'mailers', results, mayDeadLetter: true }
  const bytes = SETTLE_JOBS.request.encode(request)
  assert.deepEqual(SETTLE_JOBS.request.decode(bytes), request)
  const known = stratalog.v1.SettleJobsRequest.decode(bytes).results.map((result) => jobResultOf(result).outcome)
  assert.deepEqual(known, [retry, retry])
})
