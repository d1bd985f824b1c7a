/** The dependencies of a Raft group, and the events that it reports to its partition. */
import type { Offset } from '@stratalog/proto'
import type { Entry, NodeId } from 'raft-ts'
import type { PartitionLog } from '../log/partition-log.ts'
import type { TickLoop } from '../runtime/tick-loop.ts'
import type { TokenBucket } from '../runtime/token-bucket.ts'
import type { ReplicaDiskSpace } from './disk-space-gate.ts'
import type { DormantGroups } from './dormant-groups.ts'
import type { ElectionLimiter } from './election-limiter.ts'
import type { FlushedEndRecorder } from './flushed-end-recorder.ts'
import type { PeerTransport } from './peer-transport.ts'
import type { RaftGroupState } from './raft-group-state.ts'
import type { RaftGroupTable } from './raft-group-table.ts'
import type { RaftMeters } from './raft-meters.ts'

export interface RaftGroupListener {
  /** The high watermark (exclusive end of the committed entries) advanced. */
  onCommitted(highWatermark: Offset): void
  /** Called in log order, before the entry is written. */
  onAppended(entry: Entry<Buffer>): void
  /** The log is about to be truncated at `endOffset` (exclusive); called before the next append. */
  onTruncated(endOffset: Offset): void
  /** The log is about to be emptied and reset to `startOffset`, the leader's log start. */
  onReset(startOffset: Offset): void
  /** The oldest pending truncation or reset is done. */
  onTruncationDone(): void
  /**
   * This node has won its election but does not serve yet. Proposals made now are written and sent with its first
   * entry.
   */
  onElected(): void
  /** Role, leader, term or readiness changed. */
  onLeadership(): void
  /** The group's membership changed. */
  onMembers(): void
  /** A replica has evidently lost acknowledged data. May be called repeatedly. */
  onReplicaLost(node: NodeId, detail: string): void
  /** Storage failed and the group has stopped. Called once. */
  onFailed(error: unknown): void
}

/** State shared by all Raft groups of a broker. */
export interface RaftGroupContext {
  readonly groups: RaftGroupTable
  readonly elections: ElectionLimiter
  /** Null if groups never defer their elections. */
  readonly dormant: DormantGroups | null
  readonly transport: PeerTransport
  readonly ticks: TickLoop
  readonly flushedEnds: FlushedEndRecorder
  readonly meters: RaftMeters
  /** Free disk space of the brokers; AMPLE_DISK_SPACE for partitions that must be writable to free space. */
  readonly diskSpace: ReplicaDiskSpace
  /** Throttles file reads for lagging followers. */
  readonly catchUpThrottle: TokenBucket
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
