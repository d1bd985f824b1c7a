/**
 * The brokers of a fault-injection run. Each is a process on this host, and its peers reach it through a proxy that
 * injects network faults. Data and logs are kept in one directory.
 *
 * ```
 *  DIR/broker-1, broker-2, ...   data       DIR/logs/broker-1.log, ...   DIR/history/...
 *  broker a ──peer.advertised of b──> proxy ──peer.listen of b──> broker b
 * ```
 * Clients bypass the proxy, so a broker that is cut off from its peers still receives their requests.
 */
import { cp, rename, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { mountSmallDisk, unmountSmallDisk } from '@stratalog/broker/testing'
import { type Client, createClient } from '@stratalog/client'
import { invariant } from '@stratalog/proto'
import { freePorts } from 'stratalog'
import { ProxyProcess } from '../network/proxy-process.ts'
import { ChaosBroker } from './chaos-broker.ts'
import type { RunCluster } from './run-cluster.ts'

export interface ChaosClusterOptions {
  readonly brokerCount: number
  readonly directory: string
  /** How many of the brokers are controllers at first; the others join them. Default: all. */
  readonly controllerCount?: number
  /** Whether peers talk through the proxy; without it links cannot be cut. */
  readonly hasProxy: boolean
  /** Called at each start of a broker: whether its disk loses unsynced data at a power cut. Default: never. */
  readonly losesUnsyncedData?: () => boolean
  readonly settings?: Readonly<Record<string, string>>
  /** Additional environment variables for the broker with this name (`broker-1`, ...). Default: none. */
  readonly environmentFor?: (name: string) => Readonly<Record<string, string>>
  /** Gives each broker its own disk of this size, if this process may mount disks. Default: none. */
  readonly diskBytes?: number | null
}

const HOST = '127.0.0.1'
const START_TIMEOUT_MS = 180_000

export class ChaosCluster implements RunCluster {
  #brokers: readonly ChaosBroker[]
  readonly proxy: ProxyProcess | null
  readonly client: Client
  readonly bootstrap: string
  /** Descriptions of unexpected broker exits. */
  readonly unexpectedExits: readonly string[]
  /** Whether each broker has its own mounted disk of `diskBytes`. */
  readonly hasSmallDisks: boolean
  readonly #mountPoints: string[] = []

  private constructor(
    brokers: readonly ChaosBroker[],
    proxy: ProxyProcess | null,
    unexpectedExits: string[],
    hasSmallDisks: boolean,
  ) {
    this.#brokers = brokers
    this.proxy = proxy
    this.unexpectedExits = unexpectedExits
    this.hasSmallDisks = hasSmallDisks
    this.bootstrap = brokers.map(({ options }) => options.address).join(',')
    this.client = createClient({ bootstrap: this.bootstrap, clientId: 'chaos', requestTimeoutMs: 10_000 })
  }

  static async start(options: ChaosClusterOptions): Promise<ChaosCluster> {
    const { brokerCount, directory, hasProxy, controllerCount = brokerCount } = options
    const ports = await freePorts(brokerCount * 2)
    const ids = Array.from({ length: brokerCount }, (_, index) => index + 1)
    const peerPorts = Object.fromEntries(ids.map((id) => [id, ports[brokerCount + id - 1]!]))
    const targets = ids.map((brokerId) => ({ brokerId, listenPort: 0, port: peerPorts[brokerId]! }))
    const proxied = hasProxy ? await ProxyProcess.start(targets) : null
    const advertisedPorts = proxied?.ports ?? peerPorts
    const controllerIds = ids.slice(0, controllerCount)
    const controllers = controllerIds.map((id) => `${id}@${HOST}:${advertisedPorts[id]}`).join(',')
    const seeds = controllerIds.map((id) => `${HOST}:${advertisedPorts[id]}`).join(',')
    const unexpectedExits: string[] = []
    const brokers = ids.map((id) => {
      const dataDir = join(directory, `broker-${id}`)
      const address = `${HOST}:${ports[id - 1]}`
      return new ChaosBroker({
        brokerId: id,
        dataDir,
        logPath: join(directory, 'logs', `broker-${id}.log`),
        address,
        settings: {
          'broker.id': String(id),
          'data.dir': dataDir,
          listen: address,
          'peer.listen': `${HOST}:${peerPorts[id]}`,
          'peer.advertised': `${HOST}:${advertisedPorts[id]}`,
          ...(id > controllerCount ? { join: seeds } : brokerCount > 1 ? { controllers } : {}),
          'reflection.enabled': 'false',
          'shutdown.grace.ms': '5000',
          ...options.settings,
        },
        shouldUseLossyDisk: options.losesUnsyncedData ?? (() => false),
        startTimeoutMs: START_TIMEOUT_MS,
        environment: options.environmentFor?.(`broker-${id}`) ?? {},
        onUnexpectedExit: (message) => unexpectedExits.push(message),
      })
    })
    const diskBytes = options.diskBytes ?? null
    const cluster = new ChaosCluster(brokers, proxied?.proxy ?? null, unexpectedExits, diskBytes !== null)
    try {
      if (diskBytes !== null) await cluster.#mountDisks(diskBytes)
      await Promise.all(brokers.map((broker) => broker.start()))
    } catch (error) {
      await cluster[Symbol.asyncDispose]()
      throw error
    }
    return cluster
  }

  get brokers(): readonly ChaosBroker[] {
    return this.#brokers
  }

  get ids(): number[] {
    return this.brokers.map(({ brokerId }) => brokerId)
  }

  broker(brokerId: number): ChaosBroker {
    const broker = this.brokers.find((each) => each.brokerId === brokerId)
    invariant(broker !== undefined, () => `there is no broker ${brokerId}`)
    return broker
  }

  dataDirOf(brokerId: number): string {
    return this.broker(brokerId).options.dataDir
  }

  async leaderOf(topic: string, partition: number): Promise<number | null> {
    const [metadata] = await this.client.admin.describeTopics([topic])
    return metadata?.partitions.find((each) => each.partition === partition)?.leaderId ?? null
  }

  /**
   * Starts a broker with an empty data directory at the addresses of one that has left the cluster. The data of the
   * last such broker is kept in `DIR/removed-broker`.
   */
  async replaceBroker(removedId: number, brokerId: number): Promise<void> {
    const removed = this.broker(removedId)
    await removed.kill()
    const directory = dirname(removed.options.dataDir)
    await rm(join(directory, 'removed-broker'), { recursive: true, force: true })
    await rename(removed.options.dataDir, join(directory, 'removed-broker'))
    const dataDir = join(directory, `broker-${brokerId}`)
    const seeds = this.#brokers
      .filter((each) => each !== removed)
      .map((each) => each.options.settings['peer.advertised'])
    const { controllers: _, ...settings } = removed.options.settings
    const broker = new ChaosBroker({
      ...removed.options,
      brokerId,
      dataDir,
      logPath: join(directory, 'logs', `broker-${brokerId}.log`),
      settings: { ...settings, 'broker.id': String(brokerId), 'data.dir': dataDir, join: seeds.join(',') },
    })
    this.#brokers = this.#brokers.map((each) => (each === removed ? broker : each))
    await this.proxy?.renameTarget(removedId, brokerId)
    await broker.start()
  }

  /** Ends all faults of processes, network and disks. */
  async heal(): Promise<void> {
    await this.proxy?.setRules([])
    for (const broker of this.brokers) {
      broker.resume()
      await broker.setDiskFaults({})
    }
    await Promise.all(this.brokers.map((broker) => broker.start()))
  }

  async stop(): Promise<void> {
    await Promise.all(this.brokers.map((broker) => broker.stop()))
  }

  /**
   * Replaces each mounted test disk with a plain directory that holds a copy of its content. The disks themselves
   * disappear when the run ends.
   */
  async preserveDiskContents(): Promise<void> {
    for (const dataDir of this.#mountPoints.splice(0)) {
      await cp(dataDir, `${dataDir}.kept`, { recursive: true })
      await unmountSmallDisk(dataDir)
      await rm(dataDir, { recursive: true })
      await rename(`${dataDir}.kept`, dataDir)
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.client.close()
    await Promise.all(this.brokers.map((broker) => broker.kill()))
    await this.proxy?.stop()
    for (const directory of this.#mountPoints.splice(0)) await unmountSmallDisk(directory)
  }

  async #mountDisks(diskBytes: number): Promise<void> {
    for (const { options } of this.brokers) {
      await mountSmallDisk(options.dataDir, diskBytes)
      this.#mountPoints.push(options.dataDir)
    }
  }
}
