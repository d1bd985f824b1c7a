/** The scenario `stream-processing`, for Stratalog only: a windowed count beside Kafka Streams, and a restore. */
import { deepStrictEqual } from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Client, createClient, jsonSerde } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'
import { z } from 'zod'
import { programCommand } from '../competitors/kafka/client-programs.ts'
import { killedWithParent } from '../competitors/killed-with-parent.ts'
import { stratalogCluster } from '../systems/stratalog-system.ts'
import { defineScenario, positiveInteger } from './scenario.ts'
import { type ContenderSample, runEachContender } from './turns.ts'

const parametersSchema = z.strictObject({
  recordCount: positiveInteger,
  keyCounts: z.array(positiveInteger),
  restoredKeyCount: positiveInteger,
})

const PARTITION_COUNT = 6
const WINDOW = { sizeMs: 60_000, graceMs: 5000 }
/** The records span this time, and each is up to DISORDER_MS early, so that some are late. */
const SPAN_MS = 600_000
const DISORDER_MS = 8000
const VALUE = JSON.stringify({ order: 4711, article: 'a book about logs', cents: 1999, currency: 'EUR' })
const SEND_COUNT = 10_000
const POLL_MS = 20

export const streamProcessingScenario = defineScenario(parametersSchema, (parameters, context) =>
  runEachContender(context, async ({ system, directory }) => {
    const { bootstrap } = stratalogCluster(system)
    const scaled = (count: number): number => Math.ceil(count * context.scale)
    await using client = createClient({ bootstrap })
    const samples: ContenderSample[] = []
    for (const keyCount of parameters.keyCounts) {
      const input = `sales-${keyCount}`
      await fill(client, input, scaled(parameters.recordCount), () => Math.floor(Math.random() * keyCount))
      await countWindows(client, input, `${input}-warm-up`)
      const ours = await countWindows(client, input, `${input}-handler`)
      for (const [store, peer] of await countWithStreams(client, String(bootstrap), input, directory)) {
        deepStrictEqual(ours.windows, peer.windows, `the closed windows differ from those of Kafka Streams (${store})`)
        const figures = { featureTimeRatio: ours.ms / peer.ms, featureMilliseconds: ours.ms }
        samples.push({
          cell: `windowed count, ${keyCount.toLocaleString('en')} keys / Kafka Streams, ${store}`,
          figures,
        })
      }
    }
    const restoredCount = scaled(parameters.restoredKeyCount)
    const figures = { featureMilliseconds: await timeRestore(client, restoredCount) }
    return [...samples, { cell: `restore of ${parameters.restoredKeyCount.toLocaleString('en')} keys`, figures }]
  }),
)

interface Counted {
  readonly ms: number
  readonly windows: ReadonlyMap<string, string>
}

async function fill(client: Client, topic: string, count: number, keyAt: (index: number) => number): Promise<void> {
  await client.admin.createTopic({ name: topic, partitionCount: PARTITION_COUNT })
  await using producer = createProducer(client)
  const startMs = Date.now() - 2 * SPAN_MS
  for (let first = 0; first < count; first += SEND_COUNT) {
    const records = Array.from({ length: Math.min(SEND_COUNT, count - first) }, (_, index) => {
      const timestamp = Math.floor(startMs + (SPAN_MS * (first + index)) / count - Math.random() * DISORDER_MS)
      return { topic, key: `shop-${keyAt(first + index)}`, value: VALUE, timestamp }
    })
    await producer.sendBatch(records)
  }
}

/** Returns the time from the group's first commit to its last, scaled to all records. That omits joining the group. */
async function timeCommits(client: Client, topic: string, group: string): Promise<number> {
  const queries = Array.from({ length: PARTITION_COUNT }, (_, partition) => ({
    topic,
    partition,
    position: 'latest' as const,
  }))
  const total = (await client.admin.listOffsets(queries)).reduce((sum, { visibleEnd }) => sum + visibleEnd, 0)
  for (let first: { count: number; atMs: number } | null = null; ; await sleep(POLL_MS)) {
    const count = (await client.admin.fetchOffsets(group)).reduce((sum, { offset }) => sum + (offset ?? 0), 0)
    if (count > 0) first ??= { count, atMs: performance.now() }
    if (count >= total) return ((performance.now() - first!.atMs) * total) / Math.max(1, total - first!.count)
  }
}

async function readWindows(client: Client, topic: string): Promise<Map<string, string>> {
  await using consumer = createConsumer(client)
  const windows = new Map<string, string>()
  for await (const { key, value } of await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' }))
    windows.set(String(key), `${windows.get(String(key)) ?? ''}${value};`)
  return windows
}

async function countWindows(client: Client, input: string, group: string): Promise<Counted> {
  await client.admin.createTopic({ name: group, partitionCount: PARTITION_COUNT })
  await using producer = createProducer(client)
  await using consumer = createConsumer(client)
  const running = consumer.run({
    group,
    topics: [input],
    transactions: producer,
    state: { serde: jsonSerde<number>() },
    handler: ({ key }, { state }) => state.set(key, (state.get(key) ?? 0) + 1),
    window: {
      ...WINDOW,
      idleMs: 3_600_000,
      onClose: ({ key, value, start }, { tx }) =>
        tx.send({ topic: group, key: `${start}/${key}`, value: String(value) }),
      onLate: () => {},
    },
  })
  const ms = await Promise.race([timeCommits(client, input, group), running.then(() => Number.NaN)])
  await Promise.all([consumer.close(), running])
  return { ms, windows: await readWindows(client, group) }
}

/** One JVM counts twice with each kind of store; the first time warms it up. */
async function countWithStreams(
  client: Client,
  bootstrap: string,
  input: string,
  directory: string,
): Promise<Map<string, Counted>> {
  const [command, ...args] = (await programCommand('java', 'counts')).command
  args.push(bootstrap, input, String(WINDOW.sizeMs), String(WINDOW.graceMs), directory)
  const child = spawn(...killedWithParent(command!, args), { stdio: ['pipe', 'ignore', 'inherit'] })
  const exited = once(child, 'exit')
  const timesMs = new Map<string, number>()
  for (const store of ['RocksDB', 'memory']) {
    for (const group of [`${input}-${store}-warm-up`, `${input}-${store}`]) {
      await client.admin.createTopic({ name: group, partitionCount: PARTITION_COUNT })
      child.stdin.write(`${group} ${store}\n`)
      timesMs.set(store, await Promise.race([timeCommits(client, input, group), exited.then(() => Number.NaN)]))
    }
  }
  child.stdin.end()
  await exited
  return new Map(
    await Array.fromAsync(
      timesMs,
      async ([store, ms]) => [store, { ms, windows: await readWindows(client, `${input}-${store}`) }] as const,
    ),
  )
}

/** Returns the time from the start of a member until it has handled a record of each partition. */
async function timeRestore(client: Client, keyCount: number): Promise<number> {
  const topic = 'restored'
  await fill(client, topic, keyCount, (index) => index)
  await using producer = createProducer(client)
  const runUntil = async (isDone: (partition: number) => boolean): Promise<void> => {
    await using consumer = createConsumer(client)
    await consumer.run({
      group: topic,
      topics: [topic],
      transactions: producer,
      state: {},
      handler: ({ key, partition }, { state }) => {
        state.set(key, 1)
        if (isDone(partition)) void consumer.close()
      },
    })
  }
  let handledCount = 0
  await runUntil(() => ++handledCount === keyCount)
  await producer.sendBatch(
    Array.from({ length: PARTITION_COUNT }, (_, partition) => ({ topic, partition, key: 'probe', value: VALUE })),
  )
  const [startMs, partitions] = [performance.now(), new Set<number>()]
  await runUntil((partition) => partitions.add(partition).size === PARTITION_COUNT)
  return performance.now() - startMs
}
