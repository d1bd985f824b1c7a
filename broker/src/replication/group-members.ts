/** Tracks which members of one Raft group are live and caught up, and drives changes towards the target membership. */

import type { Offset } from '@stratalog/proto'
import { type ConfChange, changeMembership, isVoter, type NodeId, type Position, type RawNode } from 'raft-ts'
import { planMembership } from './membership-plan.ts'
import type { RaftGroupTable } from './raft-group-table.ts'
import type { DiskCondition, DiskConditions } from './raft-group-types.ts'
import { brokerOfNode, endOffsetAt } from './raft-ids.ts'

/** The state of a member, as its leader sees it. */
export interface ReplicaState {
  readonly nodeId: NodeId
  readonly role: 'voter' | 'learner'
  /** The offset (exclusive) up to which the member's log is durable and matches the leader's. */
  readonly matchOffset: Offset
  /** Whether it sent a message within the last one to two seconds. */
  readonly isLive: boolean
  /** Whether it is live and at most a second or two behind. */
  readonly isCaughtUp: boolean
  /** Whether it is a learner in another site. */
  readonly isStandby?: boolean
  /** See {@link DiskConditions.conditionOf}. Default `good`. */
  readonly disk?: DiskCondition
}

/** Progress of a membership change. At `unapproved`, only the approval of new voters is missing. */
export type ReconcileResult = 'done' | 'in-progress' | 'unapproved' | 'not-leader'

/** See standby-members.ts. */
interface Standbys {
  isStandby(nodeId: NodeId): boolean
  applyTo(state: ReplicaState): ReplicaState
}

export class GroupMembers {
  /** Null unless the cluster has had two sites since the replica was opened. */
  standbys: Standbys | null = null
  readonly #node: RawNode<Buffer>
  readonly #liveness: ReplicaLiveness
  readonly #disks: DiskConditions

  constructor(node: RawNode<Buffer>, liveness: ReplicaLiveness, disks: DiskConditions) {
    this.#node = node
    this.#liveness = liveness
    this.#disks = disks
  }

  /** All members except this node. */
  otherMembers(): NodeId[] {
    const { voters, votersOutgoing, learners } = this.#node.confState
    return [...new Set([...voters, ...votersOutgoing, ...learners])].filter((node) => node !== this.#node.id)
  }

  /** The other members on the given broker. There are two while a replica is being replaced. */
  otherMembersOn(brokerId: number): NodeId[] {
    return this.otherMembers().filter((node) => brokerOfNode(node) === brokerId)
  }

  /** The state of every member, on the leader; empty on followers. */
  states(): ReplicaState[] {
    // This node's log may have been truncated since `caughtUpFrom` was recorded.
    const caughtUpFrom = Math.min(this.#liveness.caughtUpFrom, this.#node.endPosition)
    return this.#node.progress.map(({ id, learner, match }) => {
      const isLive = id === this.#node.id || this.#liveness.isLive(id)
      const isCaughtUp = id === this.#node.id || (isLive && match >= caughtUpFrom)
      const role = learner ? 'learner' : 'voter'
      const progress: ReplicaState = { nodeId: id, role, matchOffset: endOffsetAt(match), isLive, isCaughtUp }
      const disk = this.#disks.conditionOf(brokerOfNode(id))
      const state = disk === 'good' ? progress : { ...progress, disk }
      return this.standbys?.applyTo(state) ?? state
    })
  }

  /** Exclusive end of the log prefix that every member but the standbys has; on the leader only. */
  replicatedEnd(): Offset {
    const awaited = this.#node.progress.filter(({ id }) => this.standbys?.isStandby(id) !== true)
    return endOffsetAt(Math.min(...awaited.map(({ match }) => match)))
  }

  /** Starts the next membership change towards the target `voters` and `learners`; on the leader only. */
  reconcile(voters: readonly NodeId[], learners: readonly NodeId[], unapproved: readonly NodeId[]): ReconcileResult {
    if (this.#node.hasPendingConfChange) return 'in-progress'
    const caughtUp = new Set(this.states().flatMap(({ nodeId, isCaughtUp }) => (isCaughtUp ? [nodeId] : [])))
    const isCaughtUp = (id: NodeId): boolean => caughtUp.has(id)
    const hasDiskFault = (id: NodeId): boolean => this.#hasDiskFault(id)
    const goal = { self: this.#node.id, voters, learners, unapproved, isCaughtUp, hasDiskFault }
    const plan = planMembership(this.#node.confState, goal)
    if (plan.kind === 'done' || plan.kind === 'unapproved') return plan.kind
    if (plan.kind === 'transfer') this.#node.transferLeadership(plan.to)
    // Rejected if too few voters would remain. The next call retries.
    if (plan.kind === 'change') this.#node.proposeConfChange(plan.change)
    return 'in-progress'
  }

  /**
   * Tells the node at startup which members are reachable. Unreachable members are reported as lost, because they may
   * never connect, and the group must be able to become quiescent (stop its heartbeats while idle) without them.
   * @param mayCampaign whether the node campaigns as soon as a majority is reachable.
   */
  reportReachability(groups: RaftGroupTable, mayCampaign: boolean): void {
    for (const node of this.otherMembers()) {
      if (!groups.isUp(brokerOfNode(node))) this.#node.peerLost(node)
      else if (mayCampaign) this.#node.peerFound(node)
    }
  }

  /** Whether this node can reach enough brokers to win an election. */
  hasReachableMajority(groups: RaftGroupTable): boolean {
    const isReachable = (node: NodeId): boolean => node === this.#node.id || groups.isUp(brokerOfNode(node))
    const isMajority = (voterSet: readonly NodeId[]): boolean =>
      voterSet.length === 0 || 2 * voterSet.filter(isReachable).length > voterSet.length
    const { voters, votersOutgoing } = this.#node.confState
    return isMajority(voters) && isMajority(votersOutgoing)
  }

  /** If the change removes this leader, transfers leadership to a remaining voter, which saves an election timeout. */
  maybeTransferBefore(change: ConfChange): void {
    const next = changeMembership(this.#node.confState, change)
    if (!this.#node.isLeader || next.kind !== 'changed' || isVoter(next.confState, this.#node.id)) return
    const { progress, endPosition } = this.#node
    const successor = progress.find(
      ({ id, match }) => next.confState.voters.includes(id) && match === endPosition && !this.#hasDiskFault(id),
    )
    if (successor !== undefined) this.#node.transferLeadership(successor.id)
  }

  #hasDiskFault(id: NodeId): boolean {
    return this.#disks.conditionOf(brokerOfNode(id)) !== 'good'
  }
}

const NONE: readonly NodeId[] = []

/**
 * Tracks which members are live, and the position from which a log counts as caught up.
 *
 * Time is divided into periods of one election timeout. A node is live if it sent a message in the current or the
 * previous period. A log is caught up if it contains the leader's log as of the start of the previous period; that is
 * close enough for a leadership transfer. The class keeps a list of senders per period instead of a timestamp per node,
 * so that a message costs only one lookup.
 */
export class ReplicaLiveness {
  readonly #periodTicks: number
  #ticks = 0
  /**
   * The nodes that sent a message in this period. An array is used because most groups of a large cluster are idle, and
   * an empty Set takes 150 bytes.
   */
  #senders: readonly NodeId[] = NONE
  #previousSenders: readonly NodeId[] = NONE
  #logEndAtPeriodStart: Position
  #logEndAtPreviousPeriodStart: Position

  /**
   * @param periodTicks the length of a period.
   * @param end the end of this node's log.
   */
  constructor(periodTicks: number, end: Position) {
    this.#periodTicks = periodTicks
    this.#logEndAtPeriodStart = end
    this.#logEndAtPreviousPeriodStart = end
  }

  /** A log that matches the leader's up to here has caught up. */
  get caughtUpFrom(): Position {
    return this.#logEndAtPreviousPeriodStart
  }

  recordMessageFrom(from: NodeId): void {
    if (!this.#senders.includes(from)) this.#senders = this.#senders.concat(from)
  }

  markLost(node: NodeId): void {
    this.#senders = this.#senders.filter((sender) => sender !== node)
    this.#previousSenders = this.#previousSenders.filter((sender) => sender !== node)
  }

  isLive(node: NodeId): boolean {
    return this.#senders.includes(node) || this.#previousSenders.includes(node)
  }

  /** Call it instead of {@link tick} while the group is idle. A log then needs all of `end` to count as caught up. */
  pauseAt(end: Position): void {
    this.#logEndAtPeriodStart = end
    this.#logEndAtPreviousPeriodStart = end
  }

  /** Advances the time by one tick. `end` is the end of this node's log. */
  tick(end: Position): void {
    if (++this.#ticks % this.#periodTicks !== 0) return
    this.#logEndAtPreviousPeriodStart = this.#logEndAtPeriodStart
    this.#logEndAtPeriodStart = end
    this.#previousSenders = this.#senders
    this.#senders = NONE
  }
}
