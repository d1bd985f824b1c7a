/** Types for the cluster state that is not in the metadata: leaders, live brokers and replica status. */
import type { BrokerProfile } from '../config/shared-settings.ts'
import type { StandbyLag } from '../replication/standby-members.ts'
import type { DiskSpaceLevel } from '../storage/disk-space.ts'
import type { DiskSpace } from '../storage/file-system.ts'
import type { DiskFault } from './disk-assessment.ts'

/** Identifies a partition by topic id instead of name. */
export interface TopicIdPartition {
  /** 32 hexadecimal digits. */
  readonly topicId: string
  readonly partition: number
}

export interface DeleteRecordsRequest extends TopicIdPartition {
  /** First offset to keep; null to delete all committed records. */
  readonly beforeOffset: number | null
  /** Whether to only validate the request, without deleting anything. */
  readonly validateOnly: boolean
}

export interface PartitionLeader {
  /** Null when no leader is known. */
  readonly leaderId: number | null
  /** 0 if the partition never had a leader. */
  readonly leaderEpoch: number
}

/** This broker's view of partition leadership. */
export interface PartitionLeaders {
  /**
   * Returns a partition's leader, in O(1): from Raft if this broker holds a replica, and from the leaders'
   * announcements otherwise. The epoch that is returned for a partition never decreases.
   */
  leaderOf(topicId: string, partition: number): PartitionLeader
  /**
   * Calls `listener`, which must be cheap, whenever a result of {@link leaderOf} may have changed. Returns the
   * unsubscribe function.
   */
  onChange(listener: () => void): () => void
}

/** The locally known state of a registered broker. */
export interface BrokerLiveness {
  /** True for this broker and for brokers that it is connected to. */
  readonly isUp: boolean
  /** Whether the broker is drained for maintenance: it gives up its leaderships and receives no new replicas. */
  readonly isDrained: boolean
  /** Whether the broker's replicas are being moved away so that it can be removed permanently. */
  readonly isDecommissioning: boolean
}

/** The status that a broker reports about itself. */
export interface BrokerReport {
  readonly isStopping: boolean
  readonly pid: number
  /** The broker's release, such as 0.1.0. */
  readonly version: string
  /** Start time of the broker, in ms since 1970. */
  readonly startedAtMs: number
  readonly leaderCount: number
  readonly replicaCount: number
  /** Bytes of segment files. */
  readonly logBytes: number
  /** Problem descriptions, one sentence each. */
  readonly problems: readonly string[]
  /** The disk of its data directory; absent until it has been measured. */
  readonly disk?: DiskSpace | undefined
  /** Informational messages, one sentence each. */
  readonly notices: readonly string[]
  /** The problems in structured form. */
  readonly health: BrokerHealth
  readonly profile?: BrokerProfile | undefined
}

/** A broker's own problems, and the brokers that it has lost contact with. */
export interface BrokerHealth {
  readonly lost: readonly LostBroker[]
  /** The state of the broker's free disk space; null until the disk was measured. */
  readonly room: DiskSpaceForecast | null
  /** Replicas that the broker should serve but cannot; truncated if there are many. */
  readonly damaged: readonly UnservedReplica[]
  /** The number of such replicas before truncation. */
  readonly damagedCount: number
  /** One sentence that explains why all of the broker's replicas are being rebuilt; null if they are not. */
  readonly rebuild: string | null
  /** Other problems, one sentence each. */
  readonly others: readonly string[]
  /** The ReportedProblemKind of each of `others`. */
  readonly otherKinds: readonly string[]
  readonly diskFault?: ReportedDiskFault | undefined
}

export interface ReportedDiskFault extends DiskFault {
  /** The data directory, which identifies the disk. */
  readonly directory: string
  /** When the fault began, in ms since 1970. */
  readonly sinceMs: number
}

export const NO_PROBLEMS: BrokerHealth = {
  lost: [],
  room: null,
  damaged: [],
  damagedCount: 0,
  rebuild: null,
  others: [],
  otherKinds: [],
}

export interface LostBroker {
  readonly brokerId: number
  /** Time at which contact was lost, in ms since 1970. */
  readonly sinceMs: number
}

export interface DiskSpaceForecast {
  readonly level: DiskSpaceLevel
  /** Time at which the space level fell below `ample`, in ms since 1970; null while it is `ample`. */
  readonly sinceMs: number | null
  /** Estimated time at which the broker will reject writes, in ms since 1970; null if the disk is not filling up. */
  readonly fullAtMs: number | null
}

export interface UnservedReplica {
  readonly topic: string
  readonly partition: number
  /** Code and text of the error. */
  readonly reason: string
}

export interface BrokerStatus extends BrokerLiveness {
  readonly brokerId: number
  /** The highest feature level that the broker supports; null while it is down. */
  readonly featureLevelMax: number | null
  /** Null if the broker did not respond in time. */
  readonly report: BrokerReport | null
}

/** A replica of a partition, or of the metadata log. */
export interface ReplicaStatus {
  readonly brokerId: number
  /** 0 for the first replica on that broker, incremented each time the replica is lost. */
  readonly generation: number
  /** `missing`: the replica should be a member of the Raft group but is not, or there is no leader to query. */
  readonly role: 'leader' | 'voter' | 'learner' | 'missing'
  /** End offset (exclusive) of the replica's log, as known to the leader; null if unknown. */
  readonly logEndOffset: number | null
  /** Lag behind the leader, in offsets; null if unknown. */
  readonly lagOffsets: number | null
  readonly isLive: boolean
  /** Whether the replica has the whole log, except for entries in flight. */
  readonly isCaughtUp: boolean
}

/** A non-voting replica in the standby site. */
export interface StandbyStatus extends ReplicaStatus, StandbyLag {}

/**
 * The kinds of partition problems.
 * - `leaderless`: the partition has no leader; none can be elected without a majority of its replicas.
 * - `under-replicated`: the number of live, caught-up voters is below the number of replicas that it should have.
 * - `damaged`: a replica is corrupt.
 * - `disk-full`: the leader's disk is full.
 */
export type PartitionProblemKind = (typeof PARTITION_PROBLEM_KINDS)[number]

export const PARTITION_PROBLEM_KINDS = ['leaderless', 'under-replicated', 'damaged', 'disk-full'] as const

export interface PartitionStatus extends PartitionLeader {
  readonly topic: string
  /** 32 hexadecimal digits. */
  readonly topicId: string
  readonly partition: number
  /** All actual and assigned replicas except the standbys, the preferred leader first. */
  readonly replicas: readonly ReplicaStatus[]
  /** All actual and assigned standby replicas; absent if there are none. */
  readonly standbys?: readonly StandbyStatus[] | undefined
  /** Target brokers of the move in progress, the preferred leader first; null if there is no move. */
  readonly target: readonly number[] | null
  readonly problems: readonly PartitionProblemKind[]
  /** Null if the leader does not respond. */
  readonly log: PartitionLogStatus | null
}

export interface PartitionLogStatus {
  readonly logStartOffset: number
  /** See PartitionBounds. */
  readonly readableFrom: number
  /** End of the committed log (exclusive). */
  readonly highWatermark: number
  /** One past the last committed data record (exclusive). */
  readonly visibleEnd: number
  /** Bytes of segment files. */
  readonly logBytes: number
  readonly segmentCount: number
  /** An upper bound for the number of committed records. */
  readonly recordCount: number
  /** Write rate, averaged over the last hour or longer. */
  readonly writtenBytesPerSecond: number
  /** Absent unless the partition is tiered. */
  readonly tiers?: PartitionTiers | undefined
}

/** Where the records of a tiered partition are stored. */
export interface PartitionTiers {
  readonly localStartOffset: number
  /** Exclusive; null before the first upload. */
  readonly remoteEndOffset: number | null
  readonly remoteBytes: number
}

export interface PartitionFilter {
  /** Topic names. Default: all topics. */
  readonly topics?: ReadonlySet<string>
}

/** The replicas of the metadata log. */
export interface QuorumStatus extends PartitionLeader {
  /** End of the committed log (exclusive). */
  readonly highWatermark: number
  readonly voters: readonly ReplicaStatus[]
  readonly learners: readonly LearnerStatus[]
}

/** It has the fields of {@link StandbyLag} only in a cluster with two sites. */
export interface LearnerStatus extends ReplicaStatus {
  readonly lagBytes?: number | null | undefined
  readonly lagMs?: number | null | undefined
}
