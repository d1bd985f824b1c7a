/** The dependencies of a Raft group, and the events that it reports to its partition. */

import type { Offset } from '@stratalog/proto'
import type { Entry, Message, NodeId, Snapshot } from 'raft-ts'
import type { CommitLoop } from '../log/commit-loop.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import type { TickLoop } from '../runtime/tick-loop.ts'
import type { TokenBucket } from '../runtime/token-bucket.ts'
import type { ReplicaDiskSpace } from './disk-space-gate.ts'
import type { DormantGroups } from './dormant-groups.ts'
import type { ElectionLimiter } from './election-limiter.ts'
import type { FlushedEndRecorder } from './flushed-end-recorder.ts'
import type { PeerTransport } from './peer-transport.ts'
import type { PersistBacklog } from './persist-backlog.ts'
import type { RaftGroupState } from './raft-group-state.ts'
import type { RaftGroupTable } from './raft-group-table.ts'
import type { RaftMeters } from './raft-meters.ts'

export type CatchUpStart = Pick<Snapshot<Buffer>, 'position' | 'data'> | 'unavailable'

export interface RaftGroupListener {
  /** Whether a current leader's message that changes the log or commits all of it may be handled now. Default: true. */
  admits?(message: Message<Buffer>): boolean
  /** The high watermark (exclusive end of the committed entries) advanced. */
  onCommitted(highWatermark: Offset): void
  /** A round has handled the group's messages, so the replicas' progress may have changed. */
  onDrained?(): void
  /** An entry was appended. Called in log order, before the entry is written. */
  onAppended(entry: Entry<Buffer>): void
  /** The log is about to be truncated at `endOffset` (exclusive); called before the next append. */
  onTruncated(endOffset: Offset): void
  /**
   * The log is about to be emptied and reset to `startOffset`, which the leader has chosen.
   * @param hasState whether the leader has sent the producer state, which the reset then restores.
   */
  onReset(startOffset: Offset, hasState: boolean): void
  /** The stored Raft state has been updated from a snapshot, and the log is reset next. */
  onResetStored?(): void
  /** Chooses where a new or outdated replica begins; see snapshot-data.ts. Default: at the log start, without data. */
  catchUpStart?(): CatchUpStart
  /** The oldest pending truncation or reset is done. */
  onTruncationDone(): void
  /**
   * This node has won its election but does not serve clients yet. Proposals made during this call are written and sent
   * together with the first entry of the new term.
   */
  onElected(): void
  /** See `defersLeaderEntry` of raft-ts. */
  defersLeaderEntry?(ticks: number): boolean
  /** Role, leader, term or readiness changed. */
  onLeadershipChanged(): void
  /** The group's membership changed. */
  onMembershipChanged(): void
  /** A replica has evidently lost acknowledged data. May be called repeatedly. */
  onReplicaLost(node: NodeId, detail: string): void
  /** Storage failed and the group has stopped. Called once. */
  onFailed(error: unknown): void
}

/** A `poor` disk is slow, or has had a fault a moment ago. A `blocked` one stores nothing, not even a vote. */
export type DiskCondition = 'good' | 'poor' | 'blocked'

/** Tells which brokers should not lead because of their disks; see cluster/disk-health.ts. */
export interface DiskConditions {
  /**
   * The condition of the disk of a broker, which may be this one. While this broker's disk has a fault, another one
   * counts as `blocked` until it is known to work.
   */
  conditionOf(brokerId: number): DiskCondition
}

/** State shared by all Raft groups of a broker. */
export interface RaftGroupContext {
  readonly commitLoop: CommitLoop
  readonly groups: RaftGroupTable
  readonly elections: ElectionLimiter
  /** Defers the elections of idle groups; null if elections are never deferred. */
  readonly dormant: DormantGroups | null
  readonly transport: PeerTransport
  readonly ticks: TickLoop
  /** Periodically stores the offset up to which each log is flushed. */
  readonly flushedEnds: FlushedEndRecorder
  readonly meters: RaftMeters
  /**
   * Reports whether the brokers have free disk space. Partitions that must stay writable on a nearly full disk, such as
   * the metadata log, get AMPLE_DISK_SPACE, which always reports that there is space.
   */
  readonly diskSpace: ReplicaDiskSpace
  readonly disks: DiskConditions
  /** Limits the bytes that wait for the disk, apart from those whose producers still wait. */
  readonly persistBacklog: PersistBacklog
  /** Whether a leader reports entries as committed that a majority has persisted before it has. */
  readonly acknowledgesAheadOfDisk: boolean
  /** Throttles file reads for lagging followers. */
  readonly catchUpThrottle: TokenBucket
  /** The same for standby replicas. It is separate, because acknowledgements can wait for a voter that catches up. */
  readonly standbyThrottle: TokenBucket
  /** Returns the ids of the brokers in another site than this one. Default: none. */
  readonly remoteBrokers?: () => ReadonlySet<number>
  /** Returns numbers in [0, 1). */
  readonly random: () => number
}

export interface RaftGroupOptions {
  readonly context: RaftGroupContext
  readonly nodeId: NodeId
  readonly log: PartitionLog
  readonly state: RaftGroupState
  /** Limit on uncommitted bytes, beyond which proposals are rejected as `overloaded`. */
  readonly uncommittedBytesMax: number
  /**
   * When followers learn of a commit: immediately (`at-once`), or with the next message, within 300 ms (`carried`).
   * `at-once` costs two more messages per follower for each batch.
   */
  readonly commitNews: 'at-once' | 'carried'
  /** Whether this replica is the preferred leader. */
  readonly isPreferred: boolean
  readonly listener: RaftGroupListener
}
