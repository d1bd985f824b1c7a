/**
 * Requests and results of AdminClient, as plain values. End offsets are exclusive. Topic ids are 32 hexadecimal digits.
 */
import type { ClusterProblem, Incident, StratalogError, TopicPartition } from '@stratalog/proto'
import type { BrokerAddress } from '../connection/address.ts'

export interface CallOptions {
  readonly signal?: AbortSignal | undefined
  /**
   * Timeout of the whole call, including connecting and retries, in ms. Default: the client's
   * `requestTimeoutMs`.
   */
  readonly timeoutMs?: number | undefined
}

/** For queries whose callers may prefer a prompt partial result or error, as a monitor does. */
export interface RetriedCallOptions extends CallOptions {
  /** How long to retry while a leader or coordinator is unavailable, in ms; 0 = no retry. Default: until the timeout. */
  readonly retryTimeoutMs?: number | undefined
}

interface ChangeRequest {
  /** Validates the change without applying it. */
  readonly validateOnly?: boolean | undefined
}

/** Values by key. Numbers, bigints and booleans are sent as their text. */
export type ConfigValues = Readonly<Record<string, string | number | bigint | boolean>>

export interface NewTopic extends ChangeRequest {
  /** 1..249 of the characters a-z A-Z 0-9 . _ - */
  readonly name: string
  /** 1..10,000; default: the broker's setting. */
  readonly partitionCount?: number | undefined
  /** 1..number of brokers; default: the broker's setting. */
  readonly replicationFactor?: number | undefined
  readonly configs?: ConfigValues | undefined
  /** Returns an existing topic of this name unchanged, instead of failing with TOPIC_ALREADY_EXISTS. Default: false. */
  readonly ifNotExists?: boolean | undefined
}

export interface ListOffsetsOptions extends RetriedCallOptions {
  /** With `uncommitted`, `latest` and `visibleEnd` lie after the records of open transactions. Default: `committed`. */
  readonly isolation?: 'committed' | 'uncommitted' | undefined
}

export interface DeleteTopicOptions extends CallOptions {
  /** Deletes without a grace period, so that the topic cannot be undeleted. Default: false. */
  readonly permanent?: boolean | undefined
}

/** A deleted topic that can be undeleted. Times are ms since 1970. */
export interface DeletedTopic {
  readonly name: string
  readonly topicId: string
  readonly partitionCount: number
  readonly deletedAtMs: number
  /** The end of the grace period. Lack of disk space can end it earlier. */
  readonly expiresAtMs: number
  /** The brokers that no longer have their replicas. Undeleting the topic rebuilds those from the others. */
  readonly lostBrokerIds: readonly number[]
}

export interface TopicFork extends Pick<NewTopic, 'name' | 'validateOnly'> {
  /** The tiered topic to fork. */
  readonly source: string
  /** Default: that of the source. */
  readonly replicationFactor?: number | undefined
  /** These replace settings of the source. The others are copied, except a non-empty `table.location`. */
  readonly configs?: NewTopic['configs']
}

export interface TopicPurge extends ChangeRequest {
  /** The name that the topic had when it was deleted. */
  readonly name: string
  /** Required if several deleted topics have this name. */
  readonly topicId?: string | undefined
}

export interface TopicUndeletion extends TopicPurge {
  /** The name to restore the topic under. Default: its former name. */
  readonly newName?: string | undefined
}

export interface ReplicationFactorChange extends ChangeRequest {
  readonly name: string
  /** 1..number of brokers. */
  readonly replicationFactor: number
}

/** Changes to a topic's configuration, applied atomically. */
export interface TopicConfigChange extends ChangeRequest {
  readonly set?: ConfigValues | undefined
  /** Keys to reset to the broker's default. */
  readonly unset?: readonly string[] | undefined
}

export interface ConfigEntry {
  readonly key: string
  readonly value: string
  readonly source: 'default' | 'broker' | 'topic'
  readonly documentation: string
  /** `no effect`, or `in effect: VALUE` if the broker applies another value. Absent otherwise. */
  readonly note?: string
}

/** Run-time changes to broker settings, applied atomically. */
export interface BrokerConfigChange extends ChangeRequest {
  readonly set?: ConfigValues | undefined
  /** Keys whose override is removed, so that the broker's own flag, environment variable or file applies again. */
  readonly unset?: readonly string[] | undefined
}

export interface BrokerConfigEntry {
  readonly key: string
  /** `null` for a secret. */
  readonly value: string | null
  /**
   * The origin of the value: an override for this broker or for all brokers, the startup configuration, or the default.
   */
  readonly source: 'broker' | 'all-brokers' | 'start' | 'default'
  /** Whether it can be changed while the broker runs. */
  readonly changeable: boolean
  readonly documentation: string
}

/**
 * The log start, the visible end (one past the last committed record), the record with the largest timestamp, or the
 * first record at or after a time.
 */
export type OffsetPosition = 'earliest' | 'latest' | 'max-timestamp' | { readonly timestamp: number }

export interface OffsetQuery extends TopicPartition {
  readonly position: OffsetPosition
}

/** A result from a partition's leader. If `error` is set, the other fields are meaningless. */
interface LeaderResult extends TopicPartition {
  readonly error: StratalogError | null
  readonly leaderEpoch: number
  readonly logStartOffset: number
  /** One past the last committed record. */
  readonly visibleEnd: number
  /** End of the committed log. Control batches and open transactions can put it beyond `visibleEnd`. */
  readonly highWatermark: number
}

export interface OffsetResult extends LeaderResult {
  /** `null` if there is no record at or after the requested time. */
  readonly offset: number | null
  /** Timestamp of that record, ms since 1970, or `null`. */
  readonly timestamp: number | null
  /** The first offset of the oldest open transaction, or the high watermark. */
  readonly lastStableOffset?: number
}

/** A range of a partition, to be cut into splits for parallel readers. */
export interface SplitQuery extends TopicPartition {
  /** The topic must have this id. Default: any. */
  readonly topicId?: string | undefined
  /** Default: the log start. */
  readonly startOffset?: number | undefined
  /** At most the high watermark. Default: the visible end. */
  readonly endOffset?: number | undefined
  /** Approximate bytes of a split. Default: one split. */
  readonly targetBytes?: number | undefined
}

/** An offset range that begins and ends at batch boundaries, except at the start and end of the queried range. */
export interface PartitionSplit {
  readonly startOffset: number
  readonly endOffset: number
  /** Approximate size of this range in the segment files. */
  readonly bytes: number
  /** Leader epoch of the batch that holds `startOffset`. */
  readonly leaderEpoch: number
}

export interface SplitResult extends LeaderResult {
  readonly topicId: string
  /** In order, without gaps; none for an empty range. */
  readonly splits: readonly PartitionSplit[]
}

export interface RecordDeletion extends TopicPartition, ChangeRequest {
  /** First offset to keep, at most the visible end; null: delete all committed records. */
  readonly beforeOffset: number | null
  /** The topic must have this id. Default: any. */
  readonly topicId?: string | undefined
}

export interface RecordDeletionResult {
  readonly logStartOffset: number
  readonly previousLogStartOffset: number
  /** One past the last committed record. */
  readonly visibleEnd: number
}

export interface BrokerDescription {
  readonly address: BrokerAddress | null
  readonly brokerId: number
  /** Failure domain; empty when none is set. */
  readonly rack: string
  /** The machine on which it runs: its `broker.host`, or else the host of its address. */
  readonly hostName?: string
  /** Its `broker.site`. This field and `standby` are absent if it has none. */
  readonly site?: string
  /** Whether it is in the standby site. False during a switch, which needs both sites. */
  readonly standby?: boolean
  readonly state: 'running' | 'draining' | 'decommissioning' | 'unreachable' | 'unknown'
  /** Whether the broker is in maintenance, so that it leads no partition and gets no new replicas. */
  readonly drained: boolean
  /** The broker's replicas are being moved away, after which it leaves the cluster. */
  readonly decommissioning: boolean
  /** The process id. This field and the numbers that follow are 0 when the broker is unreachable. */
  readonly pid: number
  readonly leaderCount: number
  readonly replicaCount: number
  readonly logBytes: number
  /** ms since 1970. */
  readonly startedAtMs: number
  /** The broker's release version; empty when the broker is unreachable. */
  readonly version: string
  /** Descriptions of the broker's problems. */
  readonly problems: readonly string[]
  /** Free space on the disk that holds the data directory. This field and `diskBytes` are 0 when unknown. */
  readonly diskFreeBytes: number
  readonly diskBytes: number
  /** The highest feature level that the broker supports; 0 when unknown. */
  readonly featureLevelMax: number
  /**
   * The time when the broker became unreachable, in ms since 1970; `null` if it is reachable or the time is unknown.
   */
  readonly unreachableSinceAtMs: number | null
}

export interface PartitionCounts {
  readonly total: number
  /** Partitions without a leader, which can be neither written nor read. */
  readonly leaderless: number
  /** Partitions with fewer live, caught-up replicas than they should have. */
  readonly underReplicated: number
  /** Partitions whose replicas are being reassigned. */
  readonly moving: number
  /** The number of partitions that would lose their majority if one more broker failed, in the worst case. */
  readonly fragile: number
}

/** The cluster as one broker sees it. */
export interface ClusterDescription {
  readonly clusterId: string
  /**
   * A random id assigned when the cluster was founded. It never changes, and distinguishes clusters that have the same
   * `cluster.id`.
   */
  readonly foundingId?: string
  /** The number of recoveries of the controllers, including promotions. */
  readonly recoveryCount?: number
  /** The active controller; `null` when unknown. */
  readonly controllerId: number | null
  /** The broker that responded. */
  readonly brokerId: number
  readonly version: string
  readonly brokers: readonly BrokerDescription[]
  /** The root causes of the cluster's problems, the worst first. */
  readonly causes: readonly ClusterProblem[]
  /** The recoveries of the last three days, newest first. They do not make the cluster unhealthy. */
  readonly incidents: readonly Incident[]
  /** Descriptions of the symptoms; empty when the cluster is healthy. */
  readonly problems: readonly string[]
  /** The number of further partitions with problems that `problems` does not list. */
  readonly untoldProblemCount: number
  /** Informational messages that are not problems, such as ACLs that are not enforced yet. */
  readonly notices: readonly string[]
  readonly metadataOffset: number
  readonly partitions: PartitionCounts
  /** Decides which formats the brokers may write; see `upgradeCluster`. */
  readonly featureLevel: number
  /**
   * How many more failures of each kind, whichever they are, leave all partitions and the metadata available. `zones` is
   * `null` if no broker has a rack. Absent if the broker hides the problems.
   */
  readonly tolerance?: { readonly brokers: number; readonly hosts: number; readonly zones: number | null }
}

export interface UpgradeOptions extends ChangeRequest {
  /** Default: the highest level that every broker supports. */
  readonly featureLevel?: number
}

export interface FeatureLevelChange {
  readonly featureLevel: number
  readonly previousFeatureLevel: number
  /** A sentence for each setting whose effective value the upgrade changes. Absent if there is none. */
  readonly changes?: readonly string[]
}

/** A replica, as the leader sees it. */
export interface ReplicaDescription {
  readonly brokerId: number
  /** 0 for the broker's first replica of the partition; incremented each time the replica is lost and rebuilt. */
  readonly generation: number
  /** A learner is still catching up and does not vote yet. A missing replica should exist but does not. */
  readonly role: 'leader' | 'voter' | 'learner' | 'missing'
  /** `null` when unknown. */
  readonly logEndOffset: number | null
  /** Offsets behind the leader; `null` when unknown. */
  readonly lagOffsets: number | null
  readonly live: boolean
  readonly caughtUp: boolean
}

export interface LeaderDescription {
  /** `null` when there is no leader. */
  readonly leaderId: number | null
  readonly leader: BrokerAddress | null
  /** 0 if the partition has never had a leader. */
  readonly leaderEpoch: number
}

export type PartitionProblem = 'leaderless' | 'under-replicated' | 'damaged' | 'disk-full'

/** A partition as the responding broker knows it. */
export interface PartitionState extends LeaderDescription {
  readonly partition: number
  /** Brokers that will hold the partition once the current move is done; empty when there is none. */
  readonly targetReplicas: readonly number[]
  /**
   * The log start offset. This field and the two end offsets are `null` if the broker has no replica. In the result of
   * `describePartitions`, they are also `null` if no leader responds.
   */
  readonly logStartOffset: number | null
  /** End of the committed log. */
  readonly highWatermark: number | null
  /** One past the last committed record. */
  readonly visibleEnd: number | null
  /** Bytes of segment files. */
  readonly logBytes: number
  readonly segmentCount: number
}

export interface PartitionDescription extends PartitionState {
  readonly topic: string
  /** All replicas that exist or should, the preferred leader first. */
  readonly replicas: readonly ReplicaDescription[]
  /** The non-voting replicas in the standby site, which are not among `replicas`. Absent if there are none. */
  readonly standbys?: readonly ReplicaDescription[]
  readonly problems: readonly PartitionProblem[]
  /**
   * The number of records. It is too high after compaction, after aborted transactions, and if more than 32 elections
   * and transactions lie between them. Absent if no leader responds.
   */
  readonly recordCount?: number
  /** Absent unless the partition is tiered and its leader responds. */
  readonly tiers?: PartitionTiers
}

/** Where the records of a tiered partition are stored. */
export interface PartitionTiers {
  /** The first offset on the leader's disk. */
  readonly localStartOffset: number
  /** The end of the history in the bucket (exclusive); `null` before the first upload. */
  readonly remoteEndOffset: number | null
  readonly remoteBytes: number
}

export interface PartitionSelection {
  readonly topics?: readonly string[] | undefined
  readonly includeInternal?: boolean | undefined
  readonly onlyProblems?: boolean | undefined
}

export interface PartitionMove extends TopicPartition, ChangeRequest {
  /** Broker ids, the preferred leader first. */
  readonly replicas: readonly number[]
}

/** The ids of the brokers that hold a partition's replicas. */
export interface PartitionPlacement {
  readonly replicas: readonly number[]
  /** Empty when the partition is not being moved. */
  readonly targetReplicas: readonly number[]
}

export interface DrainOptions extends ChangeRequest {
  /** Ends maintenance instead of starting it. */
  readonly undo?: boolean | undefined
  /** Proceeds even if a partition loses its quorum. */
  readonly force?: boolean | undefined
}

export interface DecommissionOptions extends ChangeRequest {
  /** Cancels the decommissioning instead of starting it. */
  readonly cancel?: boolean | undefined
}

export interface QuorumDescription extends Omit<LeaderDescription, 'leader'> {
  /** End of the committed log. */
  readonly highWatermark: number
  /** The controllers. */
  readonly voters: readonly ReplicaDescription[]
  /** Brokers that follow the metadata log without a vote. */
  readonly observers: readonly ReplicaDescription[]
}

export interface PlainRecord {
  readonly key?: Uint8Array | string | null | undefined
  /** null is a tombstone in a compacted topic. */
  readonly value: Uint8Array | string | null
  readonly headers?: readonly { readonly key: string; readonly value: Uint8Array | string | null }[] | undefined
  /** ms since 1970; default: the broker's clock. */
  readonly timestamp?: number | undefined
}

/**
 * Records for `produceRecords`, which is not idempotent and never retries. Use a producer for more than a few records.
 */
export interface PlainProduce {
  readonly topic: string
  /** Default: by key; one random partition for all records without a key. */
  readonly partition?: number | undefined
  readonly records: readonly PlainRecord[]
  readonly acks?: 'all' | 'leader' | undefined
}

/**
 * Where a record is stored when it is acknowledged: in the leader's page cache (`memory`), in the page caches of a
 * majority (`replicated`), or on the disks of a majority (`fsynced`).
 */
export type Durability = 'memory' | 'replicated' | 'fsynced'

export interface PlainAck {
  readonly partition: number
  readonly error: StratalogError | null
  /** `null` when the record failed. */
  readonly offset: number | null
  readonly timestamp: number
  readonly durability: Durability
}

export interface BrokerHost {
  readonly brokerId: number
  /** Why the host could not be described, or null. If it is set, the other fields are unknown. */
  readonly error: StratalogError | null
  /** Clock skew relative to the responding broker; accurate to half the round-trip time. */
  readonly clockAheadMs: number
  readonly roundTripMs: number
  /** The number of open files. This field and the numbers that follow are 0 when unknown. */
  readonly openFiles: number
  readonly openFilesMax: number
  readonly threadPoolSize: number
  readonly nodeVersion: string
  readonly platform: string
  readonly cpuCount: number
  readonly processMemoryBytes: number
  readonly hostMemoryBytes: number
  readonly certificates: ReadonlyArray<{ readonly setting: string; readonly expiresAtMs: number }>
  /** The settings that are set explicitly. Secret values appear as `(hidden)`. */
  readonly settings: Readonly<Record<string, string>>
}

export interface HostsDescription {
  /** The responding broker, and its clock in ms since 1970. */
  readonly brokerId: number
  readonly nowMs: number
  readonly hosts: readonly BrokerHost[]
}
