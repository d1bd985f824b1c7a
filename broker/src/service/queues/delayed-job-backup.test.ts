/** Puts with ids wait while a page is exported or imported, and each read of the store takes a turn of the event loop. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { initialAppliedPosition } from '../../coordinator/applied-position.ts'
import { encodeRecord } from '../../coordinator/consumer-groups/record-codec.ts'
import { type DueJob, GroupRecordStore } from '../../coordinator/group-host/group-record-store.ts'
import { MemoryStore } from '../../testing/disk/memory-store.ts'
import { PAGE_JOBS_MAX, planImport, readPage } from './delayed-job-backup.ts'
import { ID_PLACEHOLDER } from './job-times.ts'

const QUEUE = 'jobs'

class CountingStore extends MemoryStore {
  readCount = 0
  rowCount = 0

  override async get(key: string): Promise<Buffer | null> {
    return (await this.getMany([key]))[0]!
  }

  override getMany(keys: readonly string[]): Promise<(Buffer | null)[]> {
    this.readCount++
    this.rowCount += keys.length
    return Promise.all(keys.map((key) => super.get(key)))
  }
}

function jobsOf(count: number, bytes: number): DueJob[] {
  const value = { ...ID_PLACEHOLDER, isPut: false, value: Buffer.alloc(bytes) }
  return Array.from({ length: count }, (_, n) => ({ groupId: QUEUE, jobId: `job-${1000 + n}`, dueMs: 5000 - n, value }))
}

async function save(store: GroupRecordStore, added: DueJob[], removed: DueJob[] = []): Promise<void> {
  const records = [...removed.map((job) => ({ ...job, value: null })), ...added]
    .map((job) => ({ ...job, type: 'delayed-job' }) as const)
    .map((record) => ({ record, encoded: encodeRecord(record) }))
  await store.apply(records, initialAppliedPosition(0))
}

async function storeWith(jobs: DueJob[]): Promise<{ rows: CountingStore; store: GroupRecordStore }> {
  const rows = new CountingStore()
  const store = new GroupRecordStore(rows, 'a'.repeat(32), 0)
  await save(store, jobs)
  return { rows, store }
}

const timesOf = (jobs: readonly Pick<DueJob, 'jobId' | 'dueMs'>[]) => jobs.map(({ jobId, dueMs }) => [jobId, dueMs])

test('a page of small jobs is exported in few reads', async () => {
  const jobs = jobsOf(PAGE_JOBS_MAX + 77, 100)
  const { rows, store } = await storeWith(jobs)
  const first = await readPage(store, QUEUE, '')
  assert.ok(rows.readCount <= 40, `${rows.readCount} reads`)
  const second = await readPage(store, QUEUE, first.afterId!)
  assert.deepEqual([first.jobs.length, second.afterId], [PAGE_JOBS_MAX, null])
  assert.deepEqual(timesOf([...first.jobs, ...second.jobs]), timesOf(jobs))
})

test('large jobs are not read ahead', async () => {
  const { rows, store } = await storeWith(jobsOf(8, 1024 * 1024))
  const page = await readPage(store, QUEUE, '')
  assert.deepEqual([page.jobs.length, rows.rowCount], [1, 1])
  for await (const [{ jobId }] of store.scanDelayedJobs(QUEUE, '', () => true)) if (jobId === 'job-1003') break
  assert.equal(rows.rowCount, 1 + 4)
})

test('a page is imported in few reads', async () => {
  const jobs = jobsOf(PAGE_JOBS_MAX, 100)
  const { rows, store } = await storeWith(jobs.slice(0, 600))
  const { removed } = await planImport(store, QUEUE, { importId: 'i', firstIndex: 0, replacesWaiting: true, jobs }, 0)
  assert.deepEqual(timesOf(removed), timesOf(jobs.slice(0, 600)))
  assert.ok(rows.readCount <= 3, `${rows.readCount} reads`)
})

test('a scan follows a job that is rescheduled, and omits one that is removed', async () => {
  const [first, moved, removed] = jobsOf(3, 1) as [DueJob, DueJob, DueJob]
  const { store } = await storeWith([first, moved, removed])
  const dueTimes: (number | undefined)[] = []
  for await (const [, job] of store.scanDelayedJobs(QUEUE, '', () => true)) {
    if (dueTimes.push(job?.dueMs) === 1) await save(store, [{ ...moved, dueMs: 9000 }], [moved, removed])
  }
  assert.deepEqual(dueTimes, [first.dueMs, 9000, undefined])
})
