/** Real brokers in the test's process, with a client and the CLI. process-cluster.ts has brokers that can be killed. */
import { existsSync, readdirSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { pathToFileURL } from 'node:url'
import { type PortReservation, reservePorts } from '@stratalog/broker/free-ports'
import { KafkaWireClient, startTestBroker, type TestBroker, type TestBrokerOptions } from '@stratalog/broker/testing'
import { type Client, type ClientOptions, createClient, SILENT_LOGGER, type TopicMetadata } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { createProducer, type Producer } from '@stratalog/producer'
import { eventually, TemporaryDirectory } from '@stratalog/test-support'
import { type CommandOutput, expectCommand } from '../run-command.ts'
import { listOffset, SPECIAL_TIMESTAMPS } from '../tiering/kafka-reads.ts'

export type Site = 'A' | 'B'

export interface InProcessOptions {
  /** Default 1. The first three are the controllers; with fewer than three, only the first is. */
  readonly brokerCount?: number
  /** Puts the brokers into the active site A, and adds this many in the standby site B. Default: no sites. */
  readonly standbyCount?: number
  /** Whether the only broker starts without the settings of a cluster. Default false. */
  readonly isStandalone?: boolean
  /** Whether the brokers share the bucket at {@link InProcessCluster.bucketUrl}. Default false. */
  readonly hasBucket?: boolean
  /** How many of the brokers {@link InProcessCluster.bootstrap} lists. Default: all. */
  readonly bootstrapCount?: number
  /** Read at each start of a broker. */
  readonly settingsOf?: (brokerId: number) => TestBrokerOptions['settings']
  readonly dependenciesOf?: (brokerId: number) => TestBrokerOptions['dependencies']
  readonly client?: Partial<ClientOptions>
}

export interface SeenRecord {
  readonly partition: number
  readonly offset: number
  readonly timestamp: number
  readonly key: string | null
  readonly value: string | null
  readonly headers: readonly (readonly [string, string | null])[]
}

/** A method that takes a site applies to all brokers without one. */
export class InProcessCluster implements AsyncDisposable {
  /** Holds the data directories `broker-ID`, and the bucket. */
  readonly directory: TemporaryDirectory = new TemporaryDirectory()
  readonly bucketPath: string = this.directory.join('bucket')
  readonly bucketUrl: string = pathToFileURL(this.bucketPath).href
  readonly peerAddresses: readonly string[]
  /** How far the brokers' clock has been advanced. */
  clockAdvanceMs = 0
  readonly #options: InProcessOptions
  readonly #reservation: PortReservation
  readonly #activeCount: number
  /** Broker N is at index N - 1, which is empty if it has not started. */
  readonly #started: TestBroker[] = []
  #lostSite: Site | null = null
  #starting: Promise<unknown> = Promise.resolve()
  #closing = new AbortController()
  #client: Client | null = null
  #producer: Producer | null = null

  private constructor(options: InProcessOptions, reservation: PortReservation) {
    this.#options = options
    this.#reservation = reservation
    this.#activeCount = options.brokerCount ?? 1
    this.peerAddresses = reservation.ports.map((port) => `127.0.0.1:${port}`)
  }

  /** Starts no broker; see {@link open}. */
  static async plan(options: InProcessOptions): Promise<InProcessCluster> {
    const { brokerCount = 1, standbyCount = 0 } = options
    return new InProcessCluster(options, await reservePorts(brokerCount + standbyCount))
  }

  static async start(options: InProcessOptions): Promise<InProcessCluster> {
    await using stack = new AsyncDisposableStack()
    const cluster = stack.use(await InProcessCluster.plan(options))
    for (const site of ['A', 'B'] as const) {
      const errors = await cluster.open(site)
      if (errors.length > 0) throw errors[0]
    }
    stack.move()
    return cluster
  }

  /** Starts new brokers on the data directories, and resolves with the errors of those that refuse to start. */
  async open(site?: Site): Promise<unknown[]> {
    const ids = this.peerAddresses.map((_, index) => index + 1).filter((id) => this.#isIn(site, id))
    const starting = Promise.allSettled(ids.map((id) => this.#startBroker(id)))
    this.#starting = starting
    return (await starting).flatMap((each) => (each.status === 'rejected' ? [each.reason] : []))
  }

  /** Closes the brokers, also those that are still starting. Their data remains. */
  async close(options: { readonly timeoutMs?: number } = {}): Promise<void> {
    this.#closing.abort()
    await this.#starting
    this.#closing = new AbortController()
    await Promise.all(this.#started.splice(0).map((broker) => broker.close(options)))
  }

  /** Stops the brokers of a site without a grace period. */
  async stop(site: Site): Promise<void> {
    await Promise.all(this.brokersOf(site).map(({ broker }) => broker.stop({ graceMs: 0 })))
  }

  /** Stops a site permanently, and removes it from {@link brokers}. */
  async lose(site: Site): Promise<void> {
    await this.stop(site)
    this.#lostSite = site
  }

  /** Stops all of the brokers before it starts any, so that the coordinators lose their in-memory state. */
  async restart(site?: Site): Promise<void> {
    const brokers = site === undefined ? this.brokers : this.brokersOf(site)
    await Promise.all(brokers.map((broker) => broker.stop()))
    await Promise.all(brokers.map((broker) => broker.restart()))
  }

  passTime(ms: number): void {
    for (const broker of this.brokers) broker.passTime(ms)
    this.clockAdvanceMs += ms
  }

  /** By ascending id. */
  get brokers(): TestBroker[] {
    return this.#started.filter((_, index) => this.#siteOf(index + 1) !== this.#lostSite)
  }

  brokersOf(site?: Site): TestBroker[] {
    return this.#started.filter((_, index) => this.#isIn(site, index + 1))
  }

  get bootstrap(): string {
    return this.bootstrapOf()
  }

  bootstrapOf(site?: Site): string {
    const brokers = this.brokersOf(site).slice(0, this.#options.bootstrapCount)
    return brokers.map(({ bootstrap }) => bootstrap).join(',')
  }

  get client(): Client {
    this.#client ??= createClient({ bootstrap: this.bootstrap, logger: SILENT_LOGGER, ...this.#options.client })
    return this.#client
  }

  get producer(): Producer {
    this.#producer ??= createProducer(this.client)
    return this.#producer
  }

  /** Closes the clients, so that later calls use new ones. */
  async reconnect(): Promise<void> {
    await this.#client?.close()
    this.#client = this.#producer = null
  }

  connectKafka(brokerId = 1): Promise<KafkaWireClient> {
    return KafkaWireClient.connect(this.#started[brokerId - 1]!.bootstrap)
  }

  /** Runs the CLI, and asserts its exit status, by default 0. */
  run(args: readonly string[], { site, status }: { site?: Site; status?: number } = {}): Promise<CommandOutput> {
    return expectCommand(args, { bootstrap: this.bootstrapOf(site) }, status)
  }

  /** Lists the topics, sorted by name. */
  async topics(): Promise<TopicMetadata[]> {
    return (await this.client.admin.listTopics()).sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  /** Reads the topic's committed records, by partition, and within one in the order of their delivery. */
  async records(topic: string): Promise<SeenRecord[]> {
    await using consumer = createConsumer(this.client)
    const found: SeenRecord[] = []
    for await (const record of await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' })) {
      const { partition, offset, timestamp } = record
      const headers = record.headers.map(({ key, value }) => [key, textOf(value)] as const)
      found.push({ partition, offset, timestamp, key: textOf(record.key), value: textOf(record.value), headers })
    }
    return found.sort((a, b) => a.partition - b.partition)
  }

  /** The cluster's health problems as one text. */
  async problems(): Promise<string> {
    return JSON.stringify(await this.client.admin.describeCluster())
  }

  /** The leader of partition 0, to which the next three methods refer as well. */
  leaderId(topic: string): Promise<number> {
    return eventually(async () => {
      for (const index of this.brokers.keys()) {
        using kafka = await this.connectKafka(index + 1).catch(() => null)
        const offset = await (kafka && listOffset(kafka, topic, SPECIAL_TIMESTAMPS.latest).catch(() => null))
        if (offset !== null) return index + 1
      }
      throw new Error(`${topic} has no leader`)
    })
  }

  async connectToLeader(topic: string): Promise<KafkaWireClient> {
    return await this.connectKafka(await this.leaderId(topic))
  }

  offset(topic: string, position: keyof typeof SPECIAL_TIMESTAMPS): Promise<number> {
    return eventually(async () => {
      using kafka = await this.connectToLeader(topic)
      return await listOffset(kafka, topic, SPECIAL_TIMESTAMPS[position])
    })
  }

  /** The base offset of the first segment on a broker's disk; null if it has none. */
  firstSegment(brokerId: number, topic: string): number | null {
    const directory = this.directory.join(`broker-${brokerId}`, 'topics', `${topic}-0`)
    const [first] = (existsSync(directory) ? readdirSync(directory) : []).filter((name) => name.endsWith('.log')).sort()
    return first === undefined ? null : Number.parseInt(first, 10)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#client?.close()
    await this.close({ timeoutMs: 0 })
    this.#reservation.release()
    // A synchronous removal would stall the brokers of concurrent tests.
    await rm(this.directory.path, { recursive: true, force: true })
  }

  async #startBroker(brokerId: number): Promise<void> {
    const { standbyCount, isStandalone, hasBucket, settingsOf, dependenciesOf } = this.#options
    const controllers = this.peerAddresses.slice(0, this.#activeCount < 3 ? 1 : 3)
    const base = {
      ...(!isStandalone && {
        'broker.id': brokerId,
        'peer.listen': this.peerAddresses[brokerId - 1]!,
        controllers: controllers.map((address, index) => `${index + 1}@${address}`).join(','),
      }),
      ...(standbyCount !== undefined && { 'broker.site': this.#siteOf(brokerId) }),
      ...(hasBucket && { 'remote.storage.url': this.bucketUrl }),
    }
    this.#started[brokerId - 1] = await startTestBroker({
      get settings() {
        return { ...base, ...settingsOf?.(brokerId) }
      },
      dependencies: { signal: this.#closing.signal, ...dependenciesOf?.(brokerId) },
      dataDir: this.directory.join(`broker-${brokerId}`),
    })
  }

  #siteOf(brokerId: number): Site {
    return brokerId <= this.#activeCount ? 'A' : 'B'
  }

  #isIn(site: Site | undefined, brokerId: number): boolean {
    return site === undefined || site === this.#siteOf(brokerId)
  }
}

export function textOf(bytes: Uint8Array | null | undefined): string | null {
  return bytes ? Buffer.from(bytes).toString('latin1') : null
}
