/** Options of a broker's core. */
import type { InvariantError, StratalogError } from '@stratalog/proto'
import type { BalanceLimits } from './cluster/balance/cluster-balancer.ts'
import type { ProcessInfo } from './cluster/broker-report.ts'
import type { SettingsFollower } from './config/dynamic-settings.ts'
import type { TopicDefaults } from './config/topic-config.ts'
import type { GroupConfig } from './coordinator/consumer-groups/group-types.ts'
import type { CompactionEngine } from './log/compaction-work.ts'
import type { LostReplica, PartitionLimits } from './partition/partition-types.ts'
import type { ListenerAddresses } from './peer/listener-addresses.ts'
import type { PeerAddress, PeerIdentity, PeerNetwork } from './peer/peer-port.ts'
import type { CertificateExpiry } from './runtime/certificate-files.ts'
import type { CertificateIdentity } from './runtime/certificate-identity.ts'
import type { Clock } from './runtime/clock.ts'
import type { EventLog } from './runtime/event-log.ts'
import type { Live } from './runtime/live.ts'
import type { ClientSettings } from './service/client-services.ts'
import type { FileSystem } from './storage/file-system.ts'
import type { KeyValueStore } from './storage/key-value-store.ts'

export interface BrokerCoreLimits {
  readonly partition: PartitionLimits
  readonly flushConcurrencyMax: number
  readonly tailCacheBytes: number
  readonly openFilesMax: number
  readonly indexCacheBytes: number
  readonly catchUpBytesPerSecond: Live<number>
  readonly retentionCheckMs: number
  /** 0 = no background check. */
  readonly scrubBytesPerSecond: Live<number>
  /** ms from the end of a check to the start of the next one of the same replica. */
  readonly scrubIntervalMs: Live<number>
  /** ms between two searches for work. */
  readonly compactionBackoffMs: Live<number>
  /** Bytes read and written; 0 = no limit. */
  readonly compactionBytesPerSecond: Live<number>
  /** Size of the map of keys. */
  readonly compactionMapBytes: Live<number>
  /** With more Raft groups at its start a broker leaves their elections for later, see DormantGroups. Default 1000. */
  readonly awakeGroupsMax?: number
  /** Free space reserved for operations that free more; null: depends on the size of the disk. */
  readonly diskReserveBytes?: number | null
}

export interface GroupSettings {
  readonly config: GroupConfig
  readonly transactionTimeoutMaxMs: Live<number>
  readonly transactionalIdExpirationMs: Live<number>
  /** For the offsets topic, if this broker has it created. */
  readonly partitionCount: number
  /** Smallest growth of a partition between two checkpoints. */
  readonly checkpointBytesMin: number
}

export interface BrokerCoreOptions {
  /** The cluster id and the founding id are set once they are known. */
  readonly identity: () => PeerIdentity
  readonly rack: string
  /** The first controllers of the cluster, with peer addresses. */
  readonly controllers: ReadonlyMap<number, PeerAddress>
  /** Peer addresses of brokers whose cluster this one is to join. */
  readonly join: readonly PeerAddress[]
  /** Advertised to clients. */
  readonly clientAddress: PeerAddress
  /** Learns where clients reach the other brokers at further listeners. */
  readonly listeners?: ListenerAddresses
  /** Advertised to brokers. */
  readonly peerAddress: PeerAddress
  /** Bound, not yet started. */
  readonly network: PeerNetwork
  /** Folder for the file of committed offsets; null: none is written. */
  readonly dataDirectory: string | null
  readonly topicsDirectory: string
  readonly metadataDirectory: string
  readonly topicDefaults: TopicDefaults
  /** Learns what was set while brokers ran. */
  readonly dynamicSettings?: SettingsFollower
  readonly fileSystem: FileSystem
  readonly store: KeyValueStore
  readonly clock: Clock
  /** Returns numbers in [0, 1). */
  readonly random: () => number
  readonly randomBytes: (count: number) => Buffer
  /** Used if this broker creates the cluster. */
  readonly newClusterId: () => string
  /** The feature level that the settings need if this broker creates the cluster; default 1. */
  readonly neededLevel?: number
  /**
   * Stores the cluster id and the metadata offset of the registration; both are presented to other brokers from then
   * on. The cluster id is durable when it resolves. Errors: as DataDirectory.belongTo.
   */
  readonly onRegistered: (clusterId: string, metadataOffset: number) => Promise<void>
  /** See FoundingOptions.storeFoundingId. */
  readonly storeFoundingId: (foundingId: string) => Promise<void>
  /** The broker must stop. */
  readonly onFatal: (error: unknown) => void
  /** This broker was decommissioned and must stop serving. Called at most once, possibly during the start. */
  readonly onRemoved?: (error: StratalogError) => void
  /** Must end the process, which can no longer vouch for its data. Default: {@link onFatal}. */
  readonly onInvariantBroken?: (error: InvariantError) => void
  /** For tests. */
  readonly onReplicaLost?: (lost: LostReplica) => void
  readonly process: () => ProcessInfo
  /** What is wrong with the broker outside the core, each a sentence. */
  readonly problems?: () => readonly string[]
  /** In use for TLS. */
  readonly certificates?: () => readonly CertificateExpiry[]
  /** The certificate that this broker presents to its peers; null without TLS between brokers. */
  readonly peerCertificate?: () => CertificateIdentity | null
  /** See MetadataFreshnessOptions.ageMsMax; default null. */
  readonly metadataAgeMsMax?: (() => number) | null
  readonly limits: BrokerCoreLimits
  /** How the cluster is balanced while this broker is the active controller. */
  readonly balance?: BalanceLimits
  /** Runs compaction rounds. */
  readonly compactionEngine: CompactionEngine
  readonly groups: GroupSettings
  readonly clients: ClientSettings
  readonly logger: EventLog
  /** Ends a start that waits for other brokers. */
  readonly signal?: AbortSignal
}
