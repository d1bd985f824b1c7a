/** Options of {@link BrokerCore}. */

import type { InvariantError, StratalogError } from '@stratalog/proto'
import type { ProcessInfo } from '../cluster/broker-report.ts'
import type { BalanceLimits } from '../cluster/cluster-reconciler.ts'
import type { RefreshableSettings } from '../config/dynamic-settings.ts'
import type { BrokerProfile } from '../config/shared-settings.ts'
import type { TopicDefaults } from '../config/topic-config.ts'
import type { GroupConfig } from '../coordinator/consumer-groups/group-types.ts'
import type { KeyIndexSettings } from '../keys/key-indexes.ts'
import type { CompactionEngine } from '../log/compaction/compaction-work.ts'
import type { JournalLimits } from '../log/journal/journal-limits.ts'
import type { LostReplica, PartitionLimits } from '../partition/partition-types.ts'
import type { ListenerAddresses } from '../peer/listener-addresses.ts'
import type { PeerAddress, PeerIdentity, PeerNetwork } from '../peer/peer-network.ts'
import type { CertificateExpiry } from '../runtime/certificate-files.ts'
import type { CertificateIdentity } from '../runtime/certificate-identity.ts'
import type { Clock } from '../runtime/clock.ts'
import type { EventLog } from '../runtime/event-log.ts'
import type { Live } from '../runtime/live.ts'
import type { ReportedProblem } from '../runtime/reported-problem.ts'
import type { ClientSettings } from '../service/client-services.ts'
import type { FileSystem } from '../storage/file-system.ts'
import type { KeyValueStore } from '../storage/key-value-store.ts'
import type { TieringFactory } from './tiered-storage.ts'

/** A `Live` limit can change at runtime: it is either a constant or a function that returns the current value. */
export interface BrokerCoreLimits {
  readonly partition: PartitionLimits
  readonly flushConcurrencyMax: number
  readonly tailCacheBytes: number
  readonly openFilesMax: number
  readonly indexCacheBytes: number
  readonly catchUpBytesPerSecond: Live<number>
  /** Default: none. */
  readonly memoryLimitBytes?: number | undefined
  readonly retentionCheckMs: number
  /** 0 disables the background corruption scan. */
  readonly scrubBytesPerSecond: Live<number>
  /** ms from the end of one scan of a replica to the start of its next. */
  readonly scrubIntervalMs: Live<number>
  /** ms between checks for partitions that are due for compaction. */
  readonly compactionBackoffMs: Live<number>
  /** The compaction rate limit, counting bytes both read and written; 0 = no limit. */
  readonly compactionBytesPerSecond: Live<number>
  /** Size of the compaction key map. */
  readonly compactionMapBytes: Live<number>
  /** A broker that starts with more Raft groups than this defers their elections; see DormantGroups. Default 1000. */
  readonly awakeGroupsMax?: number
  /** Disk space reserved for operations that free space; null derives it from the disk size. */
  readonly diskReserveBytes?: number | null
  /** The number of brokers that share the disk. Default 1. */
  readonly diskBrokerCount?: number
  /** Default: those for the disk's measured rate. */
  readonly journal?: JournalLimits
}

export interface GroupCoordinatorSettings {
  readonly config: GroupConfig
  readonly transactionTimeoutMaxMs: Live<number>
  readonly transactionalIdExpirationMs: Live<number>
  /** Partition count of the offsets topic. Used only if this broker triggers the topic's creation. */
  readonly partitionCount: number
  /** Minimum number of bytes appended to a coordinator's partition between two checkpoints. */
  readonly checkpointBytesMin: number
}

export interface BrokerCoreOptions {
  /** Returns this broker's identity. The cluster id and founding id (see `storeFoundingId`) are added once known. */
  readonly identity: () => PeerIdentity
  readonly rack: string
  /** The setting `broker.site`; absent for none. */
  readonly site?: string | undefined
  /** Returns this broker's value of `standby.replicas`. Default: that of the setting. */
  readonly standbyReplicaCount?: () => number
  /** The setting `broker.host`. Default: none. */
  readonly hostName?: string
  /** Default: that of a broker without settings. */
  readonly profile?: BrokerProfile
  /** The cluster's initial controllers and their peer addresses. */
  readonly controllers: ReadonlyMap<number, PeerAddress>
  /** Peer addresses of brokers in the cluster to join. */
  readonly join: readonly PeerAddress[]
  /** Advertised to clients. */
  readonly clientAddress: PeerAddress
  /** Tracks the addresses of other brokers' additional listeners. */
  readonly listeners?: ListenerAddresses
  /** Advertised to brokers. */
  readonly peerAddress: PeerAddress
  /** The peer network, already bound to its port but not yet started. */
  readonly network: PeerNetwork
  /** Directory for the committed offsets file; null disables the file. */
  readonly dataDirectory: string | null
  /** See CommitLoopOptions.defer. */
  readonly defer?: ((task: () => void) => void) | undefined
  /** See DataDirectory.allowJournal. Without it, the broker uses no journal. */
  readonly allowJournal?: (() => Promise<void>) | undefined
  /** See JournalOptions.sleep. Default: a timer of the process. */
  readonly sleep?: (ms: number) => Promise<void>
  /** See DataDirectory.ignoresCase. Default: false. */
  readonly ignoresCase?: boolean
  readonly topicsDirectory: string
  readonly metadataDirectory: string
  readonly topicDefaults: TopicDefaults
  /** Receives the dynamic settings. */
  readonly dynamicSettings?: RefreshableSettings
  readonly fileSystem: FileSystem
  readonly store: KeyValueStore
  readonly clock: Clock
  /** Returns numbers in [0, 1). */
  readonly random: () => number
  readonly randomBytes: (count: number) => Buffer
  /** Used if this broker creates the cluster. */
  readonly newClusterId: () => string
  /**
   * Stores the cluster id and the metadata offset of this broker's registration. The broker presents both to its peers
   * from then on. The cluster id is durable when the promise resolves.
   * Errors: any error of DataDirectory.storeClusterId.
   */
  readonly onRegistered: (clusterId: string, metadataOffset: number) => Promise<void>
  /**
   * Stores the founding id, a random id chosen when the cluster was formed; see FoundingIdStoreOptions.storeFoundingId.
   */
  readonly storeFoundingId: (foundingId: string) => Promise<void>
  /** Called on an error that requires the broker to stop. */
  readonly onFatal: (error: unknown) => void
  /** Called if this broker was decommissioned and must stop serving. Called at most once, possibly during startup. */
  readonly onRemoved?: (error: StratalogError) => void
  /** Called on a broken invariant. Must exit the process, as its state cannot be trusted. Default: {@link onFatal}. */
  readonly onInvariantBroken?: (error: InvariantError) => void
  /** For tests: called when a replica is lost. */
  readonly onReplicaLost?: (lost: LostReplica) => void
  readonly process: () => ProcessInfo
  /** Health problems detected outside the core, one sentence each. */
  readonly problems?: () => readonly ReportedProblem[]
  /** The TLS certificates in use. */
  readonly certificates?: () => readonly CertificateExpiry[]
  /** Whether a certificate in use is expired or not yet valid. Undefined without TLS. */
  readonly hasExpiredCertificate?: (() => boolean) | undefined
  /** The certificate that this broker presents to its peers; null without TLS between brokers. */
  readonly peerCertificate?: () => CertificateIdentity | null
  /** The age at which the metadata counts as stale; see MetadataFreshnessOptions.ageMsMax. Default null. */
  readonly metadataAgeMsMax?: (() => number) | null
  readonly limits: BrokerCoreLimits
  /** Limits for balancing while this broker is the active controller. */
  readonly balance?: BalanceLimits
  /** Runs compaction rounds. */
  readonly compactionEngine: CompactionEngine
  /** Creates tiered storage. Undefined if the broker has no bucket. */
  readonly createTiering?: TieringFactory | undefined
  readonly keyIndex: KeyIndexSettings
  readonly groups: GroupCoordinatorSettings
  readonly clients: ClientSettings
  readonly logger: EventLog
  /** Default: `logger`. */
  readonly auditLogger?: EventLog
  /** Aborts a start that is waiting for other brokers. */
  readonly signal?: AbortSignal
}
