/** Types that describe a partition and what it needs of its broker. */
import { type BrokerId, invariant, type StratalogError } from '@stratalog/proto'
import type { ConfState } from 'raft-ts'
import type { FeatureGate } from '../config/feature-levels.ts'
import type { PartitionConfig } from '../config/partition-config.ts'
import type { OpenFileCache } from '../log/open-file-cache.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import type { TailCacheBudget } from '../log/tail-cache.ts'
import { AMPLE_DISK_SPACE } from '../replication/disk-space-gate.ts'
import type { RaftGroup } from '../replication/raft-group.ts'
import type { RaftGroupStateStore } from '../replication/raft-group-state-store.ts'
import type { RaftGroupContext } from '../replication/raft-group-types.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'
import type { EventLog } from '../runtime/event-log.ts'
import type { Semaphore } from '../runtime/semaphore.ts'
import type { FileSystem } from '../storage/file-system.ts'
import type { PartitionName, ServingErrors } from './partition-errors.ts'
import type { ProducerState } from './producer-state.ts'
import type { BrokerTraffic, PartitionTraffic } from './traffic.ts'

/** The dependencies shared by all partitions of a broker. */
export interface PartitionContext extends RaftGroupContext {
  readonly brokerId: BrokerId
  readonly fileSystem: FileSystem
  readonly flusher: Semaphore
  readonly openFiles: OpenFileCache
  readonly tailCaches: TailCacheBudget
  /** Limits concurrent lookups by timestamp or epoch, each of which holds a batch in memory. */
  readonly lookups: Semaphore
  readonly groupStates: RaftGroupStateStore
  /**
   * A replica has lost acknowledged records and must be rebuilt as the next generation. Called once per replica; must
   * not throw.
   */
  readonly onReplicaLost: (lost: LostReplica) => void
  /** Role, leader or readiness of a local partition changed. Must not throw. */
  readonly onLeadership: (partition: LedPartition) => void
  /** As Partition.onAdvance, for all partitions: thousands of listeners would take memory. */
  readonly onAdvance?: (replica: CommittedReplica) => void
  /** Replicas enter it with a batch of a transaction. */
  readonly withTransactions?: { add(replica: LedPartition): unknown }
  readonly limits: PartitionLimits
  /** Traffic of all non-internal topics. */
  readonly traffic: BrokerTraffic
  /** Traffic of internal topics. */
  readonly internalTraffic: BrokerTraffic
  /** Consulted before anything is written or sent that an older release could not read. */
  readonly features: FeatureGate
  readonly logger: EventLog
}

/** For partitions of internal topics: they may use the reserve of the disk, and their traffic is not that of clients. */
export function forInternalTopic(context: PartitionContext): PartitionContext {
  return { ...context, dormant: null, room: AMPLE_DISK_SPACE, traffic: context.internalTraffic }
}

export interface CommittedReplica extends LedPartition {
  /** Exclusive; committed and durable here, and part of no undecided transaction. */
  readonly decidedEnd: number
  committedBounds(): { readonly logStartOffset: number }
}

export interface LedPartition {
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
  /** PARTITION_DAMAGED. */
  readonly error: StratalogError
}

/** Memory limits of a partition. */
export interface PartitionLimits {
  /** Uncommitted bytes; beyond it produce is refused with OVERLOADED. */
  readonly uncommittedBytesMax: number
  /** Beyond it the producer that has been silent longest is forgotten. */
  readonly producerCountMax: number
  /** ms of silence. */
  readonly producerIdExpirationMs: number
}

export interface PartitionSpec {
  readonly topic: string
  /** 32 hexadecimal digits. */
  readonly topicId: string
  /** The same, shared by the partitions of a topic. */
  readonly topicIdBytes: Buffer
  readonly partition: number
  /** The generation of this broker's replica: 0 for the first, incremented each time it is lost. */
  readonly generation: number
  /** Voters of a new group, the preferred leader first; null for a replica that joins an existing one. */
  readonly initialVoters: readonly ReplicaId[] | null
  /** Default: the first of the initial voters. */
  readonly preferredLeaderId?: number | undefined
  readonly config: PartitionConfig
  readonly directory: string
  /** Whether the directory exists; default: unknown. */
  readonly hasFolder?: boolean
  /** Whether followers learn of each commit immediately instead of with the next append. Default false. */
  readonly announcesCommitsAtOnce?: boolean
}

export type PartitionState =
  | { readonly kind: 'serving' }
  | { readonly kind: 'unavailable'; readonly error: StratalogError }

/** Which records of transactions a reader gets: those of committed ones, once they are committed, or all. */
export type Isolation = 'committed' | 'uncommitted'

/** All but logStartOffset are exclusive ends. */
export interface PartitionBounds {
  readonly logStartOffset: number
  readonly highWatermark: number
  /** The end of the readable range: the high watermark, or the start of the first undecided transaction. */
  readonly readableEnd: number
  /** End of the records below {@link readableEnd}: what lag and "latest" refer to. */
  readonly visibleEnd: number
  readonly logEndOffset: number
  readonly leaderEpoch: number
}

/** Throws InvariantError if the bounds contradict each other. */
export function checkBounds(bounds: PartitionBounds): void {
  const { logStartOffset, highWatermark, readableEnd, visibleEnd, logEndOffset } = bounds
  invariant(logStartOffset <= visibleEnd, 'visible end below log start')
  invariant(visibleEnd <= readableEnd, 'visible end beyond what may be read')
  invariant(readableEnd <= highWatermark, 'what may be read ends beyond the high watermark')
  invariant(highWatermark <= logEndOffset, 'high watermark beyond the log end')
}

export interface PartitionDescription {
  readonly topic: string
  readonly topicId: string
  readonly partition: number
  /** Broker ids of the voters. */
  readonly replicas: readonly number[]
  /** Node ids, see raft-ids.ts. No voters while this replica does not know them yet. */
  readonly members: ConfState
  /** The generation of this broker's replica. */
  readonly generation: number
  /** True on a leader of which a voter lags or does not answer; false elsewhere. */
  readonly underReplicated: boolean
  /** Null if unknown. */
  readonly leaderId: number | null
  readonly leaderEpoch: number
  readonly logBytes: number
  readonly segmentCount: number
  /** Over the last hour or longer; see write-rate.ts. */
  readonly writtenBytesPerSecond: number
  readonly producerCount: number
  /** Writing has stopped because the disk is full. */
  readonly diskFull: boolean
  /** Whether this replica and most of the others have disk space for client records. */
  readonly hasRoom: boolean
}

/** The state shared by the parts of an open replica. */
export interface ReplicaParts extends PartitionName {
  readonly log: PartitionLog
  readonly group: RaftGroup
  readonly producers: ProducerState
  readonly errors: ServingErrors
  readonly traffic: PartitionTraffic
  readonly context: PartitionContext
}
