/** Starts a real broker core on the simulation's disk, clock and network. */

import type { Random } from 'raft-ts/testing'
import { BrokerCore } from '../../broker-core.ts'
import { DynamicSettings } from '../../config/dynamic-settings.ts'
import { FEATURE_LEVEL_MAX } from '../../config/feature-levels.ts'
import { loadConfig } from '../../config/load-config.ts'
import { sharedSettingsOf } from '../../config/shared-settings.ts'
import { InlineCompactionEngine } from '../../log/compaction/compaction-work.ts'
import { contradictionNotice } from '../../metadata/committed-records.ts'
import type { PeerIdentity } from '../../peer/peer-network.ts'
import type { EventLog } from '../../runtime/event-log.ts'
import type { SchemaServicesFactory } from '../../service/schemas/lazy-schema-services.ts'
import type { BrokerCoreLimits, BrokerCoreOptions } from '../../startup/broker-core-options.ts'
import { openStore } from '../../startup/open-store.ts'
import { memoryKeyIndexStorage } from '../../storage/key-index-storage.ts'
import { MemoryBudget } from '../../storage/memory-budget.ts'
import { TEST_GROUP_SETTINGS, testClientSettings } from '../default-settings.ts'
import type { JournalCoverage, JournalSimOptions } from './journal/journal-options.ts'
import { prepareForJournal } from './journal/journal-startup.ts'
import type { SimIndexStorage } from './keys/sim-index-storage.ts'
import type { BrokerSimOptions } from './options.ts'
import { type SchemaEnvironment, simulatedSchemaServices } from './schemas/simulated-services.ts'
import type { HostClock } from './sim-clock.ts'
import { METADATA_DIRECTORY, TOPICS_DIRECTORY } from './sim-directories.ts'
import { type NetworkHost, peerAddressOf, type SimNetwork } from './sim-network.ts'
import type { SimProcess } from './sim-process.ts'
import type { SimBucket } from './tiering/sim-bucket.ts'
import { simulatedTiering } from './tiering/simulated-tiering.ts'
import type { World } from './world.ts'

const MEBIBYTE = 1024 * 1024
const LIMITS: BrokerCoreLimits = {
  partition: {
    uncommittedBytesMax: 4 * MEBIBYTE,
    producerCountMax: 1000,
    producerIdExpirationMs: 24 * 3600 * 1000,
  },
  flushConcurrencyMax: 8,
  tailCacheBytes: MEBIBYTE,
  openFilesMax: 100,
  indexCacheBytes: MEBIBYTE,
  catchUpBytesPerSecond: 100 * MEBIBYTE,
  retentionCheckMs: 60_000,
  scrubBytesPerSecond: MEBIBYTE,
  scrubIntervalMs: 5000,
  compactionBackoffMs: 1000,
  compactionBytesPerSecond: 0,
  compactionMapBytes: 1024 * 1024,
}
/** The environment that all hosts share. */
export interface SimEnvironment {
  readonly world: World
  readonly options: BrokerSimOptions
  readonly network: SimNetwork
  readonly journalCoverage: JournalCoverage
  /** Null unless topics are tiered. */
  readonly bucket: SimBucket | null
  /** Null unless clients use the schema registry. */
  readonly schemas: SchemaEnvironment | null
  /** By broker id. Empty unless clients use keys. */
  readonly keyStorages: ReadonlyMap<number, SimIndexStorage>
}

/** The simulated machine on which a broker core runs. */
export interface CoreHost extends NetworkHost {
  readonly cluster: SimEnvironment
  readonly clock: HostClock
  /** The broker through which this one joins the cluster; null if it relies on the list of controllers. */
  readonly joinId: number | null
  /** A broker in its setting `join`, beside the list of controllers. */
  readonly contactId: number | null
  log(level: string, fields: object, message: string): void
}

/** The base of the advertised client ports. Nothing listens on them: simulated clients call brokers directly. */
const CLIENT_PORT = 9400
/** The age at which a broker's metadata counts as stale. It is short enough for a network partition to outlast it. */
const METADATA_AGE_MS_MAX = 5000

/** Short enough for retention to take effect during a run. */
const FREQUENT_RETENTION_CHECK_MS = 2000

function limitsOf(options: BrokerSimOptions, startCount: number): BrokerCoreLimits {
  const { seed, journal, tiering, sites, intent, faults } = options
  const needsRetention =
    tiering !== undefined || sites !== undefined || intent !== undefined || faults.includes('clock-jump')
  const limits = {
    ...LIMITS,
    ...(needsRetention && { retentionCheckMs: FREQUENT_RETENTION_CHECK_MS }),
    ...(journal && { journal: journal.limits, openFilesMax: journal.openFilesMax }),
  }
  // On every second start, Raft groups are dormant (they defer their elections) whenever they can be, as on a broker
  // with thousands of partitions.
  return (seed + startCount) % 2 === 0 ? limits : { ...limits, awakeGroupsMax: 0 }
}

function writePathOf(
  { roundDelayMsMax }: JournalSimOptions,
  process: SimProcess,
  random: Random,
): Pick<BrokerCoreOptions, 'allowJournal' | 'defer' | 'sleep'> {
  return {
    // A simulated directory has no format version.
    allowJournal: async () => undefined,
    defer: (task) => process.defer(random.between(0, roundDelayMsMax), task),
    sleep: (ms) => process.sleep(ms),
  }
}

function schemaServicesOf({ schemas }: SimEnvironment, process: SimProcess): SchemaServicesFactory | undefined {
  return schemas === null ? undefined : simulatedSchemaServices(schemas, process)
}

/** What a broker takes from its own file. */
function fileOptionsOf(
  { intent }: BrokerSimOptions,
  id: number,
  controllerIds: readonly number[],
): Pick<BrokerCoreOptions, 'rack' | 'hostName' | 'profile' | 'dynamicSettings' | 'topicDefaults'> {
  if (intent === undefined) return { rack: '', topicDefaults: new Map() }
  const { rack, host, disk, settings } = intent.brokers[id - 1]!
  const config = loadConfig({ flags: { ...settings, 'broker.id': id } })
  const dynamicSettings = new DynamicSettings(config)
  const profile = { settings: sharedSettingsOf(config), controllerIds, disk, bucket: '' }
  return { rack, hostName: host, profile, dynamicSettings, topicDefaults: dynamicSettings.topicDefaults }
}

function loggerOf(broker: CoreHost): EventLog {
  return {
    info: (fields, message) => broker.log('info', fields, message),
    warn: (fields, message) => broker.log('warn', fields, message),
    error: (fields, message) => {
      broker.log('error', fields, message)
      if (message.startsWith(contradictionNotice(''))) broker.cluster.world.violate('metadata-agrees', message)
    },
  }
}

function keyIndexInMemory(): BrokerCoreOptions['keyIndex'] {
  return { storage: memoryKeyIndexStorage(new MemoryBudget(2 ** 30)), cacheBytes: 2 ** 20 }
}

/** Resolves when the broker has joined its cluster. `onCreated` is called before the core starts any work. */
export async function openCore(
  broker: CoreHost,
  process: SimProcess,
  onCreated: (core: BrokerCore) => void,
): Promise<BrokerCore> {
  const { id, disk, clock, cluster, startCount, joinId, contactId } = broker
  const { world, options: sim } = cluster
  const { fileSystem } = disk
  const random = world.random(10_000 * id + startCount)
  const randomBytes = (count: number) => Buffer.from(Array.from({ length: count }, () => random.below(256)))
  const logger = loggerOf(broker)
  const storage = { store: disk.store, checkpoint: disk.checkpointStorage(), wasUsed: disk.clusterId !== null }
  const local = { fileSystem, metadataDirectory: METADATA_DIRECTORY, randomBytes, logger }
  const marker = sim.journal && (await prepareForJournal(disk))
  const { store, runs } = await openStore({ brokerId: id, ...storage, ...local, ...marker })
  let registeredAt: number | null = null
  // The founding id is the random id chosen when the cluster was first formed. It is not stored on the simulated disk,
  // so that every start recovers it from the metadata log.
  let foundingId: string | null = null
  const identity = (): PeerIdentity => ({
    clusterId: disk.clusterId,
    foundingId,
    brokerId: id,
    directoryId: disk.directoryId,
    runs,
    registeredAt,
    version: 'simulated',
    featureLevelMax: (startCount === 1 && sim.initialFeatureLevel) || FEATURE_LEVEL_MAX,
  })
  const controllerIds = joinId === null ? Array.from({ length: sim.controllerCount }, (_, i) => i + 1) : []
  const options: BrokerCoreOptions = {
    identity,
    ...fileOptionsOf(sim, id, controllerIds),
    site: broker.site,
    controllers: new Map(controllerIds.map((each) => [each, peerAddressOf(each)])),
    join: [joinId ?? contactId ?? []].flat().map(peerAddressOf),
    clientAddress: { host: 'sim', port: CLIENT_PORT + id },
    peerAddress: peerAddressOf(id),
    network: cluster.network.open(broker, process, identity, sim.journal !== undefined),
    ...(sim.journal && writePathOf(sim.journal, process, world.random(10_000 * id + 5000 + startCount))),
    dataDirectory: null,
    topicsDirectory: TOPICS_DIRECTORY,
    ...local,
    store,
    clock: clock.forProcess(process),
    random: () => random.next(),
    newClusterId: () => `cluster-${random.below(2 ** 31).toString(16)}`,
    onRegistered: async (clusterId, metadataOffset) => {
      registeredAt = metadataOffset
      disk.clusterId = clusterId
    },
    storeFoundingId: async (id) => {
      foundingId = id
    },
    ...(broker.site !== undefined && { onRemoved: (error) => process.fail(error) }),
    onFatal: (error) => process.fail(error as Error),
    process: () => ({ pid: startCount, version: 'simulated', startedAtMs: 0, isStopping: false, notices: [] }),
    limits: limitsOf(sim, startCount),
    createTiering: sim.tiering && simulatedTiering(cluster.bucket!.connect(process), sim.tiering),
    metadataAgeMsMax: sim.tracksMetadataAge ? () => METADATA_AGE_MS_MAX : null,
    balance: sim.balance,
    keyIndex: cluster.keyStorages.get(id)?.settingsFor(process) ?? keyIndexInMemory(),
    compactionEngine: new InlineCompactionEngine(),
    groups: TEST_GROUP_SETTINGS,
    clients: { ...testClientSettings(), createSchemaServices: schemaServicesOf(cluster, process) },
  }
  return await BrokerCore.start(options, onCreated)
}
