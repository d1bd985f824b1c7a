/** Transactions of a producer on three brokers, as readers and groups see them. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { startTestCluster, type TestCluster } from '@stratalog/broker/testing'
import { type Client, createClient } from '@stratalog/client'
import { createProducer, type Producer, TransactionOutcomeError } from '@stratalog/producer'
import { eventually, until } from '@stratalog/test-support'
import { type Consumer, createConsumer, type GroupSubscription, type Isolation } from '../index.ts'
import { numbersIn, range } from './group/group-world.ts'

const PARTITION_COUNT = 6
const MIB = 1024 * 1024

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

/** A test on topics of its own, which are made first. */
function test(title: string, topics: readonly string[], run: () => Promise<void>): void {
  it(title, async () => {
    for (const name of topics) {
      await client.admin.createTopic({ name, partitionCount: PARTITION_COUNT, replicationFactor: 3 })
    }
    await run()
  })
}

function valuesOf(topic: string, isolation?: Isolation): Promise<number[]> {
  return numbersIn(client, topic, isolation)
}

async function write(topic: string, values: readonly number[]): Promise<void> {
  await producer.sendBatch(values.map((value) => ({ topic, partition: value % PARTITION_COUNT, value: String(value) })))
}

describe('a transaction', () => {
  test('is visible in all partitions or in none', ['whole'], async () => {
    const run = (values: readonly number[], throws: boolean): Promise<void> =>
      producer.transaction(async (tx) => {
        for (const value of values) {
          await tx.send({ topic: 'whole', partition: value % PARTITION_COUNT, value: String(value) })
        }
        if (throws) throw new Error('on purpose')
      })
    await run(range(0, 12), false)
    await assert.rejects(run(range(12, 24), true), /on purpose/)
    await run([24], false)
    // An abort runs in the background, and later records wait for it.
    await eventually(async () => assert.deepEqual(await valuesOf('whole'), [...range(0, 12), 24]))
  })

  test('that is streamed and then aborted is visible only to read-uncommitted consumers', ['flowed'], async () => {
    const padding = ' '.repeat(MIB / 2)
    const work = producer.transaction(async (tx) => {
      for (const value of range(0, 40)) {
        await tx.send({ topic: 'flowed', partition: value % PARTITION_COUNT, value: `${value}${padding}` })
      }
      throw new Error('on purpose')
    })
    await assert.rejects(work, /on purpose/)
    await write('flowed', [100])
    await eventually(async () => assert.deepEqual(await valuesOf('flowed'), [100]))
    const all = await valuesOf('flowed', 'uncommitted')
    assert.ok(all.length > 1 && all.includes(100))
  })

  test('survives the loss of any broker, alongside other transactions', ['busy'], async () => {
    const unknown: TransactionOutcomeError[] = []
    const writeOne = async (first: number): Promise<void> => {
      const work = producer.transaction(async (tx) => {
        for (const value of range(first, first + 3))
          await tx.send({ topic: 'busy', key: `${value}`, value: `${value}` })
      })
      await work.catch((error: unknown) => {
        if (!(error instanceof TransactionOutcomeError)) throw error
        unknown.push(error)
      })
    }
    for (const broker of cluster.brokers) {
      const index = cluster.brokers.indexOf(broker)
      const works = range(0, 100).map((number) => writeOne((index * 100 + number) * 3))
      await broker.stop()
      await Promise.all(works)
      await broker.restart()
    }
    for (const error of unknown) assert.equal(await error.outcome(), 'committed')
    assert.deepEqual(await valuesOf('busy'), range(0, 900))
  })
})

describe('offsets in a transaction', () => {
  const join = (consumer: Consumer, group: string, topic: string): Promise<GroupSubscription> =>
    consumer.subscribe({ group, topics: [topic], from: 'earliest', autoCommit: false })

  /** Writes twice each value from `in` to `out`, batch by batch, until `limit` values are written. */
  async function double(subscription: GroupSubscription, limit: number): Promise<void> {
    let count = 0
    for await (const batch of subscription.batches()) {
      await producer.transaction(async (tx) => {
        for (const { value } of batch) await tx.send({ topic: 'out', value: String(2 * Number(value)) })
        await tx.commitOffsets(subscription, batch)
      })
      count += batch.count
      if (count >= limit) return
    }
  }

  test('make processing exactly-once, whichever member resumes', ['in', 'out'], async () => {
    await write('in', range(0, 300))
    const first = createConsumer({ bootstrap: cluster.bootstrap })
    await double(await join(first, 'doublers', 'in'), 100)
    await first.close()
    const second = createConsumer({ bootstrap: cluster.bootstrap })
    const done = double(await join(second, 'doublers', 'in'), Number.POSITIVE_INFINITY)
    await write('in', range(300, 600))
    await until(async () => (await valuesOf('out')).length >= 600, 'all is read')
    await second.close()
    await done
    const doubled = range(0, 600).map((value) => 2 * value)
    assert.deepEqual(await valuesOf('out'), doubled)
  })

  test('of a member that has left the group fence the transaction', ['left', 'nowhere'], async () => {
    await write('left', range(0, 10))
    await using consumer = createConsumer({ bootstrap: cluster.bootstrap })
    const subscription = await join(consumer, 'leavers', 'left')
    const records = subscription.records()
    const { value: record } = await records.next()
    await records.return()
    const work = producer.transaction(async (tx) => {
      await tx.send({ topic: 'nowhere', value: '1' })
      await tx.commitOffsets(subscription, record)
      await subscription.close()
    })
    await assert.rejects(work, { code: 'TRANSACTION_FENCED' })
    assert.deepEqual(await valuesOf('nowhere'), [])
  })

  test('require a subscription without autoCommit', ['auto'], async () => {
    await using consumer = createConsumer(client)
    const subscription = await consumer.subscribe({ group: 'auto', topics: ['auto'], from: 'earliest' })
    const work = producer.transaction((tx) => tx.commitOffsets(subscription))
    await assert.rejects(work, { code: 'INVALID_CONFIG', message: /autoCommit/ })
  })
})
