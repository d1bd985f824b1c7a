/**
 * A single broker for tests, without a server or peers. It runs the production core on a given disk, store and clock.
 *
 * A test can simulate a power loss on the disk and the store, and then start another core on the surviving data.
 */

import { StratalogError } from '@stratalog/proto'
import { seededRandom } from '@stratalog/test-support/seeded-random'
import { BrokerCore as ProductionCore } from '../broker-core.ts'
import { FEATURE_LEVEL_MAX } from '../config/feature-levels.ts'
import type { ControllerClient } from '../controller/controller-client.ts'
import { InlineCompactionEngine } from '../log/compaction/compaction-work.ts'
import type { Partition } from '../partition/partition.ts'
import type { LostReplica, PartitionContext } from '../partition/partition-types.ts'
import type { Acks, ProduceOutcome } from '../partition/produce-outcome.ts'
import { noPeers } from '../peer/no-peers.ts'
import type { PeerIdentity } from '../peer/peer-network.ts'
import type { ReplicaRegistry } from '../replicas/replica-registry.ts'
import type { Clock } from '../runtime/clock.ts'
import type { ClientServices, ClientSettings } from '../service/client-services.ts'
import type { FileSystem } from '../storage/file-system.ts'
import { newIncarnation } from '../storage/incarnations.ts'
import { memoryKeyIndexStorage } from '../storage/key-index-storage.ts'
import type { KeyValueStore } from '../storage/key-value-store.ts'
import { MemoryBudget } from '../storage/memory-budget.ts'
import { TEST_GROUP_SETTINGS, testClientSettings } from './default-settings.ts'

export interface BrokerCoreOptions {
  readonly fileSystem: FileSystem
  readonly store: KeyValueStore
  readonly clock: Clock
  /** The directory for the committed offsets. Default: none. */
  readonly dataDirectory?: string
  /** The directory of the partition logs. Default `/data/topics`. */
  readonly topicsDirectory?: string
  /** The directory of the metadata log. Default `/data/metadata`. */
  readonly metadataDirectory?: string
  readonly uncommittedBytesMax?: number
  /** Overrides the settings of {@link testClientSettings}. */
  readonly clients?: Partial<ClientSettings>
  readonly seed?: number
}

export interface LoggedLine {
  readonly level: 'info' | 'warn' | 'error'
  readonly fields: object
  readonly message: string
}

const ADDRESS = { host: '127.0.0.1', port: 9400 }
const MIB = 1024 * 1024
let startCount = 0

export class BrokerCore {
  readonly controller: ControllerClient
  readonly registry: ReplicaRegistry
  readonly environment: PartitionContext
  readonly clients: ClientServices
  readonly status: ProductionCore['status']
  readonly logLines: readonly LoggedLine[]
  /** Replicas reported as lost. */
  readonly lost: readonly LostReplica[]
  readonly #core: ProductionCore

  private constructor(core: ProductionCore, logLines: readonly LoggedLine[], lost: readonly LostReplica[]) {
    this.#core = core
    this.controller = core.controller
    this.registry = core.registry
    this.environment = core.environment
    this.clients = core.clients
    this.status = core.status
    this.logLines = logLines
    this.lost = lost
  }

  static async start(options: BrokerCoreOptions): Promise<BrokerCore> {
    const { fileSystem, store, clock, topicsDirectory, metadataDirectory, seed = 1 } = options
    const logLines: LoggedLine[] = []
    const lost: LostReplica[] = []
    const log = (level: LoggedLine['level']) => (fields: object, message: string) => {
      logLines.push({ level, fields, message })
    }
    // Each start draws different ids, because commands with a reused id are treated as retries.
    const random = seededRandom(seed * 1_000_003 + startCount++)
    const randomBytes = (count: number) => Buffer.from(Array.from({ length: count }, () => Math.floor(random() * 256)))
    const runs = await newIncarnation(store, randomBytes)
    const network = noPeers()
    let foundingId: string | null = null
    const core = await ProductionCore.start({
      identity: () => identityOf(runs, foundingId),
      rack: '',
      controllers: new Map([[1, network.address]]),
      join: [],
      clientAddress: ADDRESS,
      peerAddress: network.address,
      network,
      dataDirectory: options.dataDirectory ?? null,
      topicsDirectory: topicsDirectory ?? '/data/topics',
      metadataDirectory: metadataDirectory ?? '/data/metadata',
      topicDefaults: new Map(),
      fileSystem,
      store,
      clock,
      random,
      randomBytes,
      newClusterId: () => 'test',
      onRegistered: async () => undefined,
      storeFoundingId: async (id) => {
        foundingId = id
      },
      onFatal: (error) => log('error')({ err: error }, 'the broker cannot go on'),
      onReplicaLost: (replica) => lost.push(replica),
      process: () => ({ isStopping: false, notices: [], pid: 1, version: '0', startedAtMs: 0 }),
      limits: {
        partition: {
          uncommittedBytesMax: options.uncommittedBytesMax ?? 32 * MIB,
          producerCountMax: 1000,
          producerIdExpirationMs: 24 * 3600 * 1000,
        },
        flushConcurrencyMax: 8,
        tailCacheBytes: 64 * MIB,
        openFilesMax: 512,
        indexCacheBytes: 64 * MIB,
        catchUpBytesPerSecond: 0,
        retentionCheckMs: 60_000,
        scrubBytesPerSecond: 0,
        scrubIntervalMs: 3_600_000,
        compactionBackoffMs: 1000,
        compactionBytesPerSecond: 0,
        compactionMapBytes: 1024 * 1024,
      },
      keyIndex: { storage: memoryKeyIndexStorage(new MemoryBudget(2 ** 30)), cacheBytes: 2 ** 20 },
      compactionEngine: new InlineCompactionEngine(),
      groups: TEST_GROUP_SETTINGS,
      clients: { ...testClientSettings(), ...options.clients },
      logger: { info: log('info'), warn: log('warn'), error: log('error') },
    })
    return new BrokerCore(core, logLines, lost)
  }

  async createTopic(name: string, partitionCount = 1, configs: Record<string, string> = {}): Promise<void> {
    const command = { name, partitionCount, replicationFactor: 1, configs: new Map(Object.entries(configs)) }
    await this.controller.createTopic(command)
  }

  /** Returns a partition; throws if it is not available. */
  partition(topic: string, partition = 0): Partition {
    const found = this.registry.get(topic, partition)
    if (found instanceof StratalogError) throw found
    return found
  }

  /** Produces a batch and waits for its outcome. */
  produce(topic: string, batch: Buffer, acks: Acks = 'all', timeoutMs = 30_000): Promise<ProduceOutcome> {
    return new Promise((resolve) => this.partition(topic).produce(batch, { acks, timeoutMs }, resolve))
  }

  /** Stops the core. The disk and the store remain usable. */
  stop(): Promise<void> {
    return this.#core.close()
  }
}

function identityOf(runs: readonly string[], foundingId: string | null): PeerIdentity {
  return {
    clusterId: 'test',
    foundingId,
    brokerId: 1,
    directoryId: 'test-directory',
    runs,
    registeredAt: null,
    version: '0',
    featureLevelMax: FEATURE_LEVEL_MAX,
  }
}
