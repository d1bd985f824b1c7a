/**
 * One simulated process: a RawNode, its disk, the application's state, and the state that the invariant checks track.
 *
 * While a node is down, its `raw` is null. It restarts from its disk.
 */
import type { ConfState } from '../../core/conf-change.ts'
import type { NodeId, Position, Term } from '../../core/ids.ts'
import type { Committed } from '../../core/ready.ts'
import { SnapshotReceiver } from '../../core/snapshot-chunks.ts'
import type { Snapshot } from '../../core/storage.ts'
import type { RawNode } from '../../raw-node.ts'
import type { SimDisk } from './sim-disk.ts'
import type { SimStorage } from './sim-storage.ts'

/** The replicated application: a hash of all applied entries, and the membership. */
export interface AppState {
  position: Position
  hash: number
  confState: ConfState
  confPosition: Position
}

/** A proposal that waits for its commit. */
export interface PendingProposal {
  /** The end position of its log entry. */
  readonly end: Position
  readonly term: Term
  readonly payload: number
}

/** Maximum size of the application's state, in bytes. */
export const STATE_BYTES_MAX = 1000

/** One node. */
export class SimNode {
  readonly id: NodeId
  disk: SimDisk
  raw: RawNode<number> | null = null
  storage: SimStorage | null = null
  /** Assembles the chunks of an incoming snapshot. */
  snapshotReceiver: SnapshotReceiver = new SnapshotReceiver(STATE_BYTES_MAX)
  app: AppState
  /** Counts starts, so that tasks scheduled for an earlier incarnation do not run in a later one. */
  incarnation = 0
  /** Duration of a tick on this node's own clock, in milliseconds. */
  tickMs: number
  priority: number
  /** Events deferred while the node is stalled (paused); null if it is not stalled. */
  backlog: (() => void)[] | null = null
  /** Batches of entries that are committed but not applied yet. */
  unappliedBatches: Committed<number>[] = []
  isApplyScheduled = false
  /** Time until which its disk is slow. */
  slowDiskUntilMs = 0
  /** Whether the next sync fails, which crashes the node. */
  diskFails = false
  /** Whether the node's disk was wiped. It never returns under this id. */
  wiped = false
  /** Whether the node was shut down because it is no longer a member. */
  retired = false
  proposals: PendingProposal[] = []

  // The remaining fields are used only by the invariant checks. Fields that record what the node has promised to other
  // nodes survive restarts.
  commit: Position = 0
  isLeader = false
  /** The highest log end that this node has acknowledged to a leader, in the term of its last acknowledgement. */
  highestAck: { readonly term: Term; readonly end: Position } = { term: 0, end: 0 }
  term: Term = 0
  vote: NodeId | null = null
  /** Ticks since the last start. */
  ticks = 0
  /** For each other node, the tick at which it was last heard from in the current term. */
  readonly lastHeardTicks: Map<NodeId, number> = new Map()
  /** The tick at which the current membership took effect on this node. */
  configuredAtTick = 0

  constructor(id: NodeId, disk: SimDisk, confState: ConfState, tickMs: number, priority: number) {
    this.id = id
    this.disk = disk
    this.tickMs = tickMs
    this.priority = priority
    this.app = { position: 0, hash: 0, confState, confPosition: 0 }
  }

  get up(): boolean {
    return this.raw !== null
  }

  get stalled(): boolean {
    return this.backlog !== null
  }

  /**
   * The application's state as a snapshot; `unavailable` at position 0 or if the log lacks the term at its position.
   */
  snapshot(log: { termAt(position: Position): Term | 'compacted' | 'unavailable' }): Snapshot | 'unavailable' {
    const { position, hash, confState, confPosition } = this.app
    const term = log.termAt(position)
    if (typeof term !== 'number' || position === 0) return 'unavailable'
    return { position, term, confState, confPosition, data: hash }
  }

  /** The end of the log, including writes that are not durable yet. */
  get writtenEnd(): Position {
    return this.disk.written.endPosition()
  }
}
