import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DelayedJobCounter } from './delayed-job-counter.ts'

/** Jobs in a store, and how many of them were read. */
class StoredJobs {
  readonly ids: string[]
  readCount = 0

  constructor(count: number) {
    this.ids = Array.from({ length: count }, (_, n) => `${n}`)
  }

  async *read(): AsyncGenerator<string> {
    for (const id of [...this.ids]) {
      this.readCount++
      yield id
    }
  }
}

test('a few jobs are counted eagerly, and later changes are tracked without a scan', async () => {
  const stored = new StoredJobs(3)
  const count = new DelayedJobCounter(() => stored.read())
  count.startEagerCount()
  count.recordChange('new', true)
  count.recordChange('1', false)
  assert.equal(await count.get(), 3)
  for (let n = 0; n < 5000; n++) count.recordChange(`later ${n}`, true)
  assert.deepEqual([await count.get(), stored.readCount], [5003, 3])
})

test('many jobs are counted on request', async () => {
  const stored = new StoredJobs(20_000)
  const count = new DelayedJobCounter(() => stored.read())
  count.startEagerCount()
  await new Promise((resolve) => setImmediate(resolve))
  assert.ok(stored.readCount < 2000, `${stored.readCount} were read`)
  const requested = [count.get(), count.get()]
  count.recordChange('0', false)
  assert.deepEqual(await Promise.all(requested), [19_999, 19_999])
})

test('an enqueued job is not counted, although the store still has it', async () => {
  const count = new DelayedJobCounter(() => new StoredJobs(3).read())
  for (let i = 0; i < 2; i++) count.markEnqueued('1')
  assert.equal(await count.get(), 2)
  count.recordChange('1', false)
  assert.equal(await count.get(), 2)
})
