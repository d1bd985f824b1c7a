/**
 * Decides when the local replica of one Raft group campaigns for leadership.
 *
 * A replica campaigns only if it can reach a majority and the broker's ElectionLimiter has a free slot. On a broker
 * with very many groups, an idle group is *dormant*: it defers its election; see dormant-groups.ts.
 *
 * The preferred leader of a new group campaigns without waiting for the election timeout. It repeats the campaign
 * during its first ticks, because other replicas may open the group later.
 *
 * A replica on a broker with a disk fault campaigns only after the others have had the time to win.
 */
import type { RawNode } from 'raft-ts'
import type { DormantGroup } from './dormant-groups.ts'
import type { Candidate } from './election-limiter.ts'
import type { GroupMembers } from './group-members.ts'
import type { RaftGroupState } from './raft-group-state.ts'
import type { RaftGroupContext } from './raft-group-types.ts'
import { brokerOfNode } from './raft-ids.ts'
import { ELECTION_TICKS } from './raft-settings.ts'

/** Ticks during which the preferred leader of a new group campaigns early. */
const EARLY_CAMPAIGN_TICKS = 10
/** Ticks between two early campaigns. */
const EARLY_INTERVAL_TICKS = 2
/** The campaigns that a replica with a disk fault skips. Raft tries again every tick or two. */
const SKIPPED_CAMPAIGNS_MAX = 2 * ELECTION_TICKS

interface CampaigningGroup extends Candidate, DormantGroup {
  /** Whether this node is the only voter. */
  readonly isSoleVoter: boolean
}

export class CampaignPolicy {
  readonly #group: CampaigningGroup
  readonly #node: RawNode<Buffer>
  readonly #members: GroupMembers
  readonly #context: RaftGroupContext
  #earlyTicksLeft = 0
  /** The campaigns that were skipped for a disk fault since a leader was last known. */
  #skippedCount = 0

  constructor(group: CampaigningGroup, node: RawNode<Buffer>, members: GroupMembers, context: RaftGroupContext) {
    this.#group = group
    this.#node = node
    this.#members = members
    this.#context = context
  }

  /**
   * Starts the first campaign if one is due; a sole voter elects itself immediately.
   * @returns false if the group starts dormant and so needs no ticks.
   */
  start({ isNew, firstTerm, isRecovering }: RaftGroupState): boolean {
    const { groups, dormant } = this.#context
    const group = this.#group
    const isFirstLeader = isNew && group.isPreferred && this.#node.term === firstTerm
    if (isFirstLeader && !this.#hasDiskFault) this.#earlyTicksLeft = EARLY_CAMPAIGN_TICKS
    const mayCampaign = !isNew && !isRecovering && !group.isSoleVoter
    const isDormant = mayCampaign && dormant?.add(group) === true
    this.#members.reportReachability(groups, mayCampaign && !isDormant)
    if (isDormant) return false
    if (group.isSoleVoter || this.#earlyTicksLeft > 0) this.#node.campaign()
    return true
  }

  /** Tries to acquire a slot of the ElectionLimiter. Returns whether the node may start an election now. */
  tryAcquireSlot(): boolean {
    const { groups, elections } = this.#context
    if (!this.#members.hasReachableMajority(groups)) return false
    if (this.#hasDiskFault && ++this.#skippedCount <= SKIPPED_CAMPAIGNS_MAX) return false
    return elections.tryAcquire(this.#group)
  }

  onLeaderKnown(): void {
    this.#skippedCount = 0
  }

  get #hasDiskFault(): boolean {
    return this.#context.disks.conditionOf(brokerOfNode(this.#node.id)) !== 'good'
  }

  /**
   * Starts the election that waited for a slot, if it is still needed and can be won.
   * @returns whether it started.
   */
  startDeferred(): boolean {
    return this.#members.hasReachableMajority(this.#context.groups) && this.#node.startDeferredCampaign()
  }

  /**
   * Called after the loss of another broker. If that has woken this follower from quiescence (the idle state without
   * heartbeats), and this broker defers elections, makes the group dormant.
   * @returns whether the group became dormant.
   */
  deferAfterPeerLoss(wasQuiescent: boolean): boolean {
    const isWokenFollower = wasQuiescent && !this.#node.quiescent && !this.#node.isLeader
    return isWokenFollower && this.#context.dormant?.add(this.#group) === true
  }

  tick(): void {
    if (this.#earlyTicksLeft === 0) return
    this.#earlyTicksLeft--
    if (this.#node.leaderId !== null) this.#earlyTicksLeft = 0
    else if (this.#earlyTicksLeft % EARLY_INTERVAL_TICKS === 0) this.#node.campaign()
  }
}
