/** Types that describe a partition and its dependencies on the broker. */

import type { Pointer } from '@stratalog/bucket'
import { type BrokerId, invariant, type StratalogError } from '@stratalog/proto'
import type { ConfState } from 'raft-ts'
import type { PartitionConfig } from '../config/partition-config.ts'
import type { Journal } from '../log/journal/journal.ts'
import type { OpenFileCache } from '../log/open-file-cache.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import type { SharedRecoveryPoints } from '../log/shared-recovery-points.ts'
import type { TailCacheBudget } from '../log/tail-cache.ts'
import { AMPLE_DISK_SPACE } from '../replication/disk-space-gate.ts'
import type { RaftGroup } from '../replication/raft-group.ts'
import type { RaftGroupStateStore } from '../replication/raft-group-state-store.ts'
import type { RaftGroupContext } from '../replication/raft-group-types.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'
import type { ByteBudget } from '../runtime/byte-budget.ts'
import type { EventLog } from '../runtime/event-log.ts'
import type { Semaphore } from '../runtime/semaphore.ts'
import type { FileSystem } from '../storage/file-system.ts'
import type { RepairPeers } from './batch-repair.ts'
import type { ColdPath, ColdReads } from './cold-path.ts'
import type { FilePreparation } from './file-preparation.ts'
import type { MatchOutline } from './log-outline.ts'
import type { PartitionName, ServingErrors } from './partition-errors.ts'
import type { ProducerBudget } from './producer-budget.ts'
import type { ProducerState } from './producer-state.ts'
import type { ProposedKeys } from './proposed-keys.ts'
import type { ValidateSchemas } from './schema-rule.ts'
import type { SequenceGaps } from './sequence-gaps.ts'
import type { BrokerTraffic, PartitionTraffic } from './traffic.ts'

/** The dependencies shared by all partitions of a broker. */
export interface PartitionContext extends RaftGroupContext {
  readonly brokerId: BrokerId
  readonly fileSystem: FileSystem
  /** Limits the number of concurrent fdatasync calls. */
  readonly flusher: Semaphore
  readonly openFiles: OpenFileCache
  readonly journal?: Journal | undefined
  readonly sharedPoints?: SharedRecoveryPoints | undefined
  readonly filePreparation?: FilePreparation | undefined
  readonly tailCaches: TailCacheBudget
  /** Limits concurrent lookups by timestamp or epoch, each of which holds a batch in memory. */
  readonly lookups: Semaphore
  /** Limits the keys that leaders track until their key indexes have them. */
  readonly proposedKeyBudget: ByteBudget
  readonly groupStates: RaftGroupStateStore
  /**
   * Called when a replica has lost acknowledged records and must be replaced by an empty replica with the next
   * generation number. Called once per replica; must not throw.
   */
  readonly onReplicaLost: (lost: LostReplica) => void
  /** The source of copies of corrupt batches. Without it, a corrupt replica is always reported as lost. */
  readonly repairPeers?: RepairPeers
  /** Asks a leader how its log matches a follower's. Without it, followers rely on leader epochs. */
  readonly matchOutline?: MatchOutline
  /** Returns the access to history in the bucket; undefined if the broker has no bucket. */
  readonly coldReads?: () => ColdReads | undefined
  /** Whether a new leader of the topic's partitions should wait for the next batch of a restore. */
  readonly isBeingRestored?: (topic: string) => boolean
  /** The size to which a produced batch may expand, if that is below the 256 MiB of the format. */
  readonly decompressedBytesMax?: number
  /** Validates the batches of topics that have `schema.validation`. */
  readonly validateSchemas?: ValidateSchemas
  /** Called when the role, leader or readiness of a local partition changes. Must not throw. */
  readonly onLeadership: (partition: PartitionIdentity) => void
  /**
   * Called when a replica's high watermark, log start or leadership changes. It is like Partition.onAdvance, but one
   * callback serves all partitions, which saves the memory of thousands of listeners.
   */
  readonly onAdvance?: (replica: CommittedReplica) => void
  /** A replica adds itself to this set when it gets a transactional batch. */
  readonly transactionalReplicas?: { add(replica: PartitionIdentity): unknown }
  readonly limits: PartitionLimits
  /** Default: only each partition's own limit applies. */
  readonly producerBudget?: ProducerBudget
  readonly sequenceGaps: SequenceGaps
  /** Traffic of all non-internal topics. */
  readonly traffic: BrokerTraffic
  /** Traffic of internal topics. */
  readonly internalTraffic: BrokerTraffic
  readonly logger: EventLog
}

/**
 * The context for partitions of internal topics. They may use the reserved disk space, their elections are never
 * deferred, and their traffic is counted separately. Their leaders wait for their own disks, because a coordinator
 * takes its own committed log for everything that it has acknowledged.
 */
export function forInternalTopic(context: PartitionContext): PartitionContext {
  return {
    ...context,
    dormant: null,
    filePreparation: undefined,
    diskSpace: AMPLE_DISK_SPACE,
    acknowledgesAheadOfDisk: false,
    traffic: context.internalTraffic,
  }
}

/** A view of a replica that exposes its committed range. */
export interface CommittedReplica extends PartitionIdentity {
  /**
   * Exclusive end of the records that are committed, durable on this replica, and not part of an undecided transaction.
   */
  readonly lastStableOffset: number
  /** The first offset that clients can read from this replica's disk. */
  readonly localStartOffset: number
}

export interface PartitionIdentity {
  readonly topic: string
  /** 16 bytes. */
  readonly topicId: Buffer
  readonly partition: number
}

/** A replica that has lost acknowledged records: this broker's own, or a follower's if this broker leads. */
export interface LostReplica extends ReplicaId {
  readonly topic: string
  readonly topicId: string
  readonly partition: number
  /** The cause, with the code PARTITION_DAMAGED. */
  readonly error: StratalogError
  /** Set if it has lost nothing, but has committed records that its leader lacks. */
  readonly isDiverged?: true
}

/** Memory limits of a partition. */
export interface PartitionLimits {
  /** Limit on uncommitted bytes, beyond which produce requests are rejected with OVERLOADED. */
  readonly uncommittedBytesMax: number
  /** Limit on tracked producers, beyond which the least recently active one is evicted. */
  readonly producerCountMax: number
  /** Inactivity after which a producer id expires, ms. */
  readonly producerIdExpirationMs: number
}

/** The history with which a forked partition begins; see open-replica.ts. */
export interface PartitionOrigin {
  /** The origin's manifest. */
  readonly pointer: Pointer
  /** The leader epoch that wrote that manifest, and the one at its last offset. */
  readonly leaderEpoch: number
  readonly endEpoch: number
  /** The end of the last batch in the history that readers see. */
  readonly visibleEnd: number
}

export interface PartitionSpec {
  readonly topic: string
  /** 32 hexadecimal digits. */
  readonly topicId: string
  /** The topic id as bytes, shared by the partitions of a topic. */
  readonly topicIdBytes: Buffer
  readonly partition: number
  /** The generation of this broker's replica: 0 for the first, incremented each time it is lost. */
  readonly generation: number
  /** Voters of a new Raft group, the preferred leader first; null for a replica that joins an existing group. */
  readonly initialVoters: readonly ReplicaId[] | null
  /**
   * Set if a disaster recovery has made this replica the only voter. At its first start it takes over the log of the
   * stored replica, whatever generation that has, and begins in this Raft term.
   */
  readonly recoveryTerm?: number | undefined
  /** Set with {@link recoveryTerm} if the replica begins with the history in the bucket, which has at least this end. */
  readonly recoveredHistoryEnd?: number | undefined
  /** The leader epoch at which the partition's last disaster recovery began. Default 0, for none. */
  readonly recoveryEpoch?: number | undefined
  /** Set if the partition is a fork. */
  readonly origin?: PartitionOrigin | undefined
  /** Default: the first of the initial voters. */
  readonly preferredLeaderId?: number | undefined
  readonly config: PartitionConfig
  readonly directory: string
  /** Whether the directory exists; default: unknown. */
  readonly hasDirectory?: boolean
  /** Whether followers learn of each commit immediately instead of with the next append. Default false. */
  readonly announcesCommitsImmediately?: boolean
  /**
   * For a log whose applied records cannot be undone: returns their end, or null until that is known. Even a voter then
   * waits for the check of its leader's log; see ancestry-check.ts.
   */
  readonly appliedEnd?: () => number | null
}

export type PartitionState =
  { readonly kind: 'serving' } | { readonly kind: 'unavailable'; readonly error: StratalogError }

/** Isolation level: a reader gets either only the records of committed transactions, or all records. */
export type Isolation = 'committed' | 'uncommitted'

/** The offsets that delimit a partition's log. All but `logStartOffset` are exclusive ends. */
export interface PartitionBounds {
  /** The offset after the last deleted record; see log/start-gaps.ts. */
  readonly logStartOffset: number
  /** Where a read from the log start offset resumes. */
  readonly readableFrom: number
  readonly highWatermark: number
  /** The end of the readable range: the high watermark, or the start of the first undecided transaction. */
  readonly readableEnd: number
  /** End of the data records below {@link readableEnd}. Consumer lag and "latest" refer to it. */
  readonly visibleEnd: number
  readonly logEndOffset: number
  readonly leaderEpoch: number
}

/** Throws InvariantError if the bounds contradict each other. */
export function checkBounds(bounds: PartitionBounds): void {
  const { logStartOffset, highWatermark, readableEnd, visibleEnd, logEndOffset } = bounds
  invariant(logStartOffset <= visibleEnd, 'visible end below log start')
  invariant(visibleEnd <= readableEnd, 'visible end beyond the readable end')
  invariant(readableEnd <= highWatermark, 'readable end beyond the high watermark')
  invariant(highWatermark <= logEndOffset, 'high watermark beyond the log end')
}

export interface PartitionDescription {
  readonly topic: string
  readonly topicId: string
  readonly partition: number
  /** Broker ids of the voters. */
  readonly replicas: readonly number[]
  /** The Raft group's members, as node ids (see raft-ids.ts). The voter list is empty until this replica learns it. */
  readonly members: ConfState
  /** The generation of this broker's replica. */
  readonly generation: number
  /** True on a leader with a lagging or unresponsive voter; false otherwise. */
  readonly underReplicated: boolean
  /** Null if unknown. */
  readonly leaderId: number | null
  readonly leaderEpoch: number
  readonly logBytes: number
  readonly segmentCount: number
  /** An upper bound for the number of committed records. */
  readonly recordCount: number
  /** Write rate, averaged over the last hour or longer; see write-rate.ts. */
  readonly writtenBytesPerSecond: number
  readonly producerCount: number
  /** Whether writing has stopped because the disk is full. */
  readonly diskFull: boolean
  /** Whether this replica and a majority of the voters have disk space for client records. */
  readonly hasDiskSpace: boolean
}

/** The state shared by the parts of an open replica. */
export interface ReplicaParts extends PartitionName {
  readonly log: PartitionLog
  readonly group: RaftGroup
  readonly producers: ProducerState
  readonly errors: ServingErrors
  readonly traffic: PartitionTraffic
  readonly context: PartitionContext
  /** Null while the partition has never been tiered. Set by the partition. */
  cold: ColdPath | null
  /** Null without a key index, and once the replica has stopped. Set by the partition. */
  keys: { readonly partitionCount: number; readonly proposed: ProposedKeys } | null
}
