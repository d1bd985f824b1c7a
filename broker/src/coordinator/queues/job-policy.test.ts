/** How the headers of a job replace the rules of its queue. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { JOB_HEADERS } from '@stratalog/proto'
import { JobPolicy } from './job-policy.ts'
import type { JobContent } from './queue-types.ts'

const RULES = {
  attemptsMax: 5,
  backoffMs: 1000,
  backoffMaxMs: 60_000,
  ttlMs: 500,
  isKeyOrdered: false,
  hasPriorities: false,
}
const policy = new JobPolicy(RULES, 'mails', false)

function jobWith(texts: Readonly<Record<string, string>>): JobContent {
  const headers = Object.entries(texts).map(([key, text]) => ({ key, value: Buffer.from(text) }))
  return { timestampMs: 0, key: Buffer.from('eu'), value: null, headers }
}

function backoffs(texts: Readonly<Record<string, string>>): number[] {
  return [1, 2, 3].map((attempts) => policy.backoffMs(policy.optionsOf(jobWith(texts)), attempts, 0))
}

test("a job's own backoff doubles up to its maximum, without jitter", () => {
  assert.deepEqual(backoffs({ [JOB_HEADERS.backoffMs]: '100', [JOB_HEADERS.backoffMaxMs]: '300' }), [100, 200, 300])
  assert.deepEqual(backoffs({ [JOB_HEADERS.backoffMs]: '90000' }), [90_000, 90_000, 90_000])
  assert.deepEqual(backoffs({ [JOB_HEADERS.backoffMs]: '0' }), [0, 0, 0])
})

test("invalid options fall back to the queue's rules", () => {
  for (const text of ['', '-1', '1.5', '1e3', 'many', '9'.repeat(20)]) {
    const texts = { [JOB_HEADERS.attempts]: text, [JOB_HEADERS.backoffMs]: text, [JOB_HEADERS.ttlMs]: text }
    const options = policy.optionsOf(jobWith(texts))
    assert.deepEqual([policy.attemptsMax(options), policy.expiryMs(0, options)], [5, 500], text)
    assert.deepEqual(backoffs(texts), [800, 1600, 3200], text)
  }
  for (const text of ['0', '1001']) {
    assert.equal(policy.attemptsMax(policy.optionsOf(jobWith({ [JOB_HEADERS.attempts]: text }))), 5)
  }
})

test('a redriven job reaches only its group, whatever the bindings, and does not expire', () => {
  const job = jobWith({ [JOB_HEADERS.onlyGroup]: 'audit', [JOB_HEADERS.redriven]: '', [JOB_HEADERS.ttlMs]: '1' })
  const audit = new JobPolicy(RULES, 'audit', false)
  audit.setBindings([{ keyPattern: 'us', headers: [] }])
  const options = audit.optionsOf(job)
  assert.deepEqual([audit.accepts(job, options), policy.accepts(job, options)], [true, false])
  assert.equal(audit.expiryMs(0, options), Number.POSITIVE_INFINITY)
})

test('the options of a job do not apply to its dead letter', () => {
  const job = jobWith({ [JOB_HEADERS.onlyGroup]: 'audit', [JOB_HEADERS.ttlMs]: '1' })
  assert.equal(new JobPolicy(RULES, 'mails.dead', true).optionsOf(job), null)
})
