/**
 * Three real broker processes for a test, with a client, a steady producer, and a final check for lost records.
 *
 * Every acknowledged record is remembered with its offset. `assertNoRecordLost` reads each partition to its end, and
 * checks that each of these records is there, once and unchanged.
 */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { type Client, createClient } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { createProducer, type Producer } from '@stratalog/producer'
import { TemporaryDirectory } from '@stratalog/test-support'
import { DevCluster } from '../../cli/cluster/dev-cluster.ts'

const DEADLINE_MS = 120_000
/** Poll interval for conditions. It is not shorter because each cluster query puts load on all brokers. */
const POLL_MS = 100
/** The delay between two records of each sender. */
const SEND_INTERVAL_MS = 20
/** Records are sent round-robin to this many partitions. A topic must have at least as many. */
const PARTITION_COUNT = 3

interface Acknowledged {
  readonly partition: number
  readonly offset: number
}

/** Dispose of it to stop the brokers and remove their data. */
export class ProcessCluster implements AsyncDisposable {
  readonly brokers: DevCluster
  readonly client: Client
  readonly #directory: TemporaryDirectory
  readonly #acknowledged = new Map<string, Acknowledged>()
  #sentCount = 0

  private constructor(brokers: DevCluster, directory: TemporaryDirectory) {
    this.brokers = brokers
    this.#directory = directory
    this.client = createClient({ bootstrap: brokers.bootstrap })
  }

  static async start(brokerCount = 3, settings: Readonly<Record<string, string>> = {}): Promise<ProcessCluster> {
    const directory = new TemporaryDirectory()
    const brokers = await DevCluster.start({
      brokerCount,
      dataDir: directory.path,
      basePort: 0,
      settings: { 'log.level': 'info', 'shutdown.grace.ms': '2000', ...settings },
    })
    return new ProcessCluster(brokers, directory)
  }

  /** Data directory of a broker. */
  dataDir(brokerId: number): string {
    return join(this.#directory.path, `broker-${brokerId}`)
  }

  /** Directory for brokers that a test adds itself. */
  get path(): string {
    return this.#directory.path
  }

  /** Creates a topic with replication factor 3. */
  async createTopic(name: string, partitionCount = PARTITION_COUNT): Promise<void> {
    await this.client.admin.createTopic({ name, partitionCount, replicationFactor: 3 })
  }

  /** Sends records and waits for their acknowledgements. */
  async send(topic: string, count: number): Promise<void> {
    await using producer = createProducer(this.client)
    await Promise.all(Array.from({ length: count }, () => this.#sendOne(producer, topic)))
  }

  /** Sends records continuously from three concurrent senders while `during` runs. Rejects if a write fails. */
  async whileSending(topic: string, during: () => Promise<void>): Promise<void> {
    await using producer = createProducer(this.client)
    let done = false
    const sendLoop = async (): Promise<void> => {
      while (!done) {
        await this.#sendOne(producer, topic)
        await delay(SEND_INTERVAL_MS)
      }
    }
    const senders = Promise.all([sendLoop(), sendLoop(), sendLoop()])
    try {
      await Promise.race([during(), senders])
    } finally {
      done = true
    }
    await senders
  }

  /** Reads the whole topic and asserts that every acknowledged record appears once, at its acknowledged offset. */
  async assertNoRecordLost(topic: string): Promise<void> {
    const found = new Map<string, string>()
    await using consumer = createConsumer(this.client)
    const subscription = await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' })
    for await (const { partition, offset, value } of subscription) {
      const text = String(value)
      assert.equal(found.has(text), false, `${text} is duplicated: at ${found.get(text)} and ${partition}@${offset}`)
      found.set(text, `${partition}@${offset}`)
    }
    for (const [value, { partition, offset }] of this.#acknowledged) {
      assert.equal(found.get(value), `${partition}@${offset}`, `${value} is not at its acknowledged offset`)
    }
    assert.ok(this.#acknowledged.size > 0)
  }

  /** Resolves when every partition has a leader, all replicas are live and caught up, and no move is in progress. */
  async waitUntilHealthy(client: Client = this.client): Promise<void> {
    let lastProblems = ''
    await this.until(
      async () => {
        const { problems, partitions } = await client.admin.describeCluster({ timeoutMs: 5000 })
        lastProblems = problems.join('; ')
        return problems.length === 0 && partitions.moving === 0
      },
      () => `the cluster is not healthy: ${lastProblems}`,
    )
  }

  /**
   * Resolves when the cluster is healthy and every partition, internal ones included, is led by its preferred replica.
   * A restarted broker takes its leaderships back up to 5 s after the cluster is healthy, so a test that relies on the
   * identity of a leader or coordinator must wait for this. Do not call it while a broker is drained.
   */
  async waitForPreferredLeaders(): Promise<void> {
    await this.waitUntilHealthy()
    let pending: string[] = []
    await this.until(
      async () => {
        const partitions = await this.client.admin.describePartitions({ includeInternal: true })
        pending = partitions
          .filter(({ leaderId, replicas }) => leaderId !== replicas[0]?.brokerId)
          .map(({ topic, partition }) => `${topic}-${partition}`)
        return pending.length === 0
      },
      () => `these partitions are not led by their preferred replica: ${pending.join(', ')}`,
    )
  }

  /**
   * Resolves when every replica has acknowledged all records. A write needs only a majority, and a replica that loses
   * records which it has not acknowledged catches up without a repair or a rebuild.
   */
  waitUntilReplicated(): Promise<void> {
    return this.until(
      async () => {
        const partitions = await this.client.admin.describePartitions()
        return partitions.every(({ replicas }) => replicas.every(({ lagOffsets }) => lagOffsets === 0))
      },
      () => 'a replica lags behind its leader',
    )
  }

  /** Resolves when `condition` holds; a condition that throws is retried. */
  async until(condition: () => Promise<boolean>, failureMessage: () => string): Promise<void> {
    const deadlineMs = performance.now() + DEADLINE_MS
    let cause: unknown
    while (performance.now() < deadlineMs) {
      try {
        if (await condition()) return
      } catch (error) {
        cause = error
      }
      await delay(POLL_MS)
    }
    throw new Error(failureMessage(), { cause })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.client.close()
    await this.brokers.stop()
    this.#directory[Symbol.dispose]()
  }

  async #sendOne(producer: Producer, topic: string): Promise<void> {
    const number = ++this.#sentCount
    const value = `record ${number}`
    const { partition, offset } = await producer.send({ topic, partition: number % PARTITION_COUNT, value })
    this.#acknowledged.set(value, { partition, offset })
  }
}
