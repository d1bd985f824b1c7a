/** A cluster of real brokers in this process, with the clients that the backup tests need. */
import assert from 'node:assert/strict'
import { KafkaWireClient, startTestBroker, startTestCluster, type TestBroker } from '@stratalog/broker/testing'
import { type Client, createClient, SILENT_LOGGER, type TopicMetadata } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { createProducer, type Producer } from '@stratalog/producer'
import { BackupService } from '@stratalog/proto'
import { eventually } from '@stratalog/test-support'
import { type CommandResult, runCommand } from '../run-command.ts'

export interface SeenRecord {
  readonly partition: number
  readonly offset: number
  readonly timestamp: number
  readonly key: string | null
  readonly value: string | null
  readonly headers: readonly (readonly [string, string | null])[]
}

export const BACKUP_SETTINGS: Readonly<Record<string, number>> = {
  'log.cleaner.backoff.ms': 100,
  'retention.check.ms': 100,
  'group.initial.rebalance.delay.ms': 0,
  'offsets.topic.partitions': 2,
}

export class BackupTestCluster implements AsyncDisposable {
  /** Remove a broker from this list when it is lost. */
  brokers: readonly TestBroker[]
  readonly bootstrap: string
  readonly client: Client
  readonly producer: Producer
  /** How far the brokers' clock has been advanced. */
  clockAdvanceMs = 0

  constructor(brokers: readonly TestBroker[]) {
    this.brokers = brokers
    this.bootstrap = brokers.map(({ bootstrap }) => bootstrap).join(',')
    this.client = createClient({ bootstrap: this.bootstrap, logger: SILENT_LOGGER })
    this.producer = createProducer(this.client)
  }

  static async start(
    brokerCount = 1,
    settingOverrides: Readonly<Record<string, string | number>> = {},
  ): Promise<BackupTestCluster> {
    const settings = { ...BACKUP_SETTINGS, ...settingOverrides }
    if (brokerCount === 1) return new BackupTestCluster([await startTestBroker({ settings })])
    return new BackupTestCluster((await startTestCluster({ brokerCount, settings })).brokers)
  }

  /** Runs the CLI, and asserts that it succeeds. */
  async run(...args: string[]): Promise<CommandResult> {
    const result = await runCommand(args, { bootstrap: this.bootstrap })
    assert.equal(result.status, 0, `stratalog ${args[0]}: ${result.stderr}`)
    return result
  }

  /** Runs the CLI, and asserts that it reports an incomplete result. */
  async runIncomplete(...args: string[]): Promise<CommandResult> {
    const result = await runCommand(args, { bootstrap: this.bootstrap })
    assert.equal(result.status, 6, result.stderr)
    assert.match(result.stderr, /INCOMPLETE.*--allow-incomplete/s)
    return result
  }

  /** Lists the topics, sorted by name. */
  async topics(): Promise<TopicMetadata[]> {
    return (await this.client.admin.listTopics()).sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  /** Reads the topic's committed records, sorted by partition and offset. */
  async records(topic: string): Promise<SeenRecord[]> {
    await using consumer = createConsumer(this.client)
    const found: SeenRecord[] = []
    for await (const record of await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' })) {
      const { partition, offset, timestamp } = record
      const headers = record.headers.map(({ key, value }) => [key, textOf(value)] as const)
      found.push({ partition, offset, timestamp, key: textOf(record.key), value: textOf(record.value), headers })
    }
    return found.sort((a, b) => a.partition - b.partition || a.offset - b.offset)
  }

  connectKafka(brokerId = 1): Promise<KafkaWireClient> {
    return KafkaWireClient.connect(this.brokers[brokerId - 1]!.bootstrap)
  }

  async connectKafkaCoordinator(groupId: string): Promise<KafkaWireClient> {
    const { brokerId } = await this.client.groups.findCoordinator(groupId, {})
    return await this.connectKafka(brokerId!)
  }

  /** Restarts all brokers, so that the coordinators lose their in-memory state. */
  async restart(): Promise<void> {
    await Promise.all(this.brokers.map((broker) => broker.stop()))
    await Promise.all(this.brokers.map((broker) => broker.restart()))
  }

  passTime(ms: number): void {
    for (const broker of this.brokers) broker.passTime(ms)
    this.clockAdvanceMs += ms
  }

  async waitUntilNoJobIsDue(queue: string): Promise<void> {
    await eventually(async () => {
      const { jobs } = await this.client.call(BackupService.exportDelayedJobs, { queue })
      assert.ok(
        jobs.every(({ dueMs }) => dueMs! > Date.now() + this.clockAdvanceMs),
        `${queue} has due jobs`,
      )
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.client.close()
    await Promise.all(this.brokers.map((broker) => broker.close({ timeoutMs: 0 })))
  }
}

export function textOf(bytes: Uint8Array | null | undefined): string | null {
  return bytes ? Buffer.from(bytes).toString('latin1') : null
}
