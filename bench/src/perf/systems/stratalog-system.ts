/** Runs Stratalog as a system under test in benchmarks: a cluster of broker processes on this machine. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { createClient } from '@stratalog/client'
import { DevCluster } from 'stratalog'
import { leaderOfFirstPartition } from '../../leader-of-first-partition.ts'
import { waitForPartitions } from '../cluster/partition-health.ts'
import { createTopic, deleteTopic } from '../cluster/topics.ts'
import { runJavaLoad } from '../competitors/kafka/java-load.ts'
import { kafkaInstallation } from '../competitors/kafka/kafka-recipe.ts'
import { childPidsOf } from '../host-usage/process-stats.ts'
import type { LoadResult } from '../load/job.ts'
import { runLoad } from '../load/load-process.ts'
import { withProfileSubdirectory } from '../profiles/profile-flags.ts'
import { commitOf, packageVersion } from '../results/run-file.ts'
import { sumOf } from '../results/statistics.ts'
import { bundledCliFlags } from './installed-command.ts'
import {
  type BrokerCounts,
  type CrashableSystem,
  type Installation,
  isFsynced,
  type RunningSystem,
  type StartOptions,
  type SystemKind,
  type SystemLoad,
  type SystemTopic,
} from './system.ts'

export const stratalogSystem: SystemKind = {
  name: 'stratalog',
  title: 'Stratalog',
  // The durability classes that it supports; see system.ts.
  classes: ['single-memory', 'single-fsync', 'majority-memory', 'majority-fsync'],
  clients: ['stratalog', 'java', 'librdkafka'],
  recipe: null,
  installation: stratalogInstallation,
  start: async (options) => await startCluster(DevCluster, await bundledCliFlags(), options),
}

/**
 * The two sides of a comparison with another built checkout. Only this one gets the broker settings. Neither starts from
 * a bundle, which the other could not use.
 */
export function comparedSystems(checkout: string): { readonly current: SystemKind; readonly baseline: SystemKind } {
  const startBaseline = async (options: StartOptions): Promise<RunningSystem> => {
    const other = await import(pathToFileURL(join(checkout, 'deploy/dist/index.js')).href)
    return await startCluster(other.DevCluster, [], { ...options, brokerSettings: {} })
  }
  return {
    current: { ...stratalogSystem, start: (options) => startCluster(DevCluster, [], options) },
    baseline: {
      ...stratalogSystem,
      name: 'baseline',
      title: 'Stratalog, baseline',
      installation: async () => ({ kind: 'installed', version: (await commitOf(checkout)) ?? 'without a commit' }),
      start: startBaseline,
    },
  }
}

async function startCluster(
  clusters: typeof DevCluster,
  commandFlags: readonly string[],
  options: StartOptions,
): Promise<RunningSystem> {
  const { brokerCount, directory, brokerSettings, nodeFlags } = options
  for (let brokerId = 1; brokerId <= brokerCount; brokerId++) {
    await options.prepareDataDirectory?.(join(directory, `broker-${brokerId}`))
  }
  const cluster = await clusters.start({
    brokerCount,
    dataDir: directory,
    basePort: 0,
    // The brokers compete with the clients for the cores on the same terms as the other systems' servers.
    isDetached: false,
    settings: {
      'log.level': 'warn',
      ...(options.deletesPromptly && { 'retention.check.ms': '10000' }),
      ...tieringSettings(options),
      ...tlsSettings(options),
      ...brokerSettings,
    },
    nodeFlags: (brokerId) => [...commandFlags, ...withProfileSubdirectory(nodeFlags, processNameOf(brokerId))],
  })
  return new StratalogSystem(cluster, options)
}

/** Returns the cluster, for scenarios that support only Stratalog. Throws for other systems. */
export function stratalogCluster(system: RunningSystem): DevCluster {
  if (!(system instanceof StratalogSystem)) throw new RangeError('this scenario runs with stratalog only')
  return system.cluster
}

class StratalogSystem implements CrashableSystem {
  readonly cluster: DevCluster
  readonly settings: Readonly<Record<string, string>>
  readonly #options: StartOptions
  readonly #partitionCounts = new Map<string, number>()
  readonly #killAtExit = (): void => {
    for (const broker of this.cluster.brokers) void broker.kill()
  }

  constructor(cluster: DevCluster, options: StartOptions) {
    this.cluster = cluster
    this.#options = options
    this.settings = { 'flush.policy': flushPolicyOf(options), ...options.brokerSettings }
    // Kill the brokers before any other exit listener runs, because removing their directory would never finish while
    // they still write to it.
    process.prependOnceListener('exit', this.#killAtExit)
  }

  pids(): Record<string, number> {
    const entries = this.cluster.brokers.flatMap(({ brokerId, pid }) => {
      const name = processNameOf(brokerId)
      const children = 'broker.processes' in this.#options.brokerSettings ? childPidsOf(pid) : []
      return [[name, pid], ...children.map((child, index) => [`${name}.${index}`, child])]
    })
    return Object.fromEntries(entries)
  }

  async createTopic({ name, partitionCount, configs: given }: SystemTopic): Promise<void> {
    this.#partitionCounts.set(name, partitionCount)
    const replicationFactor = this.#options.brokerCount
    const configs = { 'flush.policy': flushPolicyOf(this.#options), ...given }
    await createTopic(this.cluster.bootstrap, { name, partitionCount, replicationFactor, configs })
  }

  deleteTopic(name: string): Promise<void> {
    return deleteTopic(this.cluster.bootstrap, name)
  }

  clientAddress(): string {
    return this.cluster.bootstrap
  }

  async counts(): Promise<BrokerCounts> {
    const scrape = async (address: string): Promise<string> => await (await fetch(`http://${address}/metrics`)).text()
    const pages = await Promise.all(this.cluster.bootstrap.split(',').map(scrape))
    const totalOf = (name: string): number | undefined => {
      const values = pages.map((page) => Number(new RegExp(`^${name} (.+)$`, 'm').exec(page)?.[1]))
      return values.some(Number.isNaN) ? undefined : sumOf(values)
    }
    return {
      raftMessages: totalOf('stratalog_raft_messages_sent_total'),
      allocatedBytes: totalOf('nodejs_heap_allocated_bytes_total'),
    }
  }

  runLoad(load: SystemLoad, signal?: AbortSignal): Promise<LoadResult | null> {
    const { client, directory, nodeFlags } = this.#options
    const target = { address: this.cluster.bootstrap, serverPids: this.pids() }
    if (client === 'java') return runJavaLoad(load, { ...target, directory, signal })
    return runLoad({ ...load, ...target }, nodeFlags, signal)
  }

  leaderOf(topic: string): Promise<string> {
    return leaderOfFirstPartition(topic, () => this.#leadersOf(topic))
  }

  async #leadersOf(topic: string): Promise<readonly (string | null)[]> {
    await using client = createClient({ bootstrap: this.cluster.bootstrap })
    const [described] = await client.admin.describeTopics([topic])
    return (described?.partitions ?? []).map(({ leaderId }) => (leaderId === null ? null : processNameOf(leaderId)))
  }

  kill(process: string): Promise<void> {
    return this.cluster.broker(brokerIdOf(process)).kill()
  }

  restart(process: string): Promise<void> {
    return this.cluster.restart(brokerIdOf(process))
  }

  async untilReplicated(topic: string): Promise<void> {
    await waitForPartitions(this.cluster.bootstrap, topic, this.#partitionCounts.get(topic) ?? 1)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cluster.stop()
    process.off('exit', this.#killAtExit)
  }
}

function tlsSettings({ certificate }: StartOptions): Record<string, string> {
  return certificate ? { tls: 'optional', 'tls.cert.file': certificate.file, 'tls.key.file': certificate.file } : {}
}

function tieringSettings({ tiering, directory }: StartOptions): Record<string, string> {
  if (tiering === undefined) return {}
  return {
    'remote.storage.url': pathToFileURL(join(directory, 'bucket')).href,
    'remote.log.manager.fetch.max.bytes.per.second': String(tiering.readBytesPerSecond ?? 0),
  }
}

/** Stratalog is always installed. A Kafka client that is used with it must be installed separately. */
async function stratalogInstallation(client = 'stratalog'): Promise<Installation> {
  const clientInstallation = client === 'stratalog' ? null : await kafkaInstallation()
  return clientInstallation?.kind === 'missing'
    ? clientInstallation
    : { kind: 'installed', version: await packageVersion() }
}

function flushPolicyOf({ durabilityClass }: StartOptions): 'fsync' | 'replicated' {
  return isFsynced(durabilityClass) ? 'fsync' : 'replicated'
}

const NAME_PREFIX = 'broker '

function processNameOf(brokerId: number): string {
  return `${NAME_PREFIX}${brokerId}`
}

function brokerIdOf(process: string): number {
  return Number(process.slice(NAME_PREFIX.length))
}
