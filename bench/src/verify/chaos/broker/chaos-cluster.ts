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
import { join } from 'node:path'
import { mountSmallDisk, unmountSmallDisk } from '@stratalog/broker/testing'
import { freePorts } from 'stratalog'
import { ProxyProcess } from '../network/proxy-process.ts'
import { BenchCluster } from './bench-cluster.ts'
import { ChaosBroker } from './chaos-broker.ts'

export type ChaosCluster = BenchCluster<ChaosBroker>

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

export const CHAOS_CLIENT = { clientId: 'chaos', requestTimeoutMs: 10_000 } as const

export function startChaosCluster(options: ChaosClusterOptions): Promise<ChaosCluster> {
  const { brokerCount, directory, hasProxy, controllerCount = brokerCount, diskBytes = null } = options
  return BenchCluster.start<ChaosBroker>(directory, async (cluster) => {
    const ports = await freePorts(brokerCount * 2)
    const ids = Array.from({ length: brokerCount }, (_, index) => index + 1)
    const peerPorts = Object.fromEntries(ids.map((id) => [id, ports[brokerCount + id - 1]!]))
    const targets = ids.map((brokerId) => ({ brokerId, listenPort: 0, port: peerPorts[brokerId]! }))
    const proxied = hasProxy ? await ProxyProcess.start(targets) : null
    cluster.proxy = proxied?.proxy ?? null
    cluster.clientOptions = CHAOS_CLIENT
    cluster.resources.defer(async () => {
      await proxied?.proxy.stop()
      for (const dataDir of cluster.mountPoints.splice(0)) await unmountSmallDisk(dataDir)
    })
    const advertisedPorts = proxied?.ports ?? peerPorts
    const controllerIds = ids.slice(0, controllerCount)
    const controllers = controllerIds.map((id) => `${id}@${HOST}:${advertisedPorts[id]}`).join(',')
    const seeds = controllerIds.map((id) => `${HOST}:${advertisedPorts[id]}`).join(',')
    for (const id of ids) {
      const broker = new ChaosBroker({
        ...identityOf(directory, id),
        address: `${HOST}:${ports[id - 1]}`,
        settings: {
          'peer.listen': `${HOST}:${peerPorts[id]}`,
          'peer.advertised': `${HOST}:${advertisedPorts[id]}`,
          ...(id > controllerCount ? { join: seeds } : brokerCount > 1 ? { controllers } : {}),
          'reflection.enabled': 'false',
          'shutdown.grace.ms': '5000',
          ...options.settings,
        },
        shouldUseLossyDisk: options.losesUnsyncedData,
        startTimeoutMs: START_TIMEOUT_MS,
        environment: options.environmentFor?.(`broker-${id}`),
        onUnexpectedExit: (message) => cluster.unexpectedExits.push(message),
      })
      cluster.add(broker)
      if (diskBytes === null) continue
      await mountSmallDisk(broker.options.dataDir, diskBytes)
      cluster.mountPoints.push(broker.options.dataDir)
    }
    await cluster.startBrokers()
  })
}

/**
 * Starts a broker with an empty data directory at the addresses of one that has left the cluster. The data of the
 * last such broker is kept in `DIR/removed-broker`.
 */
export async function replaceBroker(cluster: ChaosCluster, removedId: number, brokerId: number): Promise<void> {
  const removed = cluster.broker(removedId)
  await removed.kill()
  const kept = join(cluster.directory, 'removed-broker')
  await rm(kept, { recursive: true, force: true })
  await rename(removed.options.dataDir, kept)
  const seeds = cluster.brokers
    .filter((each) => each !== removed)
    .map((each) => each.options.settings['peer.advertised'])
  const { controllers: _, ...settings } = removed.options.settings
  const broker = new ChaosBroker({
    ...removed.options,
    ...identityOf(cluster.directory, brokerId),
    settings: { ...settings, join: seeds.join(',') },
  })
  cluster.add(broker, removedId)
  await cluster.proxy?.renameTarget(removedId, brokerId)
  await broker.start()
}

/**
 * Replaces each mounted test disk with a plain directory that holds a copy of its content. The disks themselves
 * disappear when the run ends.
 */
export async function preserveDiskContents({ mountPoints }: BenchCluster): Promise<void> {
  for (const dataDir of mountPoints.splice(0)) {
    await cp(dataDir, `${dataDir}.kept`, { recursive: true })
    await unmountSmallDisk(dataDir)
    await rm(dataDir, { recursive: true })
    await rename(`${dataDir}.kept`, dataDir)
  }
}

function identityOf(directory: string, brokerId: number) {
  const name = `broker-${brokerId}`
  return { brokerId, dataDir: join(directory, name), logPath: join(directory, 'logs', `${name}.log`) }
}
