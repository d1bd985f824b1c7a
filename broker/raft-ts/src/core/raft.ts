/**
 * The state of one node of one group, and operations that all roles share.
 *
 * The behaviour is split into one file per role (`follower`, `leader`; candidates are in `step`) and one per concept
 * (`replication`, `election`, `proposals`, `configuration`, `read-index`, `quiescence`).
 * Invariant: `term` never decreases; `vote` is set at most once per term; `log.committed` never decreases.
 * Invariant: a message that makes a promise (a vote, an accepted append) stays in `afterPersist` until the state that
 * it depends on is durable; everything in `messages` may be sent immediately.
 * Single-threaded and synchronous, without clock, randomness or I/O.
 */
import type { ConfState } from './conf-change.ts'
import { type GroupId, NO_NODE, type NodeId, type Position, type Term } from './ids.ts'
import { RaftLog } from './log.ts'
import { isVoter } from './membership.ts'
import type { Envelope, Message, ReadContext } from './messages.ts'
import { PRIORITY_MAX, type ResolvedOptions, type Settings } from './options.ts'
import type { ReadState, Role } from './ready.ts'
import type { InitialState } from './storage.ts'
import type { TraceDetail, TraceListener } from './trace.ts'
import { Tracker } from './tracker.ts'

/** A ReadIndex request that waits for a round of heartbeats, or, if `round` is 0, for the leader's first commit. */
export interface PendingRead {
  readonly context: ReadContext
  /** The requesting node; the leader itself for local reads. */
  readonly from: NodeId
  readonly position: Position
  readonly round: number
}

/** The end position and size of one uncommitted proposal. */
interface UncommittedSpan {
  readonly end: Position
  readonly bytes: number
}

/** The state of a node that is recovering lost entries; see recovery.ts. */
export interface Recovery {
  /** A random number > 0 that identifies this start of the node, so that replies to an earlier start are ignored. */
  readonly round: number
  /** See InitialState.hasLostDurableEntries. */
  readonly hasLostDurableEntries: boolean
  /** The log end that the node must reach, according to the leader of `term`; null until a leader has sent one. */
  target: { readonly term: Term; readonly end: Position } | null
  /** The position up to which the log matches that of the leader of `matchedTerm`. */
  matched: Position
  matchedTerm: Term
  /** Ticks that have passed without a target from the current leader. */
  ticks: number
}

export class Raft<D> {
  readonly id: NodeId
  readonly group: GroupId
  readonly options: Settings
  /** Whether this node may campaign now; see `RaftOptions.canCampaign`. */
  readonly canCampaign: () => boolean
  readonly defersLeaderEntry: (ticks: number) => boolean
  /**
   * Whether a power loss now would lose entries that were reported as persisted; see `RaftOptions.hasUnsyncedEntries`.
   */
  readonly hasUnsyncedEntries: () => boolean
  /** See `RaftOptions.isDistant`. */
  readonly isDistant: (id: NodeId) => boolean
  readonly log: RaftLog<D>
  readonly tracker: Tracker

  role: Role = 'follower'
  term: Term = 0
  vote: NodeId = NO_NODE
  leaderId: NodeId = NO_NODE

  /** Outgoing messages that may be sent immediately. */
  messages: Message<D>[] = []
  /** Outgoing messages that may be sent only once the current state is durable. */
  afterPersist: Message<D>[] = []
  readStates: ReadState[] = []

  /** Ticks since this node was created. */
  ticks = 0
  electionElapsed = 0
  heartbeatElapsed = 0
  /**
   * Ticks without a message from the leader before this node campaigns. It is drawn at random when the role changes.
   */
  electionTimeout = 0
  /** Pre-candidate that has lost its leader: how many more times to resend the pre-vote, once per tick. */
  preVoteRepeats = 0
  priority: number

  /** Leader: end of the log at its election. Later entries are of its own term. */
  termStart: Position = 0
  /** Leader: whether it was elected with an empty log and skipped its initial entry, so it may serve immediately. */
  readyWithoutEntry = false
  /** Leader: the ticks for which it has waited for the first entry of its term. */
  deferredTicks = 0
  /** Leader: target of a running transfer. */
  transferTarget: NodeId = NO_NODE
  /**
   * Leader: ticks since the transfer began. Separate from `electionElapsed`, so that transfers do not delay quorum
   * checks.
   */
  transferElapsed = 0
  /** Leader: no change of membership may be proposed until this position is applied. */
  pendingConfEnd: Position = 0
  uncommittedBytes = 0
  uncommittedSpans: UncommittedSpan[] = []

  /** Leader: whether appends must be sent with the next Ready. Deferring them combines them into fewer messages. */
  sendsPending = false
  /**
   * Leader: set while a membership change is being applied, to postpone sending snapshots. Until the application has
   * stored the new configuration, a snapshot would cover the config entry but carry the old configuration.
   */
  snapshotsDeferred = false

  /** Leader: the number of the latest round of heartbeats that confirms leadership for reads. */
  readRound = 0
  /** Leader: whether the heartbeats of `readRound` are still unsent, so that further reads can join that round. */
  readRoundOpen = false
  pendingReads: PendingRead[] = []

  /** Set while this node may lack entries that it has acknowledged; see recovery.ts. */
  recovery: Recovery | null = null
  /** Whether the timers are stopped, because the group is idle and all logs are equal. */
  quiescent = false
  /** Leader: ticks spent waiting for responses to `quiesce`; 0 if none is outstanding. */
  quiesceWaitTicks = 0
  /** Tick count at the last proposal, read or change of role. */
  lastActiveTick = 0
  /** Tick count when this node last left quiescence. A peer not heard from since then may be down. */
  lastWakeTick = -1
  /** End of the log at `lastWakeTick`. */
  logEndAtWake: Position = 0

  readonly #trace: TraceListener | null

  constructor(options: ResolvedOptions<D>, initial: InitialState<D>) {
    this.id = options.id
    this.group = options.group
    this.options = options.settings
    this.canCampaign = options.canCampaign
    this.defersLeaderEntry = options.defersLeaderEntry
    this.hasUnsyncedEntries = options.hasUnsyncedEntries
    this.isDistant = options.isDistant
    this.priority = options.priority
    this.#trace = options.onTrace
    this.log = new RaftLog(options.storage, initial, options.settings.maxApplyingBytes)
    this.tracker = new Tracker(
      initial.confState,
      options.settings.maxInflightMessages,
      options.settings.maxInflightBytes,
    )
  }

  get confState(): ConfState {
    return this.tracker.confState
  }

  get tracing(): boolean {
    return this.#trace !== null
  }

  /** Whether this node may campaign: it is a voter and has no snapshot waiting to be stored. */
  promotable(): boolean {
    return isVoter(this.confState, this.id) && this.log.unstable.snapshot === null
  }

  /** Whether a leader may serve: an entry of its own term is committed, or the log was empty. */
  committedInOwnTerm(): boolean {
    return this.readyWithoutEntry || this.log.committed > this.termStart
  }

  /** Whether this is a leader that needs an entry of its own term, and has none yet. */
  awaitsFirstEntry(): boolean {
    return this.role === 'leader' && !this.readyWithoutEntry && this.log.lastEnd() === this.termStart
  }

  /** The fields common to all messages to `to`. */
  envelope(to: NodeId): Envelope {
    return { group: this.group, from: this.id, to, term: this.term }
  }

  /** Queues a message that may be sent immediately. */
  send(message: Message<D>): void {
    this.messages.push(message)
  }

  /** Queues a message that may leave only once all current state is durable. */
  sendAfterPersist(message: Message<D>): void {
    this.afterPersist.push(message)
  }

  /** Emits a trace event. Callers check `tracing` first, to avoid allocating an event that has no listener. */
  trace(detail: TraceDetail): void {
    this.#trace?.({ ...detail, term: this.term })
  }

  /** Resumes the timers. A leader sends a heartbeat at its next tick. */
  wake(): void {
    const isWaiting = this.quiesceWaitTicks > 0
    this.quiesceWaitTicks = 0
    if (!this.quiescent && !isWaiting) return
    this.lastWakeTick = this.ticks
    this.logEndAtWake = this.log.lastEnd()
    this.quiescent = false
    this.heartbeatElapsed = this.options.heartbeatTicks
    if (this.tracing) this.trace({ kind: 'woken' })
  }

  /** Draws an election timeout in [electionTicks, 2 * electionTicks), and adds the delay for this node's priority. */
  resetElectionTimeout(): void {
    const { electionTicks, random } = this.options
    const randomTimeout = electionTicks + Math.min(electionTicks - 1, Math.floor(random() * electionTicks))
    this.electionTimeout = randomTimeout + this.priorityTicks()
  }

  /** Additional ticks for nodes with lower priority. */
  priorityTicks(): number {
    const { electionTicks } = this.options
    return Math.ceil(((PRIORITY_MAX - this.priority) * electionTicks) / 4)
  }
}
