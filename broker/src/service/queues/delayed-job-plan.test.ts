/** Tests how a new job affects the stored job with the same id. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { DelayedJob } from '../../coordinator/consumer-groups/group-records.ts'
import type { DueJob } from '../../coordinator/group-host/group-record-store.ts'
import { JobPlan } from './delayed-job-plan.ts'
import { ID_PLACEHOLDER } from './job-times.ts'

const NOW_MS = Date.UTC(2027, 0, 1)
const MINUTE_MS = 60_000
const LATER = { unlessPut: false, isRelative: true }
const AT = { unlessPut: false, isRelative: false }
const PLAIN = { unlessPut: true, isRelative: true }

function job(dueMinute: number, value: Partial<DelayedJob> = {}): DueJob {
  const content = { ...ID_PLACEHOLDER, keepsId: true, isPut: false, ...value }
  return { groupId: 'reports', jobId: 'a', dueMs: NOW_MS + dueMinute * MINUTE_MS, sequence: 1, value: content }
}

const every = (minutes: number): Partial<DelayedJob> => ({ everyMs: minutes * MINUTE_MS })
const planWith = (stored: DueJob): JobPlan => new JobPlan(new Map([[stored.jobId, stored]]), NOW_MS)

test('declaring the same schedule again writes nothing', () => {
  for (const [declared, rules] of [
    [job(0, every(60)), LATER],
    [job(5, every(60)), LATER],
    [job(-80, every(60)), AT],
  ] as const) {
    const plan = planWith(job(40, every(60)))
    plan.put(declared, rules)
    assert.deepEqual(plan.change, { removed: [], added: [] })
  }
})

test('a changed schedule replaces the stored one without an extra run', () => {
  // The stored schedule ran 20 minutes ago.
  const hourly = job(40, every(60))
  const cases = {
    'a new payload': [hourly, job(0, { ...every(60), value: Buffer.from('new') }), LATER, 40],
    'a shorter period': [hourly, job(0, every(30)), LATER, 10],
    'a period that has passed': [hourly, job(0, every(10)), LATER, 0],
    'a longer period': [hourly, job(0, every(120)), LATER, 100],
    'a future date': [hourly, job(7, every(60)), AT, 7],
    'a past date': [hourly, job(-5, every(60)), AT, 55],
    'a cron': [hourly, job(480, { cron: '0 8 * * *' }), LATER, 480],
    'a period after a cron': [job(480, { cron: '0 8 * * *' }), job(0, every(60)), LATER, 60],
    'a future date after an overdue run': [job(-1, every(60)), job(7, every(60)), AT, 7],
    'an overdue run': [job(-1, every(60)), job(480, { cron: '0 8 * * *' }), LATER, -1],
  } as const
  for (const [name, [stored, declared, rules, nextMinute]] of Object.entries(cases)) {
    const plan = planWith(stored)
    plan.put(declared, rules)
    assert.deepEqual(plan.change, { removed: [stored], added: [job(nextMinute, declared.value)] }, name)
  }
})

test('a plain put does not change a schedule or delayed job, and is still deduplicated', () => {
  for (const stored of [job(40, every(60)), job(40)]) {
    const plan = planWith(stored)
    for (const text of ['first', 'second']) plan.put(job(0, { value: Buffer.from(text) }), PLAIN)
    assert.deepEqual(plan.change.removed, [])
    assert.deepEqual(
      plan.change.added!.map(({ value }) => String(value.value)),
      ['first'],
    )
  }
})

test('an id deduplicates until it expires, also after a delayed job has taken it', () => {
  const plan = planWith(job(3, ID_PLACEHOLDER))
  plan.put(job(40), LATER)
  plan.put(job(0), PLAIN)
  assert.deepEqual(plan.overdue('a'), [])
  const expired = planWith(job(0, ID_PLACEHOLDER))
  expired.put(job(0), PLAIN)
  assert.equal(expired.overdue('a').length, 1)
})
