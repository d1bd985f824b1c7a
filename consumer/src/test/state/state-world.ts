/** The fixture of tests of runs with state: a cluster, and members that each have their own client. */
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { startTestCluster, type TestCluster } from '@stratalog/broker/testing'
import { type Client, createClient, SILENT_LOGGER, StratalogError } from '@stratalog/client'
import { createProducer, jsonSerde, type Producer, STRING_SERDE } from '@stratalog/producer'
import { until } from '@stratalog/test-support'
import { type Consumer, createConsumer } from '../../index.ts'
import { untilCommitsAreVisible } from '../group/group-world.ts'

const SERDES = { keySerde: STRING_SERDE, valueSerde: jsonSerde<number>() }
/** A multiple of every window size in the tests. */
export const START_MS: number = Date.UTC(2020, 0, 1)

export class StateMember {
  readonly client: Client
  readonly consumer: Consumer<string, number>
  readonly transactions: Producer<string, number>

  constructor(bootstrap: string) {
    this.client = createClient({ bootstrap, logger: SILENT_LOGGER })
    this.consumer = createConsumer(this.client, SERDES)
    this.transactions = createProducer(this.client, SERDES)
  }

  async close(): Promise<void> {
    await this.consumer.close()
    await this.client.close()
  }

  /** Disconnects without a commit, like a process that is killed. */
  kill(): Promise<void> {
    return this.client.close({ timeoutMs: 0 })
  }
}

export class StateWorld implements AsyncDisposable {
  readonly cluster: TestCluster
  readonly client: Client
  readonly producer: Producer<string, number>
  readonly #members: StateMember[] = []

  private constructor(cluster: TestCluster) {
    this.cluster = cluster
    const member = this.member()
    this.client = member.client
    this.producer = member.transactions
  }

  /** @param topics the partition count of each. */
  static async start(topics: Readonly<Record<string, number>>, brokerCount = 1): Promise<StateWorld> {
    const settings = {
      'group.heartbeat.interval.ms': 100,
      'group.min.session.timeout.ms': 500,
      'offsets.topic.partitions': 2,
    }
    const world = new StateWorld(await startTestCluster({ brokerCount, settings }))
    for (const [name, partitionCount] of Object.entries(topics))
      await world.client.admin.createTopic({ name, partitionCount, configs: { 'retention.ms': '-1' } })
    return world
  }

  member(): StateMember {
    const member = new StateMember(this.cluster.bootstrap)
    this.#members.push(member)
    return member
  }

  /** Writes records of the form [key, value], or [key, value, event time in ms after START_MS]. */
  async write(
    topic: string,
    records: readonly (readonly [string, number, number?])[],
    partition?: number,
  ): Promise<void> {
    await this.producer.sendBatch(
      records.map(([key, value, atMs = 0]) => ({ topic, partition, key, value, timestamp: START_MS + atMs })),
    )
  }

  /** The committed records of a topic; partition by partition, in order. */
  async read(topic: string): Promise<[string, number | null][]> {
    await untilCommitsAreVisible(this.client)
    await using consumer = createConsumer(this.client, SERDES)
    const records = await Array.fromAsync(await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' }))
    return records.sort((a, b) => a.partition - b.partition).map(({ key, value }) => [key!, value])
  }

  /** The current values of a state topic. */
  async state(topic = 'g.state'): Promise<Record<string, number>> {
    return Object.fromEntries(
      [...new Map(await this.read(topic))].flatMap(([key, value]) => (value === null ? [] : [[key, value]])),
    )
  }

  /** Writes a record in a transaction that stays open. */
  async openTransaction(topic: string, partition = 0): Promise<{ abort: () => Promise<void> }> {
    const { promise, reject } = Promise.withResolvers<never>()
    const staged = Promise.withResolvers<void>()
    const offsets = {
      groupId: 'none',
      committed: () => {},
      stage: () => Promise.try(staged.resolve).then(() => promise),
    }
    const ended = this.producer.transaction(async (tx) => {
      await tx.send({ topic, partition, key: 'never', value: 0 })
      await tx.commitOffsets({ transactionOffsets: () => offsets })
    })
    await Promise.race([staged.promise, ended])
    const failed = assert.rejects(ended)
    const abort = async (): Promise<void> => {
      reject(new StratalogError('INVALID_REQUEST'))
      await failed
    }
    return { abort }
  }

  /** Gives the members time for what must not happen. */
  outlastIdleChecks(): Promise<void> {
    return sleep(800)
  }

  async untilCommitted(group = 'g', timeoutMs?: number): Promise<void> {
    const hasNoLag = async (): Promise<boolean> => {
      const { partitions = [] } = (await this.client.admin.describeGroup(group).catch(() => null)) ?? {}
      return (
        partitions.length > 0 &&
        partitions.every(({ committedOffset, visibleEnd }) => (committedOffset ?? 0) >= (visibleEnd ?? Infinity))
      )
    }
    await until(hasNoLag, `the commits of ${group}`, timeoutMs)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#members.map((member) => member.kill()))
    await this.cluster.close()
  }
}
