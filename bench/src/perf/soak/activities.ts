/** The clients of the soak workload. Each activity repeats one step, on clients that either stay open or are replaced. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { avro, type Client } from '@stratalog/client'
import { createConsumer, createQueue } from '@stratalog/consumer'
import { createKeyStore, createProducer } from '@stratalog/producer'
import { Kafka, logLevel, Partitioners } from 'kafkajs'
import type { SystemTopic } from '../systems/system.ts'
import { pageView } from '../tables/page-views.ts'

export interface Activity {
  readonly pauseMs: number
  readonly step: (index: number) => Promise<unknown>
}

export interface SoakContext {
  readonly client: Client
  /** The first address is that of a broker that keeps running. */
  readonly bootstrap: string
  /** Tells that a background reader is making progress. */
  readonly onProgress: (name: string) => void
}

const KEY_COUNT = 500
const BURST_PRODUCER_COUNT = 40
const BURST_VALUE = randomBytes(250_000)
const BURST_RECORD_COUNT = 16
const SCHEMA = { type: 'record', name: 'Reading', fields: [{ name: 'index', type: 'long' }] }

export const READERS: readonly string[] = ['group', 'worker', 'routed worker']

/** @param expiryMs the age at which records are deleted. */
export function soakTopics(expiryMs: number): SystemTopic[] {
  const segments = { 'segment.ms': String(Math.ceil(expiryMs / 4)), 'segment.bytes': String(8 * 1024 * 1024) }
  const expiring = { ...segments, 'retention.ms': String(expiryMs) }
  const tiered = { 'remote.storage.enable': 'true', 'local.retention.ms': String(Math.ceil(expiryMs / 2)) }
  const compacted = { 'cleanup.policy': 'compact', 'delete.retention.ms': String(expiryMs), 'key.index': 'true' }
  return [
    { name: 'events', partitionCount: 6, configs: { ...expiring, ...tiered } },
    { name: 'state', partitionCount: 2, configs: { ...segments, ...compacted } },
    ...['results', 'readings', 'bursts'].map((name) => ({ name, partitionCount: 3, configs: expiring })),
  ]
}

export function soakActivities(context: SoakContext, burstPauseMs: number): Record<string, Activity> {
  return { ...recordActivities(context), ...queueActivities(context), ...churnActivities(context, burstPauseMs) }
}

function recordActivities({ client, bootstrap, onProgress }: SoakContext): Record<string, Activity> {
  const producer = createProducer(client)
  const typedProducer = createProducer(client, { valueSerde: avro({ schema: SCHEMA }) })
  const store = createKeyStore(client)
  void createConsumer(client).run({
    group: 'steady',
    topics: ['events'],
    from: 'earliest',
    transactions: producer,
    handler: async ({ key, offset }, { tx }) => {
      if (offset % 20 === 0) await tx.send({ topic: 'results', key, value: 'result' })
      onProgress('group')
    },
  })
  const hundred = (index: number): number[] => Array.from({ length: 100 }, (_, at) => 100 * index + at)
  const event = (id: number) => ({ topic: 'events', key: `user-${id}`, value: 'x'.repeat(200) })
  const updateKey = async (index: number): Promise<void> => {
    const key = `key-${index % KEY_COUNT}`
    const ifVersion = (await store.get('state', key))?.version ?? 'absent'
    await store.append('state', key, [{ value: String(index) }], { ifVersion })
  }
  const postRecord = async (): Promise<void> => {
    const url = `http://${bootstrap.split(',')[0]}/v1/topics/events/records`
    const response = await fetch(url, { method: 'POST', body: '{"records": [{"value": 1}]}' })
    assert.ok(response.ok || response.status === 429 || response.status >= 500, await response.text())
  }
  return {
    records: { pauseMs: 100, step: (index) => producer.sendBatch(hundred(index).map(event)) },
    table: { pauseMs: 500, step: (index) => producer.sendBatch(hundred(index).map((id) => pageView(id, Date.now()))) },
    schemas: { pauseMs: 200, step: (index) => typedProducer.send({ topic: 'readings', value: { index } }) },
    keys: { pauseMs: 50, step: updateKey },
    http: { pauseMs: 200, step: postRecord },
  }
}

function queueActivities({ client, onProgress }: SoakContext): Record<string, Activity> {
  const jobs = createQueue<number>(client, 'jobs')
  const routed = createQueue<number>(client, 'routed', { group: 'all', order: 'key', bindings: [{ key: 'job.*' }] })
  void jobs.run({
    concurrency: 8,
    handler: ({ value, attempt }) => {
      if (value % 10 === 0 && attempt === 1) throw new Error('the first attempt fails')
      onProgress('worker')
    },
  })
  void routed.run({ concurrency: 8, handler: () => onProgress('routed worker') })
  return {
    jobs: { pauseMs: 50, step: (index) => jobs.put(index, { backoff: { delayMs: 5000 } }) },
    'delayed jobs': { pauseMs: 200, step: (index) => jobs.put(index, { id: `job-${index}`, delayMs: 3000 }) },
    'routed jobs': { pauseMs: 100, step: (index) => routed.put(index, { key: `job.${index}` }) },
  }
}

function churnActivities({ client, bootstrap }: SoakContext, burstPauseMs: number): Record<string, Activity> {
  const kafka = new Kafka({ brokers: bootstrap.split(','), logLevel: logLevel.NOTHING, retry: { retries: 10 } })
  const shortLivedProducer = async (): Promise<void> => {
    await using producer = createProducer({ bootstrap })
    await producer.sendBatch([0, 1, 2].map((partition) => ({ topic: 'results', partition, value: 'once' })))
  }
  const shortLivedGroup = async (index: number): Promise<void> => {
    await using consumer = createConsumer({ bootstrap })
    const stop = new AbortController()
    const options = { group: `group-${index}`, topics: ['results'], from: 'latest' as const, signal: stop.signal }
    await assert.rejects(consumer.run({ ...options, handler: () => stop.abort() }), { code: 'CANCELLED' })
  }
  const kafkaTransaction = async (index: number): Promise<void> => {
    const producer = kafka.producer({
      transactionalId: `id-${index}`,
      createPartitioner: Partitioners.DefaultPartitioner,
    })
    try {
      await producer.connect()
      const transaction = await producer.transaction()
      await transaction.send({ topic: 'results', messages: [{ value: 'from Kafka' }] })
      await (index % 4 === 0 ? transaction.abort() : transaction.commit())
    } finally {
      await producer.disconnect()
    }
  }
  const lastingProducer = createProducer(client)
  const shortLivedTopic = async (index: number): Promise<void> => {
    const name = `topic-${index}`
    await client.admin.createTopic({ name, partitionCount: 2 })
    await lastingProducer.send({ topic: name, value: 'once' })
    await client.admin.deleteTopic(name)
  }
  const flushBacklog = async (): Promise<void> => {
    await using producer = createProducer({ bootstrap }, { compression: 'none' })
    await producer.sendBatch(
      Array.from({ length: BURST_RECORD_COUNT }, () => ({ topic: 'bursts', value: BURST_VALUE })),
    )
  }
  const burst = () => Promise.all(Array.from({ length: BURST_PRODUCER_COUNT }, flushBacklog))
  return {
    'short-lived producers': { pauseMs: 300, step: shortLivedProducer },
    'short-lived groups': { pauseMs: 1000, step: shortLivedGroup },
    'Kafka transactions': { pauseMs: 500, step: kafkaTransaction },
    'short-lived topics': { pauseMs: 5000, step: shortLivedTopic },
    bursts: { pauseMs: burstPauseMs, step: burst },
  }
}
