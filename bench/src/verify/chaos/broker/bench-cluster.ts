/** The broker processes of a benchmark or a check, with a client and the CLI, whichever way they are started. */
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Client, type ClientOptions, createClient } from '@stratalog/client'
import type { FaultProxy } from '../network/fault-proxy.ts'
import type { ProxyProcess } from '../network/proxy-process.ts'
import { runCli } from '../recovery/cli-process.ts'

/** A broker process, or a host that runs several. */
export interface BenchBroker {
  readonly brokerIds: readonly number[]
  /** `host:port` for clients. */
  readonly address: string
  dataDirOf(brokerId: number): string
  start(): Promise<void> | void
  stop(): Promise<void>
  kill(): Promise<void>
  /** Ends pauses and disk faults. */
  endFaults?(): Promise<void> | void
}

const WAIT_TIMEOUT_MS = 180_000
const POLL_MS = 100

export class BenchCluster<Broker extends BenchBroker = BenchBroker> implements AsyncDisposable {
  readonly directory: string
  readonly log: (line: string) => void
  /** Disposed of after the brokers have been killed. */
  readonly resources: AsyncDisposableStack = new AsyncDisposableStack()
  /** Descriptions of unexpected broker exits. */
  readonly unexpectedExits: string[] = []
  /** The data directories on which a small disk is mounted. */
  readonly mountPoints: string[] = []
  /** The proxy through which the brokers reach each other; without it links cannot be cut. */
  proxy: ProxyProcess | FaultProxy | null = null
  /** Read when the client is created. */
  clientOptions: Partial<ClientOptions> = {}
  /** Additional environment variables for the CLI. */
  environment: Readonly<Record<string, string>> = {}
  #brokers: readonly Broker[] = []
  #client: Client | null = null

  constructor({ directory, log = () => {} }: { readonly directory: string; readonly log?: (line: string) => void }) {
    this.directory = directory
    this.log = log
  }

  /** Returns a cluster to which `setUp` has added brokers, and disposes of it if that fails. */
  static async start<Broker extends BenchBroker>(
    directory: string,
    setUp: (cluster: BenchCluster<Broker>) => Promise<void>,
  ): Promise<BenchCluster<Broker>> {
    await using stack = new AsyncDisposableStack()
    const cluster = stack.use(new BenchCluster<Broker>({ directory }))
    await setUp(cluster)
    stack.move()
    return cluster
  }

  /** Adds a broker without starting it. It takes the place of any earlier one with the id `replacedId`. */
  add(broker: Broker, replacedId: number = broker.brokerIds[0]!): Broker {
    const index = this.#brokers.findIndex(({ brokerIds }) => brokerIds.includes(replacedId))
    this.#brokers = index < 0 ? [...this.#brokers, broker] : this.#brokers.with(index, broker)
    return broker
  }

  get brokers(): readonly Broker[] {
    return this.#brokers
  }

  get ids(): number[] {
    return this.#brokers.flatMap(({ brokerIds }) => brokerIds)
  }

  broker(brokerId: number): Broker {
    const broker = this.#brokers.find(({ brokerIds }) => brokerIds.includes(brokerId))
    return broker ?? assert.fail(`there is no broker ${brokerId}`)
  }

  get bootstrap(): string {
    return this.#brokers.map(({ address }) => address).join(',')
  }

  /** A client that stays the same through all faults, as an application's would. */
  get client(): Client {
    this.#client ??= createClient({ bootstrap: this.bootstrap, ...this.clientOptions })
    return this.#client
  }

  /** Replaces the client by one that has the addresses of the current brokers. */
  async updateBootstrap(): Promise<void> {
    await this.#client?.close()
    this.#client = null
  }

  /** Runs a command and returns its output. Throws unless it exits with `expectedStatus`. */
  async run(args: readonly string[], { input = '', expectedStatus = 0 } = {}): Promise<string> {
    this.log(`$ stratalog ${args.join(' ')}`)
    const { status, stdout, stderr } = await runCli(args, this.bootstrap, input, this.environment)
    assert.equal(status, expectedStatus, `stratalog ${args.join(' ')} exited with ${status}:\n${stdout}${stderr}`)
    return status === 0 ? stdout : `${stdout}${stderr}`
  }

  async leaderOf(topic: string, partition: number): Promise<number | null> {
    const [metadata] = await this.client.admin.describeTopics([topic])
    return metadata?.partitions.find((each) => each.partition === partition)?.leaderId ?? null
  }

  waitForBrokers(count: number): Promise<void> {
    return this.until(`${count} brokers run`, async () => {
      const { brokers } = await this.client.admin.describeCluster({ timeoutMs: 2000 })
      return brokers.filter(({ state }) => state === 'running').length === count
    })
  }

  /** Resolves when `condition` holds. A condition that throws is retried. */
  async until(description: string, condition: () => Promise<boolean>, timeoutMs = WAIT_TIMEOUT_MS): Promise<void> {
    const deadlineMs = performance.now() + timeoutMs
    let cause: unknown
    while (performance.now() < deadlineMs) {
      try {
        if (await condition()) return
      } catch (error) {
        cause = error
      }
      await sleep(POLL_MS)
    }
    throw new Error(`timed out waiting until ${description}`, { cause })
  }

  /** Starts the brokers that are down. */
  async startBrokers(): Promise<void> {
    await Promise.all(this.#brokers.map((broker) => broker.start()))
  }

  /** Ends all faults of processes, network and disks. */
  async heal(): Promise<void> {
    await this.proxy?.setRules([])
    for (const broker of this.#brokers) await broker.endFaults?.()
    await this.startBrokers()
  }

  async stop(): Promise<void> {
    await Promise.all(this.#brokers.map((broker) => broker.stop()))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#client?.close({ timeoutMs: 0 })
    await Promise.all(this.#brokers.map((broker) => broker.kill()))
    await this.resources.disposeAsync()
  }
}
