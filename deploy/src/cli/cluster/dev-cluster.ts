/**
 * A cluster of local broker processes. Each has a directory `broker-<id>` and a log `broker-<id>.log` in the data
 * directory.
 */
import { setMaxListeners } from 'node:events'
import { join, resolve } from 'node:path'
import { CommandError } from '../../diagnostics/command-error.ts'
import { BrokerProcess, type BrokerProcessOptions } from './broker-process.ts'
import { planDevCluster } from './dev-topology.ts'

export interface DevClusterOptions extends Pick<BrokerProcessOptions, 'isDetached'> {
  /** 1 or more; the first three are controllers. */
  readonly brokerCount: number
  /** Created if missing, kept when the cluster stops. */
  readonly dataDir: string
  /** Client port of the first broker; the others follow. Peer ports are 100 higher. 0 picks free ports. */
  readonly basePort: number
  /** Default `127.0.0.1`. */
  readonly host?: string
  /** Settings of docs/config.md for every broker. */
  readonly settings?: Readonly<Record<string, string>>
  /** Node flags for each broker, such as `--cpu-prof`. */
  readonly nodeFlags?: (brokerId: number) => readonly string[]
}

/**
 * An event of a supervised broker:
 * - `ended`: the broker has exited by itself, and `how` gives its exit status or signal;
 * - `decommissioned`: it has left the cluster, and is not restarted;
 * - `back`: it has been restarted.
 */
export type BrokerEvent =
  | { readonly kind: 'ended'; readonly brokerId: number; readonly how: string }
  | { readonly kind: 'decommissioned'; readonly brokerId: number }
  | { readonly kind: 'back'; readonly brokerId: number; readonly address: string; readonly pid: number }

/** An exit this soon after the start counts as early. A broker is not restarted after EARLY_EXITS_MAX in a row. */
const EARLY_EXIT_MS = 10_000
const EARLY_EXITS_MAX = 3
const RESTART_DELAY_MS = 1000

export class DevCluster implements AsyncDisposable {
  readonly #brokers: BrokerProcess[]
  #stopping = false

  private constructor(brokers: BrokerProcess[]) {
    this.#brokers = brokers
  }

  /** The current processes, by broker id. */
  get brokers(): readonly BrokerProcess[] {
    return this.#brokers
  }

  /** Starts all brokers. If one fails to start, the others are stopped. Errors: any error of BrokerProcess.start. */
  static async start(options: DevClusterOptions): Promise<DevCluster> {
    const dataDir = resolve(options.dataDir)
    const host = options.host ?? '127.0.0.1'
    const processCount = Number(options.settings?.['broker.processes']) || 1
    const plan = await planDevCluster({ ...options, host, processCount })
    const failure = new AbortController()
    setMaxListeners(plan.length, failure.signal)
    const starting = plan.map(({ brokerId, port, settings }) => {
      const brokerOptions = {
        brokerId,
        dataDir: join(dataDir, `broker-${brokerId}`),
        logPath: join(dataDir, `broker-${brokerId}.log`),
        host,
        port,
        settings: { ...settings, ...options.settings },
        nodeFlags: options.nodeFlags?.(brokerId) ?? [],
        isDetached: options.isDetached ?? true,
      }
      return BrokerProcess.start(brokerOptions, failure.signal).catch((error: unknown) => failure.abort(error))
    })
    const cluster = new DevCluster((await Promise.all(starting)).flatMap((broker) => broker ?? []))
    if (!failure.signal.aborted) return cluster
    await cluster.stop()
    throw failure.signal.reason
  }

  /** Addresses of all brokers, for `--bootstrap`. */
  get bootstrap(): string {
    return this.brokers.map((broker) => broker.address).join(',')
  }

  /**
   * Restarts brokers that exit, as a service manager would. Resolves when the cluster is stopped.
   *
   * Errors: `BROKER_EXITED` if a broker exits {@link EARLY_EXITS_MAX} times right after starting; startup errors.
   */
  async supervise(onEvent: (event: BrokerEvent) => void): Promise<void> {
    await Promise.all(this.#brokers.map((_, index) => this.#keepRunning(index, onEvent)))
  }

  async #keepRunning(index: number, onEvent: (event: BrokerEvent) => void): Promise<void> {
    let earlyExits = 0
    for (;;) {
      const broker = this.#brokers[index]!
      const startedMs = performance.now()
      const how = await broker.exited
      if (this.#stopping) return
      const { brokerId, logPath } = broker
      if (broker.isDecommissioned) return onEvent({ kind: 'decommissioned', brokerId })
      onEvent({ kind: 'ended', brokerId, how })
      earlyExits = performance.now() - startedMs < EARLY_EXIT_MS ? earlyExits + 1 : 0
      if (earlyExits >= EARLY_EXITS_MAX) {
        throw new CommandError('BROKER_EXITED', `broker ${brokerId} ${how}, repeatedly`, `read its log: ${logPath}`)
      }
      await new Promise((resolve) => setTimeout(resolve, RESTART_DELAY_MS))
      if (this.#stopping) return
      const next = await broker.restart()
      this.#brokers[index] = next
      if (this.#stopping) await next.stop()
      else onEvent({ kind: 'back', brokerId, address: next.address, pid: next.pid })
    }
  }

  /** Throws when the cluster has no such broker. */
  broker(brokerId: number): BrokerProcess {
    const broker = this.#brokers.find((each) => each.brokerId === brokerId)
    if (broker === undefined) throw new RangeError(`there is no broker ${brokerId}`)
    return broker
  }

  /**
   * Restarts an exited broker and resolves when it is ready.
   * @param changes settings to override; see {@link BrokerProcess.restart}.
   */
  async restart(brokerId: number, changes: Readonly<Record<string, string>> = {}): Promise<void> {
    const broker = this.broker(brokerId)
    this.#brokers[this.#brokers.indexOf(broker)] = await broker.restart(changes)
  }

  /** The value of the `join` setting for additional brokers. */
  get peerAddresses(): readonly string[] {
    return this.#brokers.map((broker) => broker.peerAddress)
  }

  async stop(): Promise<void> {
    this.#stopping = true
    await Promise.all(this.#brokers.map((broker) => broker.stop()))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }
}
