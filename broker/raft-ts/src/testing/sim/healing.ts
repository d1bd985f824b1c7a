/**
 * The second phase of a simulation run: all faults end, and the Raft group must recover.
 *
 * Within a bounded time it elects a leader, commits a new proposal, and brings every member's log to the same committed
 * end. A group with quiescence enabled must quiesce, send nothing, and wake when it is needed.
 */
import type { ConfState } from '../../core/conf-change.ts'
import { isMember, isVoter } from '../../core/membership.ts'
import { majorityOf } from '../../core/quorum.ts'
import type { Clients } from './clients.ts'
import type { Cluster } from './cluster.ts'
import type { Operator } from './operator.ts'
import { LATE_MAX_MS } from './sim-network.ts'
import type { SimNode } from './sim-node.ts'
import { assertInvariant, InvariantViolation } from './violation.ts'

/** Time in which a healed group must have recovered, in milliseconds: about thirty of the longest election timeouts. */
const RECOVERY_TIMEOUT_MS = 120_000
const POLL_INTERVAL_MS = 200
/** How long a quiescent group is watched to check that it sends no messages. */
const SILENCE_MS = 5_000

/** Heals a group and watches it recover. */
export class Healing {
  readonly #cluster: Cluster
  readonly #operator: Operator
  readonly #clients: Clients
  /** The proposal that must be committed to prove that the group has recovered; 0 if none has been made yet. */
  #probePayload = 0
  #isProbeCommitted = false

  constructor(cluster: Cluster, operator: Operator, clients: Clients) {
    this.#cluster = cluster
    this.#operator = operator
    this.#clients = clients
  }

  /** Runs until the group has recovered. Returns how long it took, in milliseconds. */
  run(): number {
    const startMs = this.#cluster.timeline.now
    // Sometimes restart all nodes, so that the election depends only on their durable state.
    if (this.#cluster.random.chance(0.3)) for (const node of this.#cluster.running()) this.#cluster.crash(node)
    this.#clearFaults()
    if (this.#cluster.options.restsFirst)
      this.#runUntil('quiesce without new proposals', () => this.#isQuiescedAndCaughtUp())
    this.#runUntil('recover', () => this.#pollRecovery())
    const recoveryMs = this.#cluster.timeline.now - startMs
    if (this.#cluster.random.chance(0.5)) this.#checkLeaderRemoval()
    if ((this.#cluster.options.raft.quiesceAfterTicks ?? 0) > 0) this.#checkQuiescence()
    else this.#checkStableLeader()
    return recoveryMs
  }

  #clearFaults(): void {
    const { network, nodes, options } = this.#cluster
    this.#cluster.healed = true
    network.heal()
    network.link = {
      loss: 0,
      duplication: 0,
      late: 0,
      ordered: true,
      delayMaxMs: Math.min(20, options.link.delayMaxMs),
    }
    for (const node of nodes.values()) {
      node.slowDiskUntilMs = 0
      node.diskFails = false
      node.tickMs = options.tickMs
      this.#cluster.resume(node)
      // Raise priority 0 to 1, because no node would become leader if all had priority 0.
      node.priority = Math.max(1, node.priority)
      this.#cluster.input(node, (raw) => raw.setPriority(node.priority))
      if (!node.up && !node.wiped) this.#cluster.start(node)
    }
  }

  #runUntil(goal: string, done: () => boolean): void {
    const { timeline } = this.#cluster
    const deadline = timeline.now + RECOVERY_TIMEOUT_MS
    for (;;) {
      this.#advance(POLL_INTERVAL_MS)
      this.#reconcileMembers()
      if (done()) return
      if (timeline.now > deadline) {
        throw new InvariantViolation('progress-after-healing', `the group does not ${goal}: ${this.#describe()}`)
      }
    }
  }

  /** Runs the simulation for this much virtual time. */
  #advance(durationMs: number): void {
    const { timeline } = this.#cluster
    const until = timeline.now + durationMs
    while (timeline.now < until && timeline.step()) {
      // Each step runs one event.
    }
  }

  /** Shuts down (retires) the nodes that are no longer members, and restarts retired nodes that are members again. */
  #reconcileMembers(): void {
    this.#restartRetiredMembers()
    const leader = this.#operator.leader()
    if (leader === null) return
    const { confState } = leader.app
    for (const node of this.#cluster.nodes.values()) {
      if (node.wiped || !leader.raw!.status().leaderReady) continue
      const isStillMember = isMember(confState, node.id)
      if (isStillMember || !node.up || node === leader) continue
      node.retired = true
      this.#cluster.crash(node)
    }
  }

  /** Restarts a node that was retired too early, while a change that makes it a member was still in flight. */
  #restartRetiredMembers(): void {
    const { nodes } = this.#cluster
    const running = this.#cluster.running()
    for (const node of nodes.values()) {
      if (!node.retired || node.up || !running.some((other) => isMember(other.app.confState, node.id))) continue
      node.retired = false
      this.#cluster.start(node)
    }
  }

  /**
   * Returns whether the group has a leader, has committed a new proposal, and all members have caught up. As a side
   * effect, it submits that proposal and makes the leader leave a joint configuration.
   */
  #pollRecovery(): boolean {
    const leader = this.#operator.leader()
    if (leader === null || !leader.raw!.status().leaderReady) return false
    this.#operator.leaveJoint(leader)
    if (!this.#isProbeCommitted) {
      this.#isProbeCommitted = this.#isCommitted(this.#probePayload)
      if (!this.#isProbeCommitted) this.#probePayload = this.#clients.propose(leader, 1)
      return false
    }
    if (leader.app.confState.votersOutgoing.length > 0) return false
    return this.#members(leader).every((node) => isCaughtUpWith(node, leader))
  }

  /**
   * Whether all voters are quiescent with equal logs. Also true if a member's disk was wiped, because the group may be
   * waiting for that member.
   */
  #isQuiescedAndCaughtUp(): boolean {
    const leader = this.#operator.leader()
    if (leader === null || !leader.raw!.status().leaderReady) return false
    this.#operator.leaveJoint(leader)
    const { voters, learners, votersOutgoing } = leader.app.confState
    if (votersOutgoing.length > 0) return false
    const members = this.#members(leader)
    if (members.length < voters.length + learners.length) return true
    return members.every((node) => !voters.includes(node.id) || (isQuiescent(node) && isCaughtUpWith(node, leader)))
  }

  #isCommitted(payload: number): boolean {
    return payload > 0 && this.#cluster.ledger.isCommitted(payload)
  }

  #members(leader: SimNode): SimNode[] {
    const { confState } = leader.app
    return [...this.#cluster.nodes.values()].filter((node) => isMember(confState, node.id) && !node.wiped)
  }

  /** Checks that a removed leader leads until its removal is committed, and no longer. */
  #checkLeaderRemoval(): void {
    const oldLeader = this.#operator.leader()!
    const { voters, votersOutgoing } = oldLeader.app.confState
    const areVotersIntact = voters.every((id) => this.#cluster.nodes.get(id)?.wiped === false)
    if (!areVotersIntact || voters.length < 3 || votersOutgoing.length > 0) return
    const transition = this.#cluster.random.pick(['auto', 'implicit'] as const)
    if (!this.#operator.propose(oldLeader, { transition, steps: [{ kind: 'remove', id: oldLeader.id }] })) return
    this.#requireNewCommit()
    this.#runUntil('replace its leader', () => this.#operator.leader() !== oldLeader && this.#pollRecovery())
  }

  /** Makes the next recovery check require a newly committed proposal. */
  #requireNewCommit(): void {
    this.#isProbeCommitted = false
    this.#probePayload = 0
  }

  /** Checks that leadership is stable without faults. */
  #checkStableLeader(): void {
    const { tickMs, electionTicks } = this.#cluster.options
    // Messages delayed from before the healing may still cause one more election.
    this.#advance(LATE_MAX_MS)
    this.#runUntil('recover', () => this.#pollRecovery())
    const term = this.#operator.leader()!.term
    this.#advance(4 * electionTicks * tickMs)
    const leader = this.#operator.leader()
    assertInvariant(
      leader?.term === term,
      'stable-after-healing',
      () => `the leader of term ${term} was lost without a reason`,
    )
  }

  /** Checks that an idle group quiesces, and that a lost leader or a new proposal wakes it. */
  #checkQuiescence(): void {
    const leader = this.#operator.leader()!
    const members = this.#members(leader)
    const { voters, learners } = leader.app.confState
    if (members.length < voters.length + learners.length) return
    // A learner woken by a delayed message stays awake but sends nothing, because it does not campaign.
    const isQuiet = (): boolean => members.every((node) => !isVoter(leader.app.confState, node.id) || isQuiescent(node))
    // The group may wake again, because of delayed messages from before the healing, or because of messages that were
    // in flight when the last `quiesce` message was sent.
    this.#advance(LATE_MAX_MS)
    this.#runUntil('quiesce', isQuiet)
    this.#advance(POLL_INTERVAL_MS)
    this.#runUntil('quiesce', isQuiet)
    this.#checkNoMessages()
    if (voters.length < 3) return
    this.#checkFollowerLoss(this.#operator.leader()!, members)
    const crashedLeader = this.#operator.leader()!
    this.#cluster.crash(crashedLeader)
    this.#requireNewCommit()
    const others = members.filter((node) => node !== crashedLeader)
    for (const node of others) this.#cluster.input(node, (raw) => raw.peerLost(crashedLeader.id))
    this.#runUntil('wake without its leader', () => this.#pollRecoveryWithout(crashedLeader, others))
  }

  #checkNoMessages(): void {
    const { network } = this.#cluster
    const sent = network.sentCount
    this.#advance(SILENCE_MS)
    assertInvariant(
      network.sentCount === sent,
      'quiescent-silence',
      () => `${network.sentCount - sent} messages in a quiescent group`,
    )
  }

  /**
   * Checks that losing one follower wakes no node. Then checks that the group becomes quiescent again after a proposal,
   * although the follower is still down.
   */
  #checkFollowerLoss(leader: SimNode, members: readonly SimNode[]): void {
    const lost = members.find((node) => node !== leader)!
    const others = members.filter((node) => node !== lost)
    this.#cluster.crash(lost)
    for (const node of others) this.#cluster.input(node, (raw) => raw.peerLost(lost.id))
    this.#checkNoMessages()
    this.#clients.propose(leader, 1)
    this.#advance(POLL_INTERVAL_MS)
    this.#runUntil('quiesce without a follower', () => isQuiescent(leader))
    this.#restartLost(lost, others)
    this.#requireNewCommit()
    this.#runUntil('recover after a follower returns', () => this.#pollRecovery())
  }

  #pollRecoveryWithout(lost: SimNode, others: readonly SimNode[]): boolean {
    const leader = this.#operator.leader()
    if (!lost.up && leader !== null && leader.raw!.status().leaderReady) this.#restartLost(lost, others)
    return this.#pollRecovery()
  }

  /** Restarts a lost node and reports it to the others as reachable. */
  #restartLost(lost: SimNode, others: readonly SimNode[]): void {
    this.#cluster.start(lost)
    for (const node of others) this.#cluster.input(node, (raw) => raw.peerFound(lost.id))
  }

  #describe(): string {
    return [...this.#cluster.nodes.values()]
      .filter((node) => !node.wiped)
      .map((node) => describeNode(node))
      .join('; ')
  }
}

/** Whether every configuration that any node uses still has a majority of voters with intact logs. */
export function canRecover(cluster: Cluster): boolean {
  const confStates: ConfState[] = [...cluster.ledger.configs.map(({ confState }) => confState)].slice(-1)
  for (const node of cluster.nodes.values()) if (!node.wiped) confStates.push(node.app.confState)
  return confStates.every(({ voters, votersOutgoing }) =>
    [voters, votersOutgoing].every((ids) => {
      const intactVoterIds = ids.filter((id) => hasIntactLog(cluster.nodes.get(id)))
      return ids.length === 0 || intactVoterIds.length >= majorityOf(ids.length)
    }),
  )
}

/**
 * Whether a node's vote can count towards a majority. The check is needed because a node may be made a voter after it
 * has lost entries.
 */
function hasIntactLog(node: SimNode | undefined): boolean {
  return node?.wiped === false && !node.disk.durable.isRecovering
}

function isQuiescent(node: SimNode): boolean {
  return node.raw?.status().quiescent === true
}

function isCaughtUpWith(node: SimNode, leader: SimNode): boolean {
  const end = leader.writtenEnd
  return node.up && node.commit === end && node.writtenEnd === end && node.app.position === end
}

function describeNode(node: SimNode): string {
  if (!node.up) return `${node.id} is down`
  const { role, term, startPosition, endPosition, commit, applied, confState, progress } = node.raw!.status()
  const peers = progress.map((p) => `${p.id}:${p.state} ${p.match}/${p.next}${p.paused ? ' paused' : ''}`).join(', ')
  return (
    `${node.id} ${role} term ${term} log ${startPosition}..${endPosition} commit ${commit} applied ${applied} ` +
    `voters ${confState.voters}|${confState.votersOutgoing} learners ${confState.learners} ${peers}`
  )
}
