/** Tests the ledger against a model, with failovers at any moment that keep only a prefix of the written records. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { GroupQueues } from '../consumer-groups/group-queues.ts'
import { JobLedger } from './job-ledger.ts'
import type { Job } from './stored-job.ts'

const PLACE = { groupId: 'emails', topicId: 'a'.repeat(32), partition: 0 }
const LOCK_MS = 30_000

function reopened(log: GroupQueues): JobLedger {
  return new JobLedger(PLACE, log.get(PLACE.topicId, PLACE.partition), 0)
}

test('a slow job blocks no later jobs, and costs one record', () => {
  const log = new GroupQueues('emails')
  const ledger = reopened(log)
  const slow = ledger.takeNew(0, LOCK_MS)
  for (let offset = 1; offset <= 5000; offset++) ledger.finish(ledger.takeNew(offset, LOCK_MS))
  for (const record of ledger.takeChanges()) log.apply(record)
  assert.equal([...log.records()].length, 2)
  assert.equal(ledger.firstOpenOffset, 0)
  const next = reopened(log)
  assert.deepEqual([next.nextOffset, next.openCount, next.find(0)?.attempts], [5001, 1, 0])
  ledger.finish(slow)
  for (const record of ledger.takeChanges()) log.apply(record)
  assert.deepEqual([...log.records()].length, 1)
  assert.equal(reopened(log).firstOpenOffset, 5001)
})

test('a released job keeps its attempts and due time, and becomes ready once', () => {
  const log = new GroupQueues('emails')
  const ledger = reopened(log)
  ledger.release(ledger.takeNew(3, LOCK_MS), 50_000)
  for (const record of ledger.takeChanges()) log.apply(record)
  const next = reopened(log)
  assert.deepEqual(next.takeDue(49_999), { expired: [], ready: [] })
  const [job] = next.takeDue(50_000).ready
  assert.equal(job?.attempts, 1)
  assert.deepEqual(next.takeDue(60_000).ready, [])
  next.take(job!, 90_000)
  assert.deepEqual(next.takeDue(90_000).expired, [job])
})

test('jobs stored without their end offset are dropped when they are skipped', () => {
  const log = new GroupQueues('emails')
  const ledger = reopened(log)
  ledger.release(ledger.takeNew(1000, LOCK_MS), 0)
  ledger.release(ledger.takeNew(5000, LOCK_MS), 0)
  const records = ledger.takeChanges()
  for (const record of records) if (record.type === 'queue-page') log.apply(record)
  log.apply({ type: 'queue-end', ...PLACE, value: { endOffset: 0 } })
  const next = reopened(log)
  assert.deepEqual([records.length, next.nextOffset, next.openCount], [3, 0, 0])
  skipTo(next, 9000)
  for (const record of next.takeChanges()) log.apply(record)
  assert.deepEqual([reopened(log).nextOffset, reopened(log).openCount], [9000, 0])
})

interface Model {
  /** Jobs that the coordinator has acknowledged as done. */
  readonly done: Set<number>
  /** Attempt counts of jobs whose release the coordinator has acknowledged. */
  readonly attempts: Map<number, number>
}

const STEPS = fc.array(
  fc.record({
    kind: fc.constantFrom('new', 'new', 'again', 'finish', 'finish', 'release', 'write', 'crash', 'skip'),
    pick: fc.nat(1000),
    gap: fc.constantFrom(0, 0, 0, 1, 900),
  }),
  { maxLength: 60 },
)

test('a job stays done when the first save of its group was truncated before the end offset', () => {
  const log = new GroupQueues('emails')
  const lost = reopened(log)
  lost.release(lost.takeNew(0, LOCK_MS), 0)
  const [page] = lost.takeChanges()
  assert.equal(page?.type, 'queue-page')
  log.apply(page)
  const next = reopened(log)
  next.finish(next.takeNew(0, LOCK_MS))
  for (const record of next.takeChanges()) log.apply(record)
  const last = reopened(log)
  assert.deepEqual([last.find(0), last.nextOffset], [null, 1])
})

test('property: after any log truncation, acknowledged results hold and all other jobs are redelivered', async () => {
  await fc.assert(
    fc.property(STEPS, (steps) => {
      const log = new GroupQueues('emails')
      const model: Model = { done: new Set(), attempts: new Map() }
      const given = new Set<number>()
      /** The log may have these even though a crash preceded the response. */
      const ended = new Set<number>()
      let ledger = reopened(log)
      let unanswered: Array<() => void> = []
      const pickOf = (isTaken: boolean, pick: number): Job | undefined => {
        const jobs = [...ledger.openJobs()].filter((job) => job.isTaken === isTaken)
        return jobs[pick % Math.max(1, jobs.length)]
      }
      const write = (count: number): void => {
        const records = ledger.takeChanges()
        for (const record of records.slice(0, count)) log.apply(record)
        if (count < records.length) return
        for (const respond of unanswered) respond()
        unanswered = []
      }
      for (const { kind, pick, gap } of steps) {
        if (kind === 'new') {
          // Jobs that a failed coordinator delivered are still in the partition.
          const known = [...given].filter((offset) => offset >= ledger.nextOffset)
          const offset = known.length > 0 ? Math.min(...known) : ledger.nextOffset + gap
          given.add(ledger.takeNew(offset, LOCK_MS).offset)
        } else if (kind === 'again') {
          const job = pickOf(false, pick)
          if (job !== undefined) ledger.take(job, LOCK_MS)
        } else if (kind === 'write') write(Number.POSITIVE_INFINITY)
        else if (kind === 'skip') {
          const end = Math.max(0, ledger.nextOffset - 1)
          skipTo(ledger, end)
          const skipped = [...given].filter((offset) => offset < end)
          for (const offset of skipped) ended.add(offset)
          unanswered.push(() => {
            for (const offset of skipped) model.done.add(offset)
          })
        } else if (kind === 'crash') {
          write(pick % 3)
          unanswered = []
          ledger = reopened(log)
          for (const offset of given) {
            const isOpen = ledger.find(offset) !== null || offset >= ledger.nextOffset
            if (model.done.has(offset)) assert.ok(!isOpen, `${offset} was acknowledged but is redelivered`)
          }
          for (const [offset, attempts] of model.attempts) {
            if (!model.done.has(offset)) assert.ok((ledger.find(offset)?.attempts ?? attempts) >= attempts)
          }
        } else {
          const job = pickOf(true, pick)
          if (job === undefined) continue
          const { offset, attempts } = job
          if (kind === 'finish') {
            ledger.finish(job)
            ended.add(offset)
          } else ledger.release(job, 0)
          unanswered.push(() => (kind === 'finish' ? model.done.add(offset) : model.attempts.set(offset, attempts)))
        }
        ledger.checkInvariants()
      }
      write(Number.POSITIVE_INFINITY)
      const last = reopened(log)
      for (const offset of given) {
        const isLost = !ended.has(offset) && last.find(offset) === null && offset < last.nextOffset
        assert.ok(!isLost, `${offset} was not acknowledged and is not redelivered`)
      }
    }),
    { numRuns: 2000 },
  )
})

function skipTo(ledger: JobLedger, offset: number): void {
  for (const job of ledger.openJobs()) if (job.offset < offset) ledger.finish(job)
  ledger.skipThrough(offset - 1)
}
