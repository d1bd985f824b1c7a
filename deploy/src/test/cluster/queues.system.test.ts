/** Queues of three brokers, two of which are killed in turn while jobs come due and are done. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { createQueue } from '@stratalog/consumer'
import { ProcessCluster } from './process-cluster.ts'

const COUNT = 1500

describe('a queue whose brokers are killed', () => {
  let cluster: ProcessCluster
  before(async () => {
    cluster = await ProcessCluster.start()
  })
  after(() => cluster[Symbol.asyncDispose]())

  it('delivers each delayed job once and never early, and does not redeliver finished jobs', async () => {
    const { client } = cluster
    await using queue = createQueue<number>(client, 'reminders')
    // Due from one second on, all along the faults.
    const dueAt = (n: number): number => startMs + 1000 + Math.floor(n / 100) * 300
    const startMs = Date.now()
    for (let n = 0; n < COUNT; n += 100) {
      await queue.putMany(
        Array.from({ length: 100 }, (_, i) => n + i),
        { at: new Date(dueAt(n)) },
      )
    }
    const [early, again]: [number[], number[]] = [[], []]
    const ended = new Set<number>()
    /** Positions of each job in the queue. */
    const places = new Map<number, Set<string>>()
    const stop = new AbortController()
    const working = queue.run({
      concurrency: 20,
      signal: stop.signal,
      handler: async (job) => {
        if (Date.now() < dueAt(job.value)) early.push(job.value)
        places.set(job.value, (places.get(job.value) ?? new Set()).add(job.id))
        if (ended.has(job.value)) again.push(job.value)
        // An acknowledged `done` is final. Without a response the job may be redelivered.
        await job.done().then(
          () => ended.add(job.value),
          () => undefined,
        )
      },
    })
    for (const brokerId of [1, 2]) {
      await cluster.broker(brokerId).kill()
      // Leaders are changing, and the response waits for them.
      await queue.stats()
      await cluster.restart(brokerId)
      await cluster.waitUntilHealthy()
    }
    await cluster.until(
      async () => {
        const { ready, taken, delayed, scheduled } = await queue.stats()
        return ready + taken + delayed + scheduled === 0
      },
      () => `${ended.size} of ${COUNT} jobs are done`,
    )
    stop.abort()
    await working
    assert.deepEqual(early, [])
    assert.deepEqual(again, [], 'acknowledged jobs are not redelivered')
    assert.equal(places.size, COUNT)
    const doubled = [...places].filter(([, ids]) => ids.size > 1)
    assert.deepEqual(doubled, [], 'each job was put once')
  })
})
