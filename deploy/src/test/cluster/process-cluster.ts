/**
 * Real broker processes for a test, with a client, a steady producer, and a final check for lost records.
 *
 * Every acknowledged record is remembered with its offset. `assertNoRecordLost` reads each partition to its end, and
 * checks that each of these records is there, once and unchanged.
 */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { type PortReservation, reservePorts } from '@stratalog/broker/free-ports'
import { type Client, createClient } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { createProducer, type Producer } from '@stratalog/producer'
import { TemporaryDirectory } from '@stratalog/test-support'
import { BrokerProcess } from '../../cli/cluster/broker-process.ts'
import { type CommandOutput, expectCommand } from '../run-command.ts'

export const HOST = '127.0.0.1'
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

type Settings = Readonly<Record<string, string>>

/** Starts a broker. The `BrokerProcess` of a release starts that release's broker. */
export type Release = Pick<typeof BrokerProcess, 'start'>

export interface ProcessClusterOptions {
  /** Default 3. The first three are the controllers, and the others join them; with fewer, only the first is one. */
  readonly brokerCount?: number
  /** For the data directories `broker-ID` and the logs. Default: a temporary one. */
  readonly directory?: string
  readonly settings?: Settings
  readonly nodeFlags?: readonly string[]
  /** Default: this one. */
  readonly release?: Release
}

/** Dispose of it to stop the brokers and remove the temporary directory. */
export class ProcessCluster implements AsyncDisposable {
  readonly ids: readonly number[]
  /** The directory of the brokers, which a test may use too. */
  readonly path: string
  readonly bootstrap: string
  readonly peerAddresses: readonly string[]
  readonly #options: ProcessClusterOptions
  readonly #ports: readonly number[]
  readonly #resources = new DisposableStack()
  readonly #disposal = new AbortController()
  /** Broker N is at index N - 1. */
  readonly #brokers: BrokerProcess[] = []
  readonly #starts: Promise<BrokerProcess | null>[] = []
  readonly #acknowledged = new Map<string, Acknowledged>()
  #client: Client | null = null
  #sentCount = 0

  private constructor(options: ProcessClusterOptions, { ports, release }: PortReservation) {
    this.#options = options
    this.#ports = ports
    this.#resources.defer(release)
    this.path = options.directory ?? this.#resources.use(new TemporaryDirectory()).path
    this.peerAddresses = ports.slice(ports.length / 2).map((port) => `${HOST}:${port}`)
    this.ids = this.peerAddresses.map((_, index) => index + 1)
    this.bootstrap = this.ids.map((id) => this.addressOf(id)).join(',')
  }

  /** Starts no broker. Each port is followed by a free one, for a broker with two processes. */
  static async plan(options: ProcessClusterOptions): Promise<ProcessCluster> {
    return new ProcessCluster(options, await reservePorts(2 * (options.brokerCount ?? 3), HOST, 2))
  }

  static async start(brokerCount = 3, overrides: Settings = {}): Promise<ProcessCluster> {
    const settings = { 'log.level': 'info', 'shutdown.grace.ms': '2000', ...overrides }
    await using stack = new AsyncDisposableStack()
    const cluster = stack.use(await ProcessCluster.plan({ brokerCount, settings }))
    await cluster.deployAll()
    stack.move()
    return cluster
  }

  /** Stops the broker if it runs, and starts a release on its data. Resolves when the broker is ready. */
  async deploy(brokerId: number, changes: Pick<ProcessClusterOptions, 'release' | 'settings'> = {}): Promise<void> {
    const { release = this.#options.release ?? BrokerProcess } = changes
    const controllers = this.peerAddresses.slice(0, this.ids.length < 3 ? 1 : 3)
    const settings = {
      'peer.listen': this.peerAddresses[brokerId - 1]!,
      ...(brokerId <= controllers.length
        ? { controllers: controllers.map((address, index) => `${index + 1}@${address}`).join(',') }
        : { join: controllers.join(',') }),
      ...this.#options.settings,
      ...changes.settings,
    }
    await this.#brokers[brokerId - 1]?.stop()
    this.#brokers[brokerId - 1] = await this.#launch(release, brokerId, this.#ports[brokerId - 1]!, settings)
  }

  async deployAll(changes: Pick<ProcessClusterOptions, 'release' | 'settings'> = {}): Promise<void> {
    await Promise.all(this.ids.map((id) => this.deploy(id, changes)))
  }

  /** Starts a further broker with only these settings. It stops with the cluster, but is not one of {@link brokers}. */
  join(brokerId: number, settings: Settings = {}): Promise<BrokerProcess> {
    return this.#launch(BrokerProcess, brokerId, 0, { join: this.peerAddresses.join(','), ...settings })
  }

  /** Restarts an exited broker as it was. @param changes settings to add or override from now on. */
  async restart(brokerId: number, changes: Settings = {}): Promise<void> {
    this.#brokers[brokerId - 1] = await this.broker(brokerId).restart(changes)
  }

  async stop(): Promise<void> {
    await Promise.all(this.#brokers.map((broker) => broker.stop()))
  }

  /** The latest process of each broker that has been ready, by ascending id. */
  get brokers(): readonly BrokerProcess[] {
    return this.#brokers
  }

  broker(brokerId: number): BrokerProcess {
    return this.#brokers[brokerId - 1] ?? assert.fail(`broker ${brokerId} has not started`)
  }

  addressOf(brokerId: number, host: string = HOST): string {
    return `${host}:${this.#ports[brokerId - 1]}`
  }

  dataDir(brokerId: number): string {
    return join(this.path, `broker-${brokerId}`)
  }

  get client(): Client {
    this.#client ??= createClient({ bootstrap: this.bootstrap })
    return this.#client
  }

  /** Runs the CLI, and asserts its exit status, by default 0. */
  run(args: readonly string[], { status }: { status?: number } = {}): Promise<CommandOutput> {
    return expectCommand(args, { bootstrap: this.bootstrap }, status)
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
    return this.until(async () => {
      const partitions = await this.client.admin.describePartitions()
      return partitions.every(({ replicas }) => replicas.every(({ lagOffsets }) => lagOffsets === 0))
    }, 'a replica lags behind its leader')
  }

  /** Resolves when `condition` holds; a condition that throws is retried. */
  async until(condition: () => Promise<boolean>, failure: string | (() => string)): Promise<void> {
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
    throw new Error(typeof failure === 'string' ? failure : failure(), { cause })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#client?.close()
    this.#disposal.abort()
    const joined = (await Promise.all(this.#starts)).filter((broker) => !this.#brokers.includes(broker!))
    await Promise.all(joined.map((broker) => broker?.stop()))
    await this.stop()
    this.#resources.dispose()
  }

  #launch(release: Release, brokerId: number, port: number, settings: Settings): Promise<BrokerProcess> {
    const { nodeFlags = [] } = this.#options
    const dataDir = this.dataDir(brokerId)
    const options = { brokerId, dataDir, logPath: `${dataDir}.log`, host: HOST, port, settings, nodeFlags }
    const starting = release.start(options, this.#disposal.signal)
    this.#starts.push(starting.catch(() => null))
    return starting
  }

  async #sendOne(producer: Producer, topic: string): Promise<void> {
    const number = ++this.#sentCount
    const value = `record ${number}`
    const { partition, offset } = await producer.send({ topic, partition: number % PARTITION_COUNT, value })
    this.#acknowledged.set(value, { partition, offset })
  }
}
