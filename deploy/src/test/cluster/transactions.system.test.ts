/** Inspecting and aborting transactions as an operator, and their traces in a broker's files. */
import assert from 'node:assert/strict'
import { after, before, it } from 'node:test'
import { createConsumer, directorySource, planReplay, readSplit } from '@stratalog/consumer'
import { createProducer, type Producer, type Transaction } from '@stratalog/producer'
import { runCommand } from '../run-command.ts'
import { ProcessCluster } from './process-cluster.ts'

const TOPIC = 'accounts'
const KIB = 1024

let cluster: ProcessCluster
/** Has a small buffer, so that it writes transactions before their commit. */
let producer: Producer

before(async () => {
  cluster = await ProcessCluster.start()
  await cluster.createTopic(TOPIC, 1)
  producer = createProducer({ bootstrap: cluster.bootstrap }, { bufferMemoryBytes: 64 * KIB })
})

after(async () => {
  await producer.close()
  await cluster[Symbol.asyncDispose]()
})

async function command(...args: string[]): Promise<string> {
  return (await cluster.run(args)).stdout
}

/** Writes more than the producer buffers. */
async function writeMuch(tx: Transaction, value: string): Promise<void> {
  for (let i = 0; i < 60; i++) await tx.send({ topic: TOPIC, value: value.padEnd(KIB) })
}

async function valuesRead(): Promise<Set<string>> {
  await using consumer = createConsumer(cluster.client)
  const subscription = await consumer.assign({ topics: [TOPIC], from: 'earliest', until: 'end' })
  const values = new Set<string>()
  for await (const { value } of subscription) values.add(String(value).trim())
  return values
}

/** Waits until a metric's sum over all brokers satisfies `isExpected`. */
async function untilMetric(series: string, isExpected: (sum: number) => boolean): Promise<void> {
  const sums: number[] = []
  const readSum = async (): Promise<boolean> => {
    let sum = 0
    for (const { address } of cluster.brokers) {
      const lines = (await (await fetch(`http://${address}/metrics`)).text()).split('\n')
      sum += Number(lines.find((line) => line.startsWith(`${series} `))?.slice(series.length))
    }
    if (sums.at(-1) !== sum) sums.push(sum)
    return isExpected(sum)
  }
  await cluster.until(readSum, () => `${series} was ${sums.join(', then ')}`)
}

async function valuesInFiles(brokerId: number): Promise<Set<string>> {
  await using source = directorySource(cluster.dataDir(brokerId))
  const plan = await planReplay(source, { topics: [TOPIC] })
  const values = new Set<string>()
  for (const split of plan.splits) {
    for await (const batch of readSplit(source, split)) {
      for (const { value } of batch) values.add(String(value).trim())
    }
  }
  return values
}

it('an operator finds and aborts the transaction that blocks consumers, and a replay of the data directory omits it', async () => {
  await producer.send({ topic: TOPIC, value: 'before' })
  const written = Promise.withResolvers<void>()
  const ended = Promise.withResolvers<void>()
  const hanging = producer.transaction(
    async (tx) => {
      await writeMuch(tx, 'hanging')
      written.resolve()
      await ended.promise
    },
    { timeoutMs: 600_000 },
  )
  const refused = assert.rejects(hanging, { code: 'TRANSACTION_ABORTED' })
  await written.promise
  let listed: { producerId: number; producerEpoch: number; state: string; partitions: unknown }[] = []
  await cluster.until(async () => {
    listed = JSON.parse(await command('transaction', 'list', '--output', 'json'))
    return listed.length > 0
  }, 'the transaction is not listed')
  const [{ producerId, producerEpoch, state, partitions }] = listed as [(typeof listed)[0]]
  assert.deepEqual([listed.length, state, partitions], [1, 'open', [{ topic: TOPIC, partition: 0 }]])
  await cluster.client.admin.produceRecords({ topic: TOPIC, records: [{ value: Buffer.from('behind') }] })
  assert.deepEqual(await valuesRead(), new Set(['before']))
  await untilMetric('stratalog_transactions_active{state="open"}', (count) => count === 1)
  await untilMetric('stratalog_transaction_oldest_open_seconds', (seconds) => seconds >= 1)
  await command('transaction', 'abort', `${producerId}:${producerEpoch}`, '--yes')
  await cluster.until(async () => (await valuesRead()).has('behind'), 'readers still wait')
  assert.deepEqual(await valuesRead(), new Set(['before', 'behind']))
  ended.resolve()
  await refused
  assert.deepEqual(JSON.parse(await command('transaction', 'list', '--output', 'json')), [])

  await producer.transaction((tx) => writeMuch(tx, 'committed'))
  const expected = new Set(['before', 'behind', 'committed'])
  await cluster.until(async () => (await valuesRead()).has('committed'), 'the committed records are not read')
  for (const brokerId of [1, 2, 3]) {
    let found = new Set<string>()
    // Brokers checkpoint the committed offsets of their replicas once per second.
    await cluster.until(
      async () => {
        found = await valuesInFiles(brokerId)
        return found.has('committed')
      },
      () => `broker ${brokerId} has only ${[...found]}`,
    )
    assert.deepEqual(found, expected)
  }
})

it('aborting an unknown transaction fails with UNKNOWN_PRODUCER_ID', async () => {
  const { status, stderr } = await runCommand(['transaction', 'abort', '999999:3', '--yes'], {
    bootstrap: cluster.bootstrap,
  })
  assert.match(stderr, /^error: UNKNOWN_PRODUCER_ID: /)
  assert.notEqual(status, 0)
})

it('metrics count each ended transaction once', async () => {
  const failing = producer.transaction(async (tx) => {
    await writeMuch(tx, 'aborted')
    await untilMetric('stratalog_transactions_active{state="open"}', (count) => count === 1)
    throw new Error('the application gives up')
  })
  await assert.rejects(failing, /gives up/)
  for (const outcome of ['aborted', 'committed', 'abandoned']) {
    await untilMetric(`stratalog_transactions_total{outcome="${outcome}"}`, (count) => count === 1)
  }
  await untilMetric('stratalog_transactions_active{state="open"}', (count) => count === 0)
  await untilMetric('stratalog_transaction_oldest_open_seconds', (seconds) => seconds === 0)
})
