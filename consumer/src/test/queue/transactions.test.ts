/** Jobs that are done together with what a transaction writes, on three brokers. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { startTestCluster, type TestCluster } from '@stratalog/broker/testing'
import { type Client, createClient } from '@stratalog/client'
import { createProducer, type Producer } from '@stratalog/producer'
import { QueuesService, TransactionsService } from '@stratalog/proto'
import { eventually, testRandom, until } from '@stratalog/test-support'
import { createQueue, type Queue } from '../../index.ts'
import { numbersIn, range } from '../group/group-world.ts'

const random = testRandom('transactions')

let cluster: TestCluster
let client: Client
let producer: Producer

before(async () => {
  cluster = await startTestCluster()
  client = createClient({ bootstrap: cluster.bootstrap })
  producer = createProducer(client)
})

after(async () => {
  await client.close()
  await cluster.close()
})

async function createOutputs(name: string): Promise<void> {
  await client.admin.createTopic({ name, partitionCount: 3, replicationFactor: 3 })
}

function outputsOf(topic: string): Promise<number[]> {
  return numbersIn(client, topic)
}

async function isEmpty(queue: Queue<number>): Promise<boolean> {
  const { ready, taken, delayed } = await queue.stats()
  return ready + taken + delayed === 0
}

test('a job is acknowledged with the transaction, and stays with its worker if the transaction fails', async () => {
  await createOutputs('paid')
  await using bills = createQueue<number>(client, 'bills')
  await bills.putMany([1, 2])
  const [first, second] = await bills.take({ count: 2, waitMs: 5000 })
  assert.ok(first && second)
  const pay = (isFailing: boolean): Promise<void> =>
    producer.transaction(async (tx) => {
      await tx.send({ topic: 'paid', value: String(first.value) })
      await tx.done(first)
      if (isFailing) throw new Error('on purpose')
    })
  await assert.rejects(pay(true), /on purpose/)
  assert.equal(first.isEnded, false)
  await pay(false)
  assert.equal(first.isEnded, true)
  await assert.rejects(pay(false), { code: 'JOB_ENDED' })
  await second.retry({ delayMs: 0 })
  const again = await bills.take()
  assert.deepEqual([again.value, again.attempt], [2, 2])
  await again.done()
  await until(() => isEmpty(bills), 'both are done')
  assert.deepEqual(await outputsOf('paid'), [1])
})

test('a job that the worker has lost fences the transaction', async () => {
  await createOutputs('lost')
  await using tasks = createQueue<number>(client, 'tasks')
  await tasks.put(1)
  const worker = createQueue<number>(client, 'tasks')
  const job = await worker.take()
  const work = producer.transaction(async (tx) => {
    await tx.send({ topic: 'lost', value: '1' })
    await tx.done(job)
    await worker.close()
  })
  await assert.rejects(work, { code: 'TRANSACTION_FENCED' })
  const again = await tasks.take()
  assert.deepEqual([again.value, again.attempt], [1, 2])
  await again.done()
  assert.deepEqual(await outputsOf('lost'), [])
})

test('a job is not redelivered while its transaction may commit, which ends soon after its lock expires', async () => {
  await using held = createQueue<number>(client, 'held')
  await held.put(1)
  const { transactions } = await client.call(TransactionsService.init, { count: 1, timeoutMs: 60_000 })
  const [transaction] = transactions
  const start = { queue: 'held', lockMs: 1000 }
  const { jobs } = await client.call(QueuesService.takeJobs, { start, count: 1, waitMs: 5000 })
  const { delivery } = jobs[0]!
  const settle = (result: object) => {
    return client.call(QueuesService.settleJobs, { queue: 'held', results: [{ delivery: delivery!, ...result }] })
  }
  assert.deepEqual((await settle({ doneWith: transaction! })).refusals, [])
  assert.deepEqual((await settle({ doneWith: transaction! })).refusals, [])
  const other = { producerId: transaction!.producerId! + 6000, producerEpoch: 0 }
  assert.equal((await settle({ doneWith: other })).refusals[0]?.error?.code, 51)
  const again = await held.take({ waitMs: 20_000 })
  assert.equal(again?.attempt, 2)
  const ending = { transaction: transaction!, commit: true, groupIds: ['held'] }
  const { ended } = await client.call(TransactionsService.end, { endings: [ending] })
  assert.match(ended[0]?.error?.message ?? '', /abort/)
  await again.done()
})

test('a job whose output the cluster rejects fails alone, and a caller gets its response after the commit', async () => {
  await client.admin.createTopic({ name: 'small', replicationFactor: 3, configs: { 'max.message.bytes': '2000' } })
  await using texts = createQueue<number>(client, 'texts')
  const stop = new AbortController()
  const failed: unknown[] = []
  const working = texts.run({
    transactions: producer,
    concurrency: 20,
    signal: stop.signal,
    onError: (error) => {
      failed.push(error)
      return 'fail'
    },
    handler: async (job, { tx }) => {
      await assert.rejects(job.done(), { code: 'INVALID_REQUEST' })
      const padding = job.value === 7 ? Array.from({ length: 2000 }, () => random.fraction()).join() : ''
      await tx.send({ topic: 'small', value: `${job.value} ${padding}` })
      return job.value * 2
    },
  })
  await texts.putMany(range(0, 20))
  await texts.join()
  assert.equal(await texts.request<number>(100), 200)
  const written = [...range(0, 7), ...range(8, 20), 100]
  // The markers of a transaction follow its commit.
  await eventually(async () => assert.deepEqual(await outputsOf('small'), written))
  assert.equal(failed.length, 1, failed.join())
  assert.deepEqual(await texts.dead.count(), 1)
  stop.abort()
  await working
})

// Keep this test last. After its restarts, leadership returns to the preferred leaders, which redelivers jobs.
test('handler outputs are committed exactly once, although handlers throw and brokers fail', async () => {
  await createOutputs('doubled')
  await using numbers = createQueue<number>(client, 'numbers', { partitionCount: 2 })
  const stop = new AbortController()
  const clients = [1, 2].map(() => createClient({ bootstrap: cluster.bootstrap }))
  const workers = clients.map(async (own) => {
    const transactions = createProducer(own)
    await createQueue<number>(own, 'numbers').run({
      transactions,
      concurrency: 8,
      signal: stop.signal,
      onError: () => ({ retryAfterMs: 10 }),
      handler: async ({ value, attempt }, { tx }) => {
        await tx.send({ topic: 'doubled', value: String(value) })
        if (value % 10 === 0 && attempt === 1) throw new Error('on purpose')
      },
    })
    await transactions.close()
  })
  for (const broker of cluster.brokers) {
    const first = cluster.brokers.indexOf(broker) * 200
    await numbers.putMany(range(first, first + 200))
    await broker.stop()
    await numbers.join()
    await broker.restart()
  }
  stop.abort()
  await Promise.all(workers)
  for (const own of clients) await own.close()
  assert.deepEqual(await outputsOf('doubled'), range(0, 600))
})
