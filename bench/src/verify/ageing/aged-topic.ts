/** A topic on a cluster in this process, and the operations that age it. One producer lives through all of them. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { startTestCluster, type TestCluster } from '@stratalog/broker/testing'
import { type Client, createClient, type PartitionDescription } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { createProducer, type Producer } from '@stratalog/producer'
import { partitionForKey } from '@stratalog/proto'
import { Kafka, logLevel, Partitioners } from 'kafkajs'
import { withRetries } from '../../with-retries.ts'
import { ABORTED, type PartitionContents, PartitionLedger } from './ledger.ts'

export const TOPIC = 'aged'
export const BROKER_IDS: readonly number[] = [1, 2, 3, 4]
const MINUTE_MS = 60_000
const RETENTION_MS = 60 * MINUTE_MS
/** The writes that a producer may need to notice added partitions. */
const DISCOVERY_WRITES_MAX = 200

export const TOPIC_KINDS = {
  plain: {},
  tiered: { 'remote.storage.enable': 'true', 'local.retention.ms': String(MINUTE_MS) },
  compacted: { 'cleanup.policy': 'compact,delete', 'min.cleanable.dirty.ratio': '0' },
} as const

export type TopicKind = keyof typeof TOPIC_KINDS

export class AgedTopic implements AsyncDisposable {
  readonly cluster: TestCluster
  /** By partition. */
  readonly ledgers: PartitionLedger[] = []
  readonly #kind: TopicKind
  readonly #client: Client
  /** Has its own client, so that no other call refreshes its metadata. */
  readonly #producer: Producer
  #recordCount = 0

  private constructor(cluster: TestCluster, kind: TopicKind) {
    this.cluster = cluster
    this.#kind = kind
    this.#client = createClient({ bootstrap: cluster.bootstrap })
    this.#producer = createProducer({ bootstrap: cluster.bootstrap })
    this.ledgers.push(new PartitionLedger(kind === 'compacted'))
  }

  /** @param directory for the bucket. */
  static async start(kind: TopicKind, directory: string): Promise<AgedTopic> {
    const settings = {
      'remote.storage.url': pathToFileURL(join(directory, 'bucket')).href,
      'retention.check.ms': 100,
      'log.cleaner.backoff.ms': 100,
      'group.initial.rebalance.delay.ms': 0,
      'offsets.topic.partitions': 2,
      'shutdown.grace.ms': 200,
    }
    const configs = {
      'message.timestamp.type': 'LogAppendTime',
      'retention.ms': String(RETENTION_MS),
      'segment.ms': String(10 * MINUTE_MS),
      ...TOPIC_KINDS[kind],
    }
    const topics = [{ name: TOPIC, partitionCount: 1, configs }]
    return new AgedTopic(await startTestCluster({ brokerCount: BROKER_IDS.length, settings, topics }), kind)
  }

  /** Returns the partition that the producer has chosen. */
  async write(key: string, partition?: number): Promise<number> {
    const record = { topic: TOPIC, key, value: `record-${this.#recordCount++}` }
    return (await this.#producer.send(partition === undefined ? record : { ...record, partition })).partition
  }

  /** Commits a transaction with a record for each partition. */
  async commit(key: string): Promise<void> {
    await this.#producer.transaction(async (transaction) => {
      for (const partition of this.ledgers.keys()) {
        await transaction.send({ topic: TOPIC, partition, key, value: `record-${this.#recordCount++}` })
      }
    })
  }

  /** Uses a Kafka client, because ours sends nothing for a small transaction that aborts. */
  abort(key: string, partition: number): Promise<void> {
    const kafka = new Kafka({ brokers: this.cluster.bootstrap.split(','), logLevel: logLevel.NOTHING })
    return withRetries(async () => {
      const producer = kafka.producer({ transactionalId: ABORTED, createPartitioner: Partitioners.DefaultPartitioner })
      try {
        await producer.connect()
        const transaction = await producer.transaction()
        await transaction.send({
          topic: TOPIC,
          messages: [{ partition, key, value: `${ABORTED}-${this.#recordCount++}` }],
        })
        await transaction.abort()
      } finally {
        await producer.disconnect()
      }
    })
  }

  /** Lets segments roll. Retention, compaction and uploads follow in the background. */
  passTime(): void {
    this.cluster.passTime(25 * MINUTE_MS)
  }

  /** Waits until retention has deleted every record. */
  async expire(): Promise<void> {
    this.cluster.passTime(2 * RETENTION_MS)
    await this.#until(
      'retention deletes all records',
      ({ logStartOffset }, { committedEnd }) => (logStartOffset ?? 0) >= committedEnd,
    )
  }

  /** Waits until the records of a tiered topic are only in the bucket. */
  async offload(): Promise<void> {
    this.passTime()
    if (this.#kind !== 'tiered') return
    await this.#until('all records leave the disks', ({ tiers, logStartOffset }, { endOffset }) => {
      return Math.max(logStartOffset ?? 0, tiers?.localStartOffset ?? 0) >= endOffset
    })
  }

  async deleteRecords(partition: number, beforeOffset: number): Promise<void> {
    await withRetries(() => this.#client.admin.deleteRecords({ topic: TOPIC, partition, beforeOffset }))
  }

  async elect(partition: number): Promise<void> {
    await withRetries(() => this.#client.admin.transferLeader(TOPIC, partition, null))
  }

  async move(partition: number, replicas: readonly number[]): Promise<void> {
    await withRetries(() => this.#client.admin.movePartition({ topic: TOPIC, partition, replicas }))
    await this.#until('the move ends', ({ targetReplicas }) => targetReplicas.length === 0)
    await withRetries(() => this.#client.admin.transferLeader(TOPIC, partition, replicas[0]!))
  }

  /** Adds a partition, and checks that the running producer comes to place keys as a new one would. */
  async addPartition(): Promise<void> {
    const added = this.ledgers.push(new PartitionLedger(this.#kind === 'compacted')) - 1
    // Only Kafka's request accepts a compacted topic.
    const admin = new Kafka({ brokers: this.cluster.bootstrap.split(','), logLevel: logLevel.NOTHING }).admin()
    await admin
      .createPartitions({ topicPartitions: [{ topic: TOPIC, count: added + 1 }] })
      .finally(() => admin.disconnect())
    await this.#client.metadata.refresh([TOPIC])
    let key = 'key'
    while (partitionForKey(key, added + 1) !== added) key += '+'
    for (let count = 1; (await this.write(key)) !== added; count++) {
      assert.ok(count < DISCOVERY_WRITES_MAX, `the running producer does not use partition ${added}`)
    }
  }

  /** Adds new records to the ledgers, which must happen before they are deleted, and returns what is retained. */
  async observe(): Promise<PartitionContents[]> {
    const offsets = await withRetries(() => this.#readAll())
    const queries = this.ledgers.map((_, partition) => ({ topic: TOPIC, partition, position: 'earliest' as const }))
    const results = await this.#client.admin.listOffsets(queries)
    return results.map(({ error, logStartOffset }, partition) => {
      assert.ifError(error)
      const retained = [...offsets[partition]!].filter((offset) => offset >= logStartOffset)
      return { earliestOffset: logStartOffset, offsets: new Set(retained) }
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#producer.close({ timeoutMs: 0 })
    await this.#client.close()
    await this.cluster.close()
  }

  async #readAll(): Promise<Set<number>[]> {
    const offsets = this.ledgers.map(() => new Set<number>())
    await using consumer = createConsumer(this.#client, { isolation: 'uncommitted' })
    const partitions = this.ledgers.map((_, partition) => ({ topic: TOPIC, partition }))
    for await (const record of await consumer.assign({ partitions, from: 'earliest', until: 'end' })) {
      const { partition, offset } = record
      const ledger = this.ledgers[partition]!
      offsets[partition]!.add(offset)
      if (offset < ledger.endOffset) continue
      ledger.records.push({ partition, offset, key: String(record.key), value: String(record.value) })
    }
    return offsets
  }

  #until(what: string, holds: (status: PartitionDescription, ledger: PartitionLedger) => boolean): Promise<void> {
    return withRetries(async () => {
      for (const status of await this.#client.admin.describePartitions({ topics: [TOPIC] })) {
        assert.ok(holds(status, this.ledgers[status.partition]!), `timed out until ${what}: ${JSON.stringify(status)}`)
      }
    })
  }
}
