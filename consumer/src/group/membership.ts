/**
 * The state machine of one consumer group member, following KIP-848. The member reports which partitions it owns, the
 * coordinator sends the target assignment, and the member reconciles the two at its own pace.
 *
 * ```
 *   out --(start)--> joining --(response)--> in
 *                       ^--------(fenced)----'
 *   in --(closing or stalled, and owns no partitions)--> leaving --(response or failure)--> out --(closing)--> done
 *
 *   each partition:
 *   owned --(revoke)--> finishing --(processed)--> committing --(committed)--> releasing --(released)--> gone
 *      '--------------------'--------(lose)---------'--------------------------'
 * ```
 * Invariant: a partition is assigned again only after it was released or lost.
 * Invariant: a partition is reported as released only after its records are processed, their offsets are committed and
 * `onRevoked` has returned. If that takes too long, the partition counts as lost and is reported anyway.
 * Invariant: only the response to the last heartbeat counts. Ignoring earlier responses is safe: the next heartbeat
 * still carries the member's old epoch, so the coordinator resends the assignment.
 */
import { backoffDelayMs, RETRY_BACKOFF } from '@stratalog/client'
import { type ErrorName, invariant, StratalogError } from '@stratalog/proto'
import { type HeartbeatResponse, type MemberEffect, type MemberPartition, partitionKey } from './member-effects.ts'

export interface MembershipSettings {
  /**
   * Whether the member has an instance id. A static member leaves only temporarily. When it joins, it waits until the
   * coordinator has released the previous member with the same instance id.
   */
  readonly isStatic: boolean
  readonly sessionTimeoutMs: number
  readonly rebalanceTimeoutMs: number
  /** Uniform in [0, 1). */
  readonly random: () => number
}

type PartitionPhase = 'owned' | 'finishing' | 'committing' | 'releasing'

interface OwnedPartition {
  readonly partition: MemberPartition
  phase: PartitionPhase
  /** The deadline for releasing the partition; Infinity unless it is being revoked. */
  deadlineMs: number
}

/** The heartbeat interval until the coordinator's first response specifies one. */
const HEARTBEAT_INTERVAL_MS = 3_000
const HEARTBEAT_INTERVAL_MIN_MS = 10
/** Fraction of the rebalance timeout that a revocation may take. The rest is for the heartbeat that reports it. */
const REVOCATION_FRACTION = 0.8
/** How long to wait, beyond the session timeout, for the previous static member to be released. */
const RELEASE_SLACK_MS = 5_000

/** Errors that mean the coordinator does not know this member under this epoch. */
const FENCED_ERRORS: ReadonlySet<ErrorName> = new Set(['FENCED_MEMBER_EPOCH', 'UNKNOWN_MEMBER_ID'] as const)

export class Membership {
  readonly #settings: MembershipSettings
  readonly #owned = new Map<string, OwnedPartition>()
  #target = new Map<string, MemberPartition>()
  #stage: 'out' | 'joining' | 'in' | 'leaving' | 'done' = 'out'
  /**
   * The desired state. `member`: in the group. `stalled`: out of the group until `rejoin` is called. `end`: closed.
   */
  #goal: 'member' | 'stalled' | 'end' = 'member'
  #memberEpoch = 0
  #nextHeartbeatId = 1
  #inFlightId: number | null = null
  #needsFullHeartbeat = true
  /** Whether a response has confirmed that the coordinator knows the currently owned partitions. */
  #isOwnedReported = true
  /** The id of the heartbeat that reports the currently owned partitions. */
  #ownedReportId: number | null = null
  #heartbeatDueMs = Number.POSITIVE_INFINITY
  #lastHeartbeatSentMs = 0
  /** Whether the next heartbeat reports a change, and is therefore sent immediately, superseding one in flight. */
  #isUrgent = false
  #intervalMs = HEARTBEAT_INTERVAL_MS
  #failureCount = 0
  /** How many times in a row the member was fenced. It determines the backoff before rejoining. */
  #fenceCount = 0
  /** While set, no record is delivered. Cleared when the coordinator responds. */
  #isSuspended = false
  /** Until when a static member keeps waiting for the coordinator to release its instance id. */
  #releaseDeadlineMs: number | null = null
  /** Whether the coordinator may know the member. */
  #mayBeRegistered = false
  readonly #effects: MemberEffect[] = []

  constructor(settings: MembershipSettings) {
    this.#settings = settings
  }

  /** The member epoch in the coordinator's last response; 0 while it is not a member. */
  get memberEpoch(): number {
    return this.#memberEpoch
  }

  get isMember(): boolean {
    return this.#stage === 'in'
  }

  get isDone(): boolean {
    return this.#stage === 'done'
  }

  get owned(): MemberPartition[] {
    return [...this.#owned.values()].map(({ partition }) => partition)
  }

  /** How long a revocation may take. */
  get revocationMs(): number {
    return this.#settings.rebalanceTimeoutMs * REVOCATION_FRACTION
  }

  isOwned(partition: Pick<MemberPartition, 'topicId' | 'partition'>): boolean {
    return this.#owned.has(partitionKey(partition))
  }

  /** The time at which `tick` must be called; Infinity if nothing is due before the next event. */
  get nextDeadlineMs(): number {
    let deadlineMs =
      this.#inFlightId === null && this.#sendsHeartbeats ? this.#heartbeatDueMs : Number.POSITIVE_INFINITY
    for (const owned of this.#owned.values()) deadlineMs = Math.min(deadlineMs, owned.deadlineMs)
    return deadlineMs
  }

  start(nowMs: number): MemberEffect[] {
    invariant(this.#stage === 'out', () => `cannot start a member that is ${this.#stage}`)
    this.#join(nowMs)
    return this.#flushEffects(nowMs)
  }

  tick(nowMs: number): MemberEffect[] {
    const overdue = [...this.#owned.values()].filter(({ deadlineMs }) => deadlineMs <= nowMs)
    if (overdue.length > 0) {
      const text = 'the partition was not released in time: processing a record, a commit or a hook took too long'
      this.#markLost(overdue, new StratalogError('REQUEST_TIMED_OUT', text))
      this.#isUrgent = true
    }
    return this.#flushEffects(nowMs)
  }

  heartbeatNow(nowMs: number): MemberEffect[] {
    this.#isUrgent = true
    return this.#flushEffects(nowMs)
  }

  /**
   * Handles a process pause so long that the session may have expired. Nothing is delivered until the coordinator
   * responds, because other members may have processed and committed the same records meanwhile.
   */
  onClockGap(nowMs: number): MemberEffect[] {
    if (this.#stage !== 'in') return []
    if (!this.#isSuspended) this.#effects.push({ kind: 'suspend' })
    this.#isSuspended = true
    this.#isUrgent = true
    return this.#flushEffects(nowMs)
  }

  onHeartbeatResponse(id: number, response: HeartbeatResponse, nowMs: number): MemberEffect[] {
    if (id !== this.#inFlightId) return []
    this.#inFlightId = null
    if (this.#stage === 'leaving') return this.#afterLeaving(nowMs)
    this.#failureCount = 0
    this.#releaseDeadlineMs = null
    this.#needsFullHeartbeat = false
    if (id === this.#ownedReportId) this.#isOwnedReported = true
    // The coordinator acknowledges owned partitions only for the epoch in which they were reported.
    if (response.memberEpoch !== this.#memberEpoch) this.#markOwnedUnreported()
    this.#memberEpoch = response.memberEpoch
    if (response.heartbeatIntervalMs > 0) {
      this.#intervalMs = Math.max(HEARTBEAT_INTERVAL_MIN_MS, response.heartbeatIntervalMs)
    }
    // The interval is measured between sends, because a response may take the whole interval. A new assignment is
    // acknowledged immediately.
    this.#heartbeatDueMs =
      response.assignment === null ? Math.max(nowMs, this.#lastHeartbeatSentMs + this.#intervalMs) : nowMs
    if (this.#stage === 'joining') {
      this.#stage = 'in'
      this.#effects.push({ kind: 'joined' })
    } else {
      this.#fenceCount = 0
    }
    if (response.assignment !== null) {
      this.#target = new Map(response.assignment.map((partition) => [partitionKey(partition), partition]))
      if (this.#goal === 'member') this.#reconcile(nowMs)
    }
    this.#resume()
    return this.#flushEffects(nowMs)
  }

  onHeartbeatFailed(id: number, error: StratalogError, nowMs: number): MemberEffect[] {
    if (id !== this.#inFlightId) return []
    this.#inFlightId = null
    if (this.#stage === 'leaving') return this.#afterLeaving(nowMs)
    this.#needsFullHeartbeat = true
    const { code } = error
    if (this.#stage === 'in' && (FENCED_ERRORS.has(code) || code === 'UNRELEASED_INSTANCE_ID')) {
      this.#onFenced(error, nowMs)
    } else if (!this.#isTransient(error, nowMs)) {
      this.#markLost([...this.#owned.values()], error)
      this.#stage = 'done'
      this.#memberEpoch = 0
      this.#effects.push({ kind: 'fail', error })
    } else {
      this.#failureCount++
      this.#heartbeatDueMs = nowMs + backoffDelayMs(this.#failureCount, RETRY_BACKOFF, this.#settings.random)
    }
    return this.#flushEffects(nowMs)
  }

  onProcessed(partitions: readonly MemberPartition[], nowMs: number): MemberEffect[] {
    this.#advance(partitions, 'finishing', 'committing')
    return this.#flushEffects(nowMs)
  }

  onCommitted(partitions: readonly MemberPartition[], nowMs: number): MemberEffect[] {
    this.#advance(partitions, 'committing', 'releasing')
    return this.#flushEffects(nowMs)
  }

  onReleased(partitions: readonly MemberPartition[], nowMs: number): MemberEffect[] {
    const reassigned: MemberPartition[] = []
    for (const partition of partitions) {
      const key = partitionKey(partition)
      if (this.#owned.get(key)?.phase !== 'releasing') continue
      this.#owned.delete(key)
      if (this.#goal === 'member' && this.#target.has(key)) {
        // It was reassigned to this member before the release was reported to the coordinator.
        this.#addOwned(partition)
        reassigned.push(partition)
      } else {
        this.#markOwnedUnreported()
        this.#isUrgent = true
      }
    }
    if (reassigned.length > 0) this.#effects.push({ kind: 'assign', partitions: reassigned })
    return this.#flushEffects(nowMs)
  }

  /**
   * Leaves the group until `rejoin`, so that other members take over the partitions.
   * @param stuck partitions whose processing is stalled. They are lost immediately; the others are released as usual.
   */
  leaveWhileStalled(stuck: readonly MemberPartition[], reason: StratalogError, nowMs: number): MemberEffect[] {
    if (this.#goal !== 'member') return []
    this.#goal = 'stalled'
    const owned = stuck.flatMap((partition) => this.#owned.get(partitionKey(partition)) ?? [])
    this.#markLost(owned, reason)
    this.#revoke([...this.#owned.values()], nowMs + this.revocationMs)
    return this.#flushEffects(nowMs)
  }

  rejoin(nowMs: number): MemberEffect[] {
    if (this.#goal !== 'stalled') return []
    this.#goal = 'member'
    if (this.#stage === 'out') this.#join(nowMs)
    else if (this.#stage === 'in') this.#reconcile(nowMs)
    return this.#flushEffects(nowMs)
  }

  /**
   * Releases all partitions and leaves permanently.
   * @param withinMs partitions that are not released within this time count as lost.
   */
  close(nowMs: number, withinMs: number): MemberEffect[] {
    if (this.#goal === 'end') return []
    this.#goal = 'end'
    this.#revoke([...this.#owned.values()], nowMs + withinMs)
    return this.#flushEffects(nowMs)
  }

  /** Handles the timeout of `close`: the remaining partitions are lost, and the member leaves. */
  abandonRemaining(reason: StratalogError, nowMs: number): MemberEffect[] {
    this.#goal = 'end'
    this.#markLost([...this.#owned.values()], reason)
    return this.#flushEffects(nowMs)
  }

  get #sendsHeartbeats(): boolean {
    return this.#stage === 'joining' || this.#stage === 'in'
  }

  #join(nowMs: number): void {
    invariant(this.#owned.size === 0, 'a member must not hold partitions when it joins')
    this.#resume()
    this.#stage = 'joining'
    this.#memberEpoch = 0
    this.#target = new Map()
    this.#needsFullHeartbeat = true
    this.#heartbeatDueMs = nowMs
  }

  #resume(): void {
    if (this.#isSuspended) this.#effects.push({ kind: 'resume' })
    this.#isSuspended = false
  }

  #reconcile(nowMs: number): void {
    const unwanted = [...this.#owned].filter(([key]) => !this.#target.has(key)).map(([, owned]) => owned)
    this.#revoke(unwanted, nowMs + this.revocationMs)
    const wanted = [...this.#target].filter(([key]) => !this.#owned.has(key)).map(([, partition]) => partition)
    if (wanted.length === 0) return
    for (const partition of wanted) this.#addOwned(partition)
    this.#markOwnedUnreported()
    this.#effects.push({ kind: 'assign', partitions: wanted })
  }

  #markOwnedUnreported(): void {
    this.#isOwnedReported = false
    this.#ownedReportId = null
  }

  #addOwned(partition: MemberPartition): void {
    const key = partitionKey(partition)
    invariant(!this.#owned.has(key), () => `${partition.topic}-${partition.partition} is assigned twice`)
    this.#owned.set(key, { partition, phase: 'owned', deadlineMs: Number.POSITIVE_INFINITY })
  }

  #revoke(owned: readonly OwnedPartition[], deadlineMs: number): void {
    const partitions: MemberPartition[] = []
    for (const entry of owned) {
      entry.deadlineMs = Math.min(entry.deadlineMs, deadlineMs)
      if (entry.phase !== 'owned') continue
      entry.phase = 'finishing'
      partitions.push(entry.partition)
    }
    if (partitions.length > 0) this.#effects.push({ kind: 'revoke', partitions })
  }

  #advance(partitions: readonly MemberPartition[], from: PartitionPhase, to: 'committing' | 'releasing'): void {
    const advanced = partitions.filter((partition) => {
      const owned = this.#owned.get(partitionKey(partition))
      if (owned?.phase !== from) return false
      owned.phase = to
      return true
    })
    if (advanced.length === 0) return
    this.#effects.push({ kind: to === 'committing' ? 'commit' : 'release', partitions: advanced })
  }

  #markLost(owned: readonly OwnedPartition[], reason: StratalogError): void {
    if (owned.length === 0) return
    const partitions = owned.map(({ partition }) => partition)
    for (const partition of partitions) this.#owned.delete(partitionKey(partition))
    this.#markOwnedUnreported()
    this.#effects.push({ kind: 'lose', partitions, reason })
  }

  #onFenced(error: StratalogError, nowMs: number): void {
    this.#markLost([...this.#owned.values()], error)
    this.#mayBeRegistered = false
    this.#join(nowMs)
    this.#heartbeatDueMs = nowMs + backoffDelayMs(this.#fenceCount, RETRY_BACKOFF, this.#settings.random)
    this.#fenceCount++
  }

  #isTransient(error: StratalogError, nowMs: number): boolean {
    if (error.code === 'CLIENT_CLOSED') return false
    if (error.code === 'UNRELEASED_INSTANCE_ID') {
      // The previous member with this instance id stays in the group until it leaves or its session times out.
      this.#releaseDeadlineMs ??= nowMs + this.#settings.sessionTimeoutMs + RELEASE_SLACK_MS
      return nowMs < this.#releaseDeadlineMs
    }
    // CANCELLED means that no response arrived in time.
    return (
      error.retriable ||
      FENCED_ERRORS.has(error.code) ||
      error.code === 'UNKNOWN_SERVER_ERROR' ||
      error.code === 'CANCELLED'
    )
  }

  #afterLeaving(nowMs: number): MemberEffect[] {
    this.#stage = 'out'
    this.#memberEpoch = 0
    this.#mayBeRegistered = false
    if (this.#goal === 'member') this.#join(nowMs)
    return this.#flushEffects(nowMs)
  }

  /**
   * Starts leaving or sends a heartbeat if either is due.
   * @returns all pending effects.
   */
  #flushEffects(nowMs: number): MemberEffect[] {
    if (this.#goal !== 'member' && this.#owned.size === 0 && this.#sendsHeartbeats) this.#leave()
    if (this.#goal === 'end' && this.#stage === 'out') {
      this.#stage = 'done'
      this.#effects.push({ kind: 'left' })
    }
    const isUrgent = this.#isUrgent && this.#stage === 'in'
    if (isUrgent || (this.#sendsHeartbeats && this.#inFlightId === null && nowMs >= this.#heartbeatDueMs))
      this.#send(nowMs)
    return this.#effects.splice(0)
  }

  /**
   * Sends the leave heartbeat, which supersedes any heartbeat in flight. If a join is in flight, leaving waits for its
   * response, because the join could otherwise arrive after the leave.
   */
  #leave(): void {
    if (this.#stage === 'joining' && this.#inFlightId !== null) return
    this.#memberEpoch = 0
    if (!this.#mayBeRegistered) {
      this.#stage = 'out'
      return
    }
    this.#stage = 'leaving'
    const memberEpoch = this.#goal === 'end' && this.#settings.isStatic ? -2 : -1
    this.#inFlightId = this.#nextHeartbeatId++
    const heartbeat = { id: this.#inFlightId, memberEpoch, isFull: false, owned: null }
    this.#effects.push({ kind: 'send', heartbeat })
  }

  #send(nowMs: number): void {
    const isFull = this.#needsFullHeartbeat || this.#stage === 'joining'
    const owned = isFull || !this.#isOwnedReported ? this.owned : null
    const memberEpoch = this.#stage === 'joining' ? 0 : this.#memberEpoch
    this.#inFlightId = this.#nextHeartbeatId++
    this.#lastHeartbeatSentMs = nowMs
    this.#isUrgent = false
    if (owned !== null) this.#ownedReportId = this.#inFlightId
    this.#mayBeRegistered = true
    this.#heartbeatDueMs = Number.POSITIVE_INFINITY
    this.#effects.push({ kind: 'send', heartbeat: { id: this.#inFlightId, memberEpoch, isFull, owned } })
  }
}
