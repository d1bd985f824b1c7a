/**
 * Data types for voter sets and their changes, as used in config entries, snapshots and storage.
 *
 * A change of one voter is applied directly (Raft dissertation, section 4.1). A change of several voters, or one whose
 * `transition` is not `auto`, goes through a joint configuration, in which every decision needs a majority of both the
 * old and the new voters (section 4.3).
 */
import type { NodeId } from './ids.ts'

/** One step of a change. `update` has no effect on Raft. Applications use it to log information about a member. */
export interface ConfChangeStep {
  readonly kind: 'add-voter' | 'add-learner' | 'remove' | 'update'
  readonly id: NodeId
}

/**
 * A change of membership. `transition` is one of:
 *
 * - `auto`: a single step is applied directly. Several steps enter a joint configuration, as with `implicit`.
 * - `implicit`: always enters a joint configuration, which the leader leaves automatically once it is applied.
 * - `explicit`: always enters a joint configuration, which is left only when a change without steps is proposed.
 *
 * A change with `auto` and no steps exits the current joint configuration.
 */
export interface ConfChange {
  readonly transition: 'auto' | 'implicit' | 'explicit'
  readonly steps: readonly ConfChangeStep[]
  /** Application data, which Raft does not read. */
  readonly context?: unknown
}

/** A membership configuration. Sets are sorted and free of duplicates. */
export interface ConfState {
  readonly voters: readonly NodeId[]
  /** The old voters of a joint configuration; empty if the configuration is not joint. */
  readonly votersOutgoing: readonly NodeId[]
  readonly learners: readonly NodeId[]
  /** Voters of the outgoing set that become learners when the joint configuration is left. */
  readonly learnersNext: readonly NodeId[]
  /** Whether the leader leaves the joint configuration automatically. */
  readonly autoLeave: boolean
}

/** An empty list that is shared to save memory, because a host may have thousands of groups. */
const NO_NODES: readonly NodeId[] = []

/** Creates a non-joint configuration, such as the one that bootstraps a new group. */
export function confStateOf(voters: readonly NodeId[], learners: readonly NodeId[] = []): ConfState {
  return {
    voters: sortedIds(voters),
    votersOutgoing: NO_NODES,
    learners: learners.length === 0 ? NO_NODES : sortedIds(learners),
    learnersNext: NO_NODES,
    autoLeave: false,
  }
}

export function isLeaveJoint(change: ConfChange): boolean {
  return change.transition === 'auto' && change.steps.length === 0
}

/** Whether a change must go through a joint configuration. A single step with `auto` does not. */
export function entersJoint(change: ConfChange): boolean {
  return change.transition !== 'auto' || change.steps.length > 1
}

function sortedIds(ids: readonly NodeId[]): NodeId[] {
  return [...new Set(ids)].sort((a, b) => a - b)
}
