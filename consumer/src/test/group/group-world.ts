/** The fixture of end-to-end group tests: a real broker with topics, and consumers that connect to it. */
import assert from 'node:assert/strict'
import { startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { type Client, createClient } from '@stratalog/client'
import { until } from '@stratalog/test-support'
import {
  type Consumer,
  type ConsumerRecord,
  createConsumer,
  type GroupSubscription,
  type Isolation,
  type SubscribeOptions,
} from '../../index.ts'

/** Numbers from `from` up to `to` (exclusive). */
export function range(from: number, to: number): number[] {
  return Array.from({ length: to - from }, (_, index) => from + index)
}

/** A commit returns before its markers are written. A reader that stops at the end must wait for them. */
export async function untilCommitsAreVisible(client: Client): Promise<void> {
  const isApplied = async (): Promise<boolean> =>
    (await client.admin.transactions.list()).transactions.every(({ state }) => state !== 'committing')
  await until(isApplied, 'the markers of the committed transactions')
}

/** All values of a topic up to its end, as numbers in ascending order. */
export async function numbersIn(client: Client, topic: string, isolation: Isolation = 'committed'): Promise<number[]> {
  await untilCommitsAreVisible(client)
  await using consumer = createConsumer(client, { isolation })
  const subscription = await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' })
  const values: number[] = []
  for await (const { value } of subscription) values.push(Number.parseInt(String(value), 10))
  return values.sort((a, b) => a - b)
}

/** A group member with its own client and consumer. */
export class TestMember {
  readonly client: Client
  readonly consumer: Consumer
  subscription!: GroupSubscription
  /** Events and records that the test collects for its assertions. */
  readonly log: string[] = []
  readonly seen: ConsumerRecord[] = []

  constructor(bootstrap: string) {
    this.client = createClient({ bootstrap })
    this.consumer = createConsumer(this.client)
  }

  /** The assigned partitions as `topic-partition`, sorted. */
  get owned(): string[] {
    return this.subscription.assignment.map(({ topic, partition }) => `${topic}-${partition}`).sort()
  }

  /** Disconnects without notifying the coordinator, like a process that is killed. */
  async kill(): Promise<void> {
    await this.client.close()
  }
}

export class GroupWorld implements AsyncDisposable {
  readonly broker: TestBroker
  readonly client: Client
  readonly #members: TestMember[] = []

  constructor(broker: TestBroker) {
    this.broker = broker
    this.client = createClient({ bootstrap: broker.bootstrap })
  }

  /** @param partitionCount the partition count of topic `t`; 0 = the topic is not created. */
  static async start(
    partitionCount: number,
    heartbeatIntervalMs = 500,
    overrides: Readonly<Record<string, number | string>> = {},
  ): Promise<GroupWorld> {
    const settings = {
      'group.heartbeat.interval.ms': heartbeatIntervalMs,
      'group.session.timeout.ms': 6_000,
      'group.min.session.timeout.ms': 500,
      'offsets.topic.partitions': 2,
      ...overrides,
    }
    const world = new GroupWorld(await startTestBroker({ settings }))
    if (partitionCount > 0) await world.client.admin.createTopic({ name: 't', partitionCount })
    return world
  }

  /** A member of group `g`, subscribed to topic `t`. */
  async join(options: Partial<SubscribeOptions> = {}): Promise<TestMember> {
    const member = new TestMember(this.broker.bootstrap)
    this.#members.push(member)
    const topics = options.topicPattern === undefined ? ['t'] : undefined
    member.subscription = await member.consumer.subscribe({
      group: 'g',
      topics,
      from: 'earliest',
      sessionTimeoutMs: 2_000,
      closeTimeoutMs: 2_000,
      ...options,
    })
    return member
  }

  /** Writes values to a partition. A record's key is its value up to the first colon. */
  async write(partition: number, values: readonly (number | string)[], topic = 't'): Promise<void> {
    const records = values.map((value) => ({ key: String(value).split(':')[0]!, value: String(value) }))
    const acks = await this.client.admin.produceRecords({ topic, partition, records })
    for (const { error } of acks) assert.equal(error, null)
  }

  /** Committed offsets of topic `t` by partition; -1 = none. */
  async committed(partitionCount: number): Promise<number[]> {
    const selection = [{ topic: 't', partitions: range(0, partitionCount) }]
    const offsets = await this.client.admin.fetchOffsets('g', selection)
    return range(0, partitionCount).map(
      (partition) => offsets.find((offset) => offset.partition === partition)?.offset ?? -1,
    )
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { consumer, client } of this.#members) {
      await consumer.close()
      await client.close()
    }
    await this.client.close()
    await this.broker[Symbol.asyncDispose]()
  }
}
