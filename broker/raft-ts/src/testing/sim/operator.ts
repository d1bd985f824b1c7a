/**
 * The simulated operator: changes members, transfers leadership and compacts logs.
 *
 * The operator never takes a step after which half of the voters could have permanently lost their disks, because no
 * algorithm makes progress from there. Any other step is allowed.
 */
import { type ConfChange, type ConfChangeStep, type ConfState, confStateOf } from '../../core/conf-change.ts'
import type { NodeId } from '../../core/ids.ts'
import { changeMembership, isJoint, isMember, isVoter } from '../../core/membership.ts'
import { majorityOf } from '../../core/quorum.ts'
import type { Cluster } from './cluster.ts'
import { formatConfState, removalKeepsLiveMajority } from './invariants/membership.ts'
import { Random } from './random.ts'
import type { SimNode } from './sim-node.ts'

const MEMBER_COUNT_MAX = 7
const TRACKED_PROPOSALS_MAX = 12

/** Administers one Raft group. */
export class Operator {
  readonly #cluster: Cluster
  readonly #random: Random
  /** Recently proposed configurations, any of which may still take effect. */
  #proposed: ConfState[] = []
  #nextId: NodeId

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    this.#random = new Random(cluster.options.seed, 6)
    const { voterCount, learnerCount } = cluster.options
    this.#nextId = voterCount + learnerCount + 1
  }

  /** The node that leads the latest term, if any does. */
  leader(): SimNode | null {
    let best: SimNode | null = null
    for (const node of this.#cluster.nodes.values()) {
      if (node.up && node.isLeader && !node.stalled && (best === null || node.term > best.term)) best = node
    }
    return best
  }

  /** Proposes a random membership change for the current configuration. Returns whether it was accepted. */
  changeMembers(): boolean {
    const leader = this.leader()
    if (leader === null) return false
    const confState = leader.app.confState
    const change = isJoint(confState) ? LEAVE_JOINT : this.#randomChange(confState)
    return change !== null && this.propose(leader, change)
  }

  /** Proposes a change at `leader`, unless the new configuration would lack a majority of voters with intact disks. */
  propose(leader: SimNode, change: ConfChange): boolean {
    const result = changeMembership(leader.app.confState, change)
    if (result.kind === 'refused' || !this.#hasQuorum(result.confState, null)) return false
    for (const id of [...result.confState.voters, ...result.confState.learners]) this.#ensureNode(id)
    let accepted = false
    const before = leader.app.confState
    this.#cluster.input(leader, (rawNode) => {
      const proposeResult = rawNode.proposeConfChange(change)
      accepted = proposeResult.kind === 'accepted'
      if (accepted) removalKeepsLiveMajority(leader, before, result.confState, this.#cluster.options.electionTicks)
      this.#cluster.logEvent(
        leader.id,
        () => `is asked for ${formatConfState(result.confState)}: ${proposeResult.kind}`,
      )
    })
    if (accepted) this.#proposed = [...this.#proposed, result.confState].slice(-TRACKED_PROPOSALS_MAX)
    return accepted
  }

  /** Proposes leaving the joint configuration if it does not have `autoLeave`. */
  leaveJoint(leader: SimNode): void {
    const { confState } = leader.app
    if (isJoint(confState) && !confState.autoLeave) this.propose(leader, LEAVE_JOINT)
  }

  /** Transfers leadership to a random voter. */
  transferLeadership(): boolean {
    const leader = this.leader()
    if (leader === null) return false
    const to = this.#random.pick(leader.app.confState.voters)
    this.#cluster.input(leader, (rawNode) => rawNode.transferLeadership(to))
    return true
  }

  /** Compacts a node's log up to a random applied position. */
  compact(node: SimNode): boolean {
    const { written, durable } = node.disk
    const from = durable.startPosition()
    const to = Math.min(node.app.position, durable.endPosition())
    if (to <= from) return false
    const newStart = durable.boundaryAtOrBelow(this.#random.between(from, to))
    if (newStart <= from) return false
    // The membership up to here must be stored before the log that records it is dropped.
    const { confState, confPosition } = node.app
    durable.saveConfState(confState, confPosition)
    durable.compactTo(newStart)
    written.compactTo(newStart)
    this.#cluster.logEvent(node.id, () => `drops its log below ${newStart}`)
    return true
  }

  /**
   * Whether a node may lose its disk or entries on it: every current or proposed configuration must keep a majority of
   * voters that have lost nothing.
   */
  mayLoseData(id: NodeId): boolean {
    const nodes = [...this.#cluster.nodes.values()]
    const confStates = nodes.filter((node) => !node.wiped).map((node) => node.app.confState)
    return [...confStates, ...this.#proposed].every((confState) => this.#hasQuorum(confState, id))
  }

  /** Replaces a node whose disk is lost by a new one, which joins as a learner first. */
  replace(lostId: NodeId): void {
    const id = this.#nextId++
    this.#ensureNode(id)
    this.#retry(() => this.#replaceStep(lostId, id), 60)
  }

  /** Proposes the next step of a replacement. Returns true once the replacement is complete. */
  #replaceStep(lostId: NodeId, id: NodeId): boolean {
    const leader = this.leader()
    if (leader === null) return false
    const { confState } = leader.app
    if (isJoint(confState)) return false
    if (!isMember(confState, id)) this.propose(leader, singleStepChange('add-learner', id))
    else if (!isVoter(confState, id)) this.propose(leader, singleStepChange('add-voter', id))
    else if (isMember(confState, lostId)) this.propose(leader, singleStepChange('remove', lostId))
    else return true
    return false
  }

  #retry(step: () => boolean, attempts: number): void {
    if (attempts === 0) return
    this.#cluster.timeline.after(this.#random.between(300, 1500), () => {
      // Once all faults have ended (`healed`), the `Healing` class takes over and decides the next step.
      if (!this.#cluster.healed && !step()) this.#retry(step, attempts - 1)
    })
  }

  /**
   * Whether a majority of the voters still has its disk. If `nextLostId` is given, that node and all recovering nodes
   * also count as lost.
   */
  #hasQuorum(confState: ConfState, nextLostId: NodeId | null): boolean {
    return [confState.voters, confState.votersOutgoing].every((voters) => {
      const intactVoters = voters.filter((id) => id !== nextLostId && !this.#isLost(id, nextLostId !== null))
      return voters.length === 0 || intactVoters.length >= majorityOf(voters.length)
    })
  }

  #isLost(id: NodeId, countsRecoveringAsLost: boolean): boolean {
    const node = this.#cluster.nodes.get(id)
    return node !== undefined && (node.wiped || (countsRecoveringAsLost && node.disk.durable.isRecovering))
  }

  /** Starts a node for an id that has none yet. */
  #ensureNode(id: NodeId): void {
    if (!this.#cluster.nodes.has(id)) this.#cluster.add(id, confStateOf([]), 10)
  }

  #randomChange(confState: ConfState): ConfChange | null {
    const random = this.#random
    const steps: ConfChangeStep[] = []
    const touched = new Set<NodeId>()
    const count = random.pick([1, 1, 1, 2, 3])
    for (let i = 0; i < count; i++) {
      const step = this.#randomStep(confState)
      if (step === null || touched.has(step.id)) continue
      touched.add(step.id)
      steps.push(step)
    }
    if (steps.length === 0) return null
    return { transition: random.pick(['auto', 'auto', 'implicit', 'explicit'] as const), steps }
  }

  #randomStep(confState: ConfState): ConfChangeStep | null {
    const random = this.#random
    const { voters, learners } = confState
    const canAdd = voters.length + learners.length < MEMBER_COUNT_MAX
    switch (random.pick(['add', 'add', 'promote', 'promote', 'demote', 'remove', 'update'] as const)) {
      case 'add':
        return canAdd
          ? { kind: random.chance(0.5) ? 'add-learner' : 'add-voter', id: this.#pickNonMember(confState) }
          : null
      case 'promote':
        return learners.length > 0 ? { kind: 'add-voter', id: random.pick(learners) } : null
      case 'demote':
        return voters.length > 1 ? { kind: 'add-learner', id: random.pick(voters) } : null
      case 'remove':
        return voters.length > 1 ? { kind: 'remove', id: random.pick([...voters, ...learners]) } : null
      case 'update':
        return { kind: 'update', id: random.pick(voters) }
    }
  }

  /** Picks a non-member: a former member or a new node. */
  #pickNonMember(confState: ConfState): NodeId {
    const former = [...this.#cluster.nodes.values()].filter((node) => !node.wiped && !isMember(confState, node.id))
    return former.length > 0 && this.#random.chance(0.6) ? this.#random.pick(former).id : this.#nextId++
  }
}

/** Leaves a joint configuration. */
const LEAVE_JOINT: ConfChange = { transition: 'auto', steps: [] }

function singleStepChange(kind: ConfChangeStep['kind'], id: NodeId): ConfChange {
  return { transition: 'auto', steps: [{ kind, id }] }
}
