/** Real brokers in this process that share a bucket in a temporary directory, with the clients that the tests need. */
import assert from 'node:assert/strict'
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { reservePorts } from '@stratalog/broker/free-ports'
import { KafkaWireClient, startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { type Client, createClient, SILENT_LOGGER } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { createProducer, type Producer } from '@stratalog/producer'
import { eventually, TemporaryDirectory, until } from '@stratalog/test-support'
import { runCommand } from '../run-command.ts'
import { FaultyBucket } from './faulty-bucket.ts'
import { listOffset, SPECIAL_TIMESTAMPS } from './kafka-reads.ts'

type Settings = Record<string, string | number>

export interface TieredClusterOptions {
  /** Default 1. */
  readonly brokerCount?: number
  /** Read at each start of a broker. */
  readonly settingsOf?: (brokerId: number) => Settings
}

/** A topic that uploads within a second, and keeps nothing on disk that is uploaded. */
export const TIERED: Readonly<Record<string, string>> = {
  'remote.storage.enable': 'true',
  'remote.upload.interval.ms': '1000',
  'local.retention.ms': '0',
  'retention.ms': '-1',
  'segment.bytes': String(1024 * 1024),
}

export class TieredCluster implements AsyncDisposable {
  readonly faults = new FaultyBucket()
  readonly brokers: TestBroker[] = []
  readonly peerAddresses: string[] = []
  readonly #directory = new TemporaryDirectory()
  #client: Client | null = null
  #producer: Producer | null = null
  #releasePorts: () => void = () => undefined

  static async start({ brokerCount = 1, settingsOf = () => ({}) }: TieredClusterOptions = {}): Promise<TieredCluster> {
    const cluster = new TieredCluster()
    const { ports, release } = await reservePorts(brokerCount)
    cluster.#releasePorts = release
    cluster.peerAddresses.push(...ports.map((port) => `127.0.0.1:${port}`))
    const peers = ports.map((port, index) => `${index + 1}@127.0.0.1:${port}`)
    const starting = ports.map((port, index) => {
      const brokerId = index + 1
      const base: Settings = {
        'broker.id': brokerId,
        'peer.listen': `127.0.0.1:${port}`,
        controllers: peers.slice(0, brokerCount < 3 ? 1 : 3).join(','),
        'remote.storage.url': cluster.bucketUrl,
        'retention.check.ms': 100,
        'offsets.topic.partitions': 1,
      }
      return startTestBroker({
        get settings() {
          return { ...base, ...settingsOf(brokerId) }
        },
        dependencies: { aroundBucket: (bucket) => cluster.faults.wrap(brokerId, bucket) },
      })
    })
    cluster.brokers.push(...(await Promise.all(starting)))
    return cluster
  }

  get bucketPath(): string {
    return join(this.#directory.path, 'bucket')
  }

  get bucketUrl(): string {
    return pathToFileURL(this.bucketPath).href
  }

  get bootstrap(): string {
    return this.brokers.map(({ bootstrap }) => bootstrap).join(',')
  }

  get client(): Client {
    this.#client ??= createClient({ bootstrap: this.bootstrap, logger: SILENT_LOGGER })
    return this.#client
  }

  get producer(): Producer {
    this.#producer ??= createProducer(this.client)
    return this.#producer
  }

  /** Creates a tiered topic with one partition. */
  async createTopic(
    name: string,
    configs: Readonly<Record<string, string>> = {},
    replicationFactor?: number,
  ): Promise<void> {
    const topic = { name, partitionCount: 1, configs: { ...TIERED, ...configs } }
    await this.client.admin.createTopic(replicationFactor === undefined ? topic : { ...topic, replicationFactor })
  }

  /** Writes records, and returns them as {@link records} does. */
  async write(topic: string, count: number, valueBytes = 1000): Promise<string[]> {
    const sending = Array.from({ length: count }, async (_, index) => {
      const { offset } = await this.producer.send({ topic, key: `k${index}`, value: Buffer.alloc(valueBytes, index) })
      return `${offset} k${index}`
    })
    return await Promise.all(sending)
  }

  /** Reads the committed records, each as its offset and key. */
  async records(topic: string): Promise<string[]> {
    await using consumer = createConsumer(this.client)
    const found: string[] = []
    for await (const { offset, key } of await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' })) {
      found.push(`${offset} ${key}`)
    }
    return found
  }

  async leaderId(topic: string): Promise<number> {
    return await eventually(async () => {
      for (const [index, { bootstrap }] of this.brokers.entries()) {
        using kafka = await KafkaWireClient.connect(bootstrap).catch(() => null)
        const offset = await (kafka && listOffset(kafka, topic, SPECIAL_TIMESTAMPS.latest).catch(() => null))
        if (offset !== null) return index + 1
      }
      throw new Error(`${topic} has no leader`)
    })
  }

  async connectToLeader(topic: string): Promise<KafkaWireClient> {
    return await KafkaWireClient.connect(this.brokers[(await this.leaderId(topic)) - 1]!.bootstrap)
  }

  async offset(topic: string, position: keyof typeof SPECIAL_TIMESTAMPS): Promise<number> {
    return await eventually(async () => {
      using kafka = await this.connectToLeader(topic)
      return await listOffset(kafka, topic, SPECIAL_TIMESTAMPS[position])
    })
  }

  /** Waits until all records that the topic has now are only in the bucket, as far as its leader is concerned. */
  async waitUntilOffloaded(topic: string): Promise<void> {
    const end = await this.offset(topic, 'latest')
    await until(async () => (await this.offset(topic, 'earliestLocal')) >= end, `${topic} is offloaded up to ${end}`)
  }

  /** The base offset of the first segment on a broker's disk; null if it has none. */
  firstSegment(brokerId: number, topic: string): number | null {
    const directory = join(this.brokers[brokerId - 1]!.dataDir, 'topics', `${topic}-0`)
    const [first] = (existsSync(directory) ? readdirSync(directory) : []).filter((name) => name.endsWith('.log')).sort()
    return first === undefined ? null : Number.parseInt(first, 10)
  }

  /** The paths of the topics' files, relative to the bucket. */
  keys(): string[] {
    try {
      return (readdirSync(this.bucketPath, { recursive: true }) as string[])
        .filter((key) => /\/topics\/.*\.(log|json)$/.test(key))
        .sort()
    } catch {
      // A directory was removed during the listing.
      return existsSync(this.bucketPath) ? this.keys() : []
    }
  }

  /** Runs the CLI, and asserts its exit status. */
  async run(args: readonly string[], expectedStatus = 0): Promise<{ stdout: string; stderr: string }> {
    const { status, stdout, stderr } = await runCommand([...args], { bootstrap: this.bootstrap })
    assert.equal(status, expectedStatus, stderr)
    return { stdout: String(stdout), stderr }
  }

  /** The cluster's health problems as one text. */
  async problems(): Promise<string> {
    return JSON.stringify(await this.client.admin.describeCluster())
  }

  /** Closes the clients, so that later calls use new ones. */
  async reconnect(): Promise<void> {
    await this.#client?.close()
    this.#client = this.#producer = null
  }

  async restart(): Promise<void> {
    await Promise.all(this.brokers.map((broker) => broker.stop()))
    await Promise.all(this.brokers.map((broker) => broker.restart()))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#client?.close()
    await Promise.all(this.brokers.map((broker) => broker.close({ timeoutMs: 0 })))
    this.#releasePorts()
    this.#directory[Symbol.dispose]()
  }
}
