/**
 * The current configuration and, on a leader, the progress of its members. The two change together.
 * Invariant: a leader has one Progress for each learner and for each incoming and outgoing voter. Other nodes have
 * none, to save memory on hosts with thousands of groups. The Progress objects are also kept in separate lists, so that
 * committing and broadcasting need no lookups or allocation.
 */
import type { ConfState } from './conf-change.ts'
import type { NodeId, Position } from './ids.ts'
import { Inflights } from './inflights.ts'
import { isVoter } from './membership.ts'
import { Progress } from './progress.ts'
import { jointVoteResult, reachedByMajority, type VoteResult } from './quorum.ts'

const NO_PROGRESS: readonly Progress[] = []
const NO_NODES: readonly NodeId[] = []
const NO_RESET_IDS: ReadonlySet<NodeId> = new Set()
/** Reusable buffer; its contents are valid only within one call. */
const SCRATCH: number[] = []

export class Tracker {
  confState: ConfState
  /** The progress of each member, ordered by id; empty unless this node leads. */
  members: readonly Progress[] = NO_PROGRESS
  #votes: Map<NodeId, boolean> | null = null
  /** Voters whose granted vote is provisional, because they may have lost log entries; see recovery.ts. */
  #provisional: Set<NodeId> | null = null
  readonly #inflightCountMax: number
  readonly #inflightBytesMax: number
  #leading = false
  #incoming: readonly Progress[] = NO_PROGRESS
  #outgoing: readonly Progress[] = NO_PROGRESS
  /** Members that the application has reported as unreachable, with `peerLost`. */
  #unreachableIds: readonly NodeId[] = NO_NODES

  constructor(confState: ConfState, inflightCountMax: number, inflightBytesMax: number) {
    this.confState = confState
    this.#inflightCountMax = inflightCountMax
    this.#inflightBytesMax = inflightBytesMax
  }

  /** Votes of the current election. */
  get votes(): ReadonlyMap<NodeId, boolean> {
    return this.#votes ?? NO_VOTES
  }

  get(id: NodeId): Progress | undefined {
    for (const progress of this.members) if (progress.id === id) return progress
    return undefined
  }

  /** The ids of all members, in ascending order. */
  get ids(): NodeId[] {
    const { voters, votersOutgoing, learners } = this.confState
    return [...new Set([...voters, ...votersOutgoing, ...learners])].sort((a, b) => a - b)
  }

  has(id: NodeId): boolean {
    return isVoter(this.confState, id) || this.confState.learners.includes(id)
  }

  isLost(id: NodeId): boolean {
    return this.#unreachableIds.includes(id)
  }

  /** Marks a member as unreachable or reachable. Ignores nodes that are not members. */
  setLost(id: NodeId, isLost: boolean): void {
    if (this.isLost(id) === isLost || !this.has(id)) return
    this.#unreachableIds = isLost
      ? this.#unreachableIds.concat(id)
      : this.#unreachableIds.filter((other) => other !== id)
  }

  /** Creates the members' progress when this node becomes leader. It knows only its own log, which ends at `logEnd`. */
  startLeading(logEnd: Position): void {
    this.#leading = true
    this.#trackMembers(NO_RESET_IDS, logEnd)
    for (const peer of this.members) peer.reset(logEnd)
  }

  /** Drops the members' progress when this node stops leading. */
  stopLeading(): void {
    this.#leading = false
    this.members = NO_PROGRESS
    this.#incoming = NO_PROGRESS
    this.#outgoing = NO_PROGRESS
  }

  /**
   * Switches to `confState` and keeps the progress of remaining members.
   * @param resetIds members whose progress is reset.
   * @param probeFrom the position at which new members are first probed.
   */
  configure(confState: ConfState, resetIds: ReadonlySet<NodeId>, probeFrom: Position): void {
    this.confState = confState
    if (this.#unreachableIds.length > 0)
      this.#unreachableIds = this.#unreachableIds.filter((id) => this.has(id) && !resetIds.has(id))
    if (this.#leading) this.#trackMembers(resetIds, probeFrom)
  }

  #trackMembers(resetIds: ReadonlySet<NodeId>, probeFrom: Position): void {
    const { confState } = this
    const members: Progress[] = []
    for (const id of this.ids) {
      const learner = confState.learners.includes(id)
      let progress = resetIds.has(id) ? undefined : this.get(id)
      if (progress === undefined) {
        progress = new Progress(id, probeFrom, learner, new Inflights(this.#inflightCountMax, this.#inflightBytesMax))
      }
      progress.learner = learner
      members.push(progress)
    }
    // Copied to drop the spare capacity of a grown array: a host may have thousands of groups.
    this.members = members.slice()
    this.#incoming = confState.voters.map((id) => this.get(id)!)
    this.#outgoing = confState.votersOutgoing.map((id) => this.get(id)!)
  }

  /**
   * The highest position that is replicated on a majority of the voters (in a joint configuration, of both voter sets).
   * Infinity without voters.
   */
  committed(): Position {
    const incoming = reachedByMajority(this.#matchPositions(this.#incoming))
    if (this.#outgoing.length === 0) return incoming
    return Math.min(incoming, reachedByMajority(this.#matchPositions(this.#outgoing)))
  }

  /** The highest read round that a quorum has confirmed. The leader `self` counts as confirming every round. */
  confirmedReadRound(self: NodeId): number {
    const incoming = reachedByMajority(this.#readRounds(this.#incoming, self))
    if (this.#outgoing.length === 0) return incoming
    return Math.min(incoming, reachedByMajority(this.#readRounds(this.#outgoing, self)))
  }

  /** Whether a quorum has responded since the last check. In a joint configuration, both voter sets need a majority. */
  quorumActive(): boolean {
    return isMajority(this.#incoming, isActive) && isMajority(this.#outgoing, isActive)
  }

  /** Whether the members that are not reported as unreachable form a quorum. */
  quorumReachable(): boolean {
    const isReachable = (id: NodeId): boolean => !this.isLost(id)
    return isMajority(this.confState.voters, isReachable) && isMajority(this.confState.votersOutgoing, isReachable)
  }

  /** Whether one voter alone is a majority. */
  singleVoter(): boolean {
    return this.confState.voters.length === 1 && this.confState.votersOutgoing.length === 0
  }

  /** Records a vote. Only a voter's first response counts. A provisional vote is recorded with `granted` false. */
  recordVote(id: NodeId, granted: boolean, provisional: boolean): void {
    if (this.votes.has(id)) return
    this.#votes ??= new Map()
    this.#votes.set(id, granted)
    if (!provisional) return
    this.#provisional ??= new Set()
    this.#provisional.add(id)
  }

  clearVotes(): void {
    this.#votes = null
    this.#provisional = null
  }

  /**
   * The state of the current election. Provisional votes do not count towards a majority, but the election is won if
   * every voter has granted its vote, provisionally or not.
   */
  voteResult(): VoteResult {
    const { voters, votersOutgoing } = this.confState
    const result = jointVoteResult(voters, votersOutgoing, this.votes)
    const provisional = this.#provisional
    if (result !== 'lost' || provisional === null) return result
    let isVoteMissing = false
    for (const id of voters.concat(votersOutgoing)) {
      const vote = this.votes.get(id)
      if (vote === undefined) isVoteMissing = true
      else if (!vote && !provisional.has(id)) return 'lost'
    }
    return isVoteMissing ? 'pending' : 'won'
  }

  /** Returns the number of voters that have granted their vote or, if `granted` is false, rejected the request. */
  voteCount(granted: boolean): number {
    let count = 0
    for (const [id, vote] of this.votes) if (vote === granted && isVoter(this.confState, id)) count++
    return count
  }

  #matchPositions(voters: readonly Progress[]): number[] {
    SCRATCH.length = voters.length
    for (let i = 0; i < voters.length; i++) SCRATCH[i] = voters[i]!.match
    return SCRATCH
  }

  #readRounds(voters: readonly Progress[], self: NodeId): number[] {
    SCRATCH.length = voters.length
    for (let i = 0; i < voters.length; i++) {
      const voter = voters[i]!
      SCRATCH[i] = voter.id === self ? Number.MAX_SAFE_INTEGER : voter.readRound
    }
    return SCRATCH
  }
}

const NO_VOTES: ReadonlyMap<NodeId, boolean> = new Map()
const isActive = (voter: Progress): boolean => voter.recentActive

function isMajority<Voter>(voters: readonly Voter[], predicate: (voter: Voter) => boolean): boolean {
  let count = 0
  for (const voter of voters) if (predicate(voter)) count++
  return voters.length === 0 || 2 * count > voters.length
}
