/** Work queues from end to end: one broker, several workers. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { type Client, createClient } from '@stratalog/client'
import { completes, NEVER_MS, testRandom } from '@stratalog/test-support'
import { createQueue } from '../../index.ts'

const random = testRandom('queue')

let broker: TestBroker
let client: Client

before(async () => {
  broker = await startTestBroker()
  client = createClient({ bootstrap: broker.bootstrap })
})

after(async () => {
  await client?.close()
  await broker?.[Symbol.asyncDispose]()
})

test('a job is put, taken and acknowledged, which leaves the queue empty', async () => {
  await using emails = createQueue<{ readonly to: string }>(client, 'emails')
  const id = await emails.put({ to: 'ann' }, { headers: { kind: 'welcome' } })
  const job = await emails.take()
  assert.deepEqual([job.id, job.value, job.attempt], [id, { to: 'ann' }, 1])
  assert.equal(job.headers[0]?.value?.toString(), 'welcome')
  assert.deepEqual((await emails.stats()).taken, 1)
  await job.done()
  await assert.rejects(job.done(), { code: 'JOB_ENDED' })
  assert.equal(await emails.take({ waitMs: 50 }), null)
  const { ready, taken, delayed, oldestAt } = await emails.stats()
  assert.deepEqual([ready, taken, delayed, oldestAt], [0, 0, 0, null])
})

test('workers share the jobs, each job is done once, and join waits for the last', async () => {
  await using jobs = createQueue<number>(client, 'shared')
  const done = new Map<number, number>()
  const stop = new AbortController()
  const workers = ['a', 'b', 'c'].map(() =>
    jobs.run({
      concurrency: 4,
      signal: stop.signal,
      handler: async ({ value }) => {
        await sleep(random.fraction() * 5)
        done.set(value, (done.get(value) ?? 0) + 1)
      },
    }),
  )
  await jobs.putMany(Array.from({ length: 500 }, (_, i) => i))
  await jobs.join()
  stop.abort()
  await Promise.all(workers)
  assert.equal(done.size, 500)
  assert.ok([...done.values()].every((count) => count === 1))
})

test('a job whose handler throws is redelivered, is dead-lettered after five attempts, and can be redriven', async () => {
  await using jobs = createQueue<string>(client, 'failing')
  const attempts: number[] = []
  const stop = new AbortController()
  const working = jobs.run({
    signal: stop.signal,
    onError: () => ({ retryAfterMs: 1 }),
    handler: ({ attempt }) => {
      attempts.push(attempt)
      throw new Error('no printer')
    },
  })
  await jobs.put('page')
  await jobs.join()
  stop.abort()
  await working
  assert.deepEqual(attempts, [1, 2, 3, 4, 5])
  const [letter] = await jobs.dead.peek()
  const headers = Object.fromEntries(letter!.headers.map(({ key, value }) => [key, value?.toString()]))
  assert.equal(headers['stratalog.dead-letter.attempts'], '5')
  assert.equal((await jobs.stats()).dead, 1)
  assert.equal(await jobs.dead.retry(), 1)
  assert.equal((await jobs.stats()).dead, 0)
  const again = await jobs.take()
  const letterHeaders = again.headers.filter(({ key }) => key.startsWith('stratalog.dead-letter.'))
  assert.deepEqual([again.value, again.attempt, letterHeaders], ['page', 1, []])
  await again.done()
})

test('the jobs of a disconnected worker are redelivered immediately', async () => {
  const first = createQueue<string>(client, 'left', { lockMs: NEVER_MS })
  await using second = createQueue<string>(client, 'left')
  await first.put('x')
  const lost = await first.take()
  const waiting = second.take()
  await first.close()
  const job = await completes(waiting, 'the redelivery')
  assert.deepEqual([job.id, job.attempt], [lost.id, 2])
  assert.ok(lost.signal.aborted)
  await job.done()
})

test('another queue group gets all jobs, purge drops them, and the group rejects offset commits', async () => {
  await using jobs = createQueue<number>(client, 'fan')
  await using audit = createQueue<number>(client, 'fan', { group: 'audit' })
  await jobs.putMany([1, 2, 3])
  assert.deepEqual(
    (await jobs.take({ count: 3 })).map(({ value }) => value),
    [1, 2, 3],
  )
  assert.deepEqual(
    (await audit.peek()).map(({ value }) => value),
    [1, 2, 3],
  )
  await audit.purge()
  assert.deepEqual(await audit.take({ count: 1, waitMs: 20 }), [])
  const group = client.admin
  await assert.rejects(group.commitOffsets('audit', [{ topic: 'fan', partition: 0, offset: 1 }]), {
    code: 'INCONSISTENT_GROUP_PROTOCOL',
  })
})

test('jobs survive a restart: only unacknowledged ones are redelivered', async () => {
  await using jobs = createQueue<number>(client, 'restarted')
  await jobs.putMany([1, 2, 3, 4])
  const taken = await jobs.take({ count: 3 })
  await taken[1]!.done()
  await broker.restart()
  const again = [await jobs.take(), await jobs.take(), await jobs.take()]
  assert.deepEqual(again.map(({ value }) => value).sort(), [1, 3, 4])
  assert.equal(await jobs.take({ waitMs: 20 }), null)
})

test('a bounded queue blocks its producers until jobs are acknowledged and deleted', async () => {
  await using jobs = createQueue<number>(client, 'short')
  await jobs.put(0)
  await (await jobs.take()).done()
  await client.admin.alterTopicConfig('short', { set: { 'queue.max.records': '10' } })
  // The last of these waits until the job that is done is deleted.
  await jobs.putMany([1, 2, 3, 4, 5, 6, 7, 8, 9, 10])
  const eleventh = jobs.put(11)
  assert.equal(await Promise.race([eleventh, sleep(300, 'waits')]), 'waits')
  for (let left = 10; left > 0; left--) await (await jobs.take()).done()
  await eleventh
  assert.equal((await jobs.take()).value, 11)
})

test('an expired job is dead-lettered', async () => {
  await using jobs = createQueue<string>(client, 'late')
  await jobs.put('old', { ttlMs: 1 })
  await sleep(20)
  await jobs.put('new')
  const job = await jobs.take()
  assert.equal(job.value, 'new')
  await job.done()
  await jobs.join()
  const [dead] = await jobs.dead.peek()
  const reason = dead?.headers.find(({ key }) => key === 'stratalog.dead-letter.message')
  assert.equal(reason?.value?.toString(), 'the job expired before a worker finished it')
})

test('the dead letter of a job that expires during its backoff names the last error', async () => {
  await using own = await startTestBroker()
  await using jobs = createQueue<string>({ bootstrap: own.bootstrap }, 'late')
  await jobs.put('job', { ttlMs: 600_000 })
  await (await jobs.take()).retry({ delayMs: 3_600_000, error: new Error('no route') })
  own.passTime(600_000)
  await jobs.join()
  assert.match((await jobs.dead.peek())[0]!.error.message, /^the job expired .*: no route$/)
})

test('cancelled takes get no jobs', async () => {
  await using jobs = createQueue<string>(client, 'given-up')
  for (let count = 0; count < 10; count++) {
    await assert.rejects(jobs.take({ signal: AbortSignal.timeout(10) }), { code: 'CANCELLED' })
  }
  await assert.rejects(jobs.take({ signal: AbortSignal.abort() }), { code: 'CANCELLED' })
  await jobs.put('page')
  const job = await jobs.take()
  assert.deepEqual([job.value, job.attempt], ['page', 1])
  await job.done()
})

test('a stopping worker withholds only the job in progress from other workers', async () => {
  await using jobs = createQueue<string>(client, 'stopping')
  const stop = new AbortController()
  const slow = Promise.withResolvers<void>()
  const begun = Promise.withResolvers<void>()
  const handler = (): Promise<void> => {
    begun.resolve()
    return slow.promise
  }
  const working = jobs.run({ concurrency: 5, signal: stop.signal, handler })
  await jobs.put('slow')
  await begun.promise
  stop.abort()
  await jobs.putMany(['a', 'b', 'c'])
  const taken = [await jobs.take(), await jobs.take(), await jobs.take()]
  assert.deepEqual(taken.map(({ value }) => value).sort(), ['a', 'b', 'c'])
  await Promise.all(taken.map((job) => job.done()))
  slow.resolve()
  await working
  await jobs.join()
})

test('a put into a full queue waits for capacity until its timeout', async () => {
  await using jobs = createQueue<string>(client, 'full')
  await jobs.put('first')
  await client.admin.alterTopicConfig('full', { set: { 'queue.max.records': '1' } })
  await assert.rejects(jobs.put('not put', { timeoutMs: 0 }), { code: 'QUEUE_FULL' })
  const waiting = jobs.put('second', { timeoutMs: 60_000, headers: { kind: 'late' } })
  const first = await jobs.take()
  await first.done()
  const id = await waiting
  const second = await jobs.take()
  assert.deepEqual([first.value, second.value, second.id], ['first', 'second', id])
  assert.equal(second.headers[0]?.value?.toString(), 'late')
  await second.done()
  await jobs.join()
  for (const options of [{ timeoutMs: -1 }, { timeoutMs: 5, id: 'a' }, { timeoutMs: 5, delayMs: 5 }]) {
    await assert.rejects(jobs.put('x', options), { code: 'INVALID_CONFIG', message: /timeoutMs/ })
  }
  await assert.rejects(jobs.putMany(['x', 'y'], { timeoutMs: 5 }), { code: 'INVALID_CONFIG' })
})
