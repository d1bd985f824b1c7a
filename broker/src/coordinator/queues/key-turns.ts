/**
 * Fair order: the keys of a queue take turns, within the limits per key.
 *
 * A *strand* holds the waiting jobs of one key in one partition: its retries that are due, then its surplus. A *lane*
 * lists the strands of a partition in the order of their turns. A strand moves to the back with each delivery. It leaves
 * the lane when it is empty or its key is at a limit, and rejoins at the back.
 *
 * A job counts against its key's concurrency only while a worker holds it. Jobs without a key share one turn, and have
 * no limits.
 */
import { reportCapacity } from '../../runtime/capacities.ts'
import { DeadlineQueue } from '../consumer-groups/deadline-queue.ts'
import type { CrashIsolation } from './crash-isolation.ts'
import type { JobPolicy } from './job-policy.ts'
import { OffsetRanges } from './offset-ranges.ts'
import type { OpenJobs } from './open-jobs.ts'
import type { KeyBacklog, KeyLimits } from './queue-types.ts'
import { RateLimiter } from './rate-limiter.ts'
import type { TrackedJob } from './waiting-workers.ts'

export interface Strand {
  readonly state: KeyState
  readonly partition: number
  /** Both may contain jobs that were finished since. */
  readonly dueJobs: TrackedJob[]
  readonly offsets: OffsetRanges
  /** The size of its largest job. */
  jobBytes: number
  /** Orders the strands of all lanes; 0 while it is in no lane. */
  turn: number
  next: Strand | null
}

interface KeyState {
  readonly key: string | null
  readonly strands: Strand[]
  takenCount: number
  /** The job for which the key's next place is reserved, while it awaits its trial (crash-isolation.ts). */
  suspect: TrackedJob | null
  limiter: RateLimiter | null
  /** When the rate limit admits the key again, or forgets it. */
  deadlineMs: number
}

interface Lane {
  first: Strand | null
  last: Strand | null
}

/** The memory of a key, without its name. */
const KEY_BYTES = 1000
/** Bounds a limiter's memory. It makes the rate limit stricter by at most this fraction. */
const LIMITER_ENTRY_COUNT = 32
/** Retries are unparked up to twice the limit on open jobs (job-parking.ts), so those of one key cannot reach this. */
const OPEN_LIMIT_FACTOR = 3

export class KeyTurns {
  readonly #open: OpenJobs
  readonly #policy: JobPolicy
  readonly #isolation: CrashIsolation
  readonly #keys = new Map<string | null, KeyState>()
  /** By partition. */
  readonly #lanes: Lane[] = []
  readonly #deadlines = new DeadlineQueue<KeyState>()
  /** Suspects whose keys are at a limit. */
  readonly #suspects = new Set<TrackedJob>()
  /** The partitions whose strands have left the lane because no more jobs could be opened. */
  readonly #crowdedPartitions = new Set<number>()
  #turn = 0

  constructor(open: OpenJobs, policy: JobPolicy, isolation: CrashIsolation) {
    this.#open = open
    this.#policy = policy
    this.#isolation = isolation
  }

  get keyCount(): number {
    return this.#keys.size
  }

  /** When {@link run} must be called next; Infinity if no rate limiter counts a delivery. */
  get nextDeadlineMs(): number {
    return this.#deadlines.nextMs ?? Number.POSITIVE_INFINITY
  }

  /** The caller must add a job to the strand, and then {@link offer} it. */
  strandOf(partition: number, key: string | null): Strand {
    const state = this.#stateOf(key)
    for (const strand of state.strands) if (strand.partition === partition) return strand
    const offsets = new OffsetRanges(this.#open.budget)
    const strand = { state, partition, dueJobs: [], offsets, jobBytes: 0, turn: 0, next: null }
    state.strands.push(strand)
    return strand
  }

  /** Gives the strand a turn, unless it has one. */
  offer(strand: Strand): void {
    if (strand.turn > 0) return
    const lane = this.#laneOf(strand.partition)
    strand.turn = ++this.#turn
    if (lane.last === null) lane.first = strand
    else lane.last.next = strand
    lane.last = strand
  }

  addDue(tracked: TrackedJob): void {
    const strand = this.strandOf(tracked.partition, tracked.key)
    if (!tracked.isQueuedForRedelivery) strand.dueJobs.push(tracked)
    tracked.isQueuedForRedelivery = true
    strand.jobBytes = Math.max(strand.jobBytes, tracked.bytes)
    this.offer(strand)
  }

  /** Adds a job that goes to CrashIsolation, ahead of the turns, as soon as its key is within the limits. */
  addSuspect(tracked: TrackedJob): void {
    this.#suspects.add(tracked)
  }

  /** Returns the strand whose turn it is in a partition. Its first job is unfinished, and within the limits. */
  first(partition: number, nowMs: number): Strand | null {
    const lane = this.#laneOf(partition)
    while (lane.first !== null && !this.mayDeliver(lane.first, nowMs)) this.#forgetIfIdle(shift(lane).state)
    return lane.first
  }

  /** Drops finished jobs from the front of the strand, and returns whether it may deliver a job. */
  mayDeliver({ state, partition, dueJobs, offsets }: Strand, nowMs: number): boolean {
    const { surplus } = this.#open.ledgers[partition]!
    while (dueJobs.length > 0 && !this.#open.isWaiting(dueJobs[0]!)) dueJobs.shift()
    while (offsets.count > 0 && !surplus.has(offsets.first!)) offsets.shift()
    if (dueJobs.length + offsets.count === 0 || this.#isAtLimit(state, nowMs)) return false
    if (dueJobs.length > 0 || this.#open.hasCapacity(partition, OPEN_LIMIT_FACTOR)) return true
    reportCapacity('open-jobs', this.#open.name)
    this.#crowdedPartitions.add(partition)
    return false
  }

  /** Counts the delivery of a suspect, or of a job from the strand that {@link first} has returned. */
  onDelivered(tracked: TrackedJob, nowMs: number): void {
    const state = this.#stateOf(tracked.key)
    const { rateLimit } = this.#limits
    tracked.holdsPlace = true
    state.takenCount++
    if (rateLimit !== null && state.key !== null) {
      state.limiter ??= new RateLimiter(rateLimit, LIMITER_ENTRY_COUNT)
      state.limiter.recordDelivery(nowMs)
      this.#wakeBy(state, nowMs + rateLimit.periodMs)
    }
    if (state.suspect !== tracked) this.offer(shift(this.#laneOf(tracked.partition)))
    else {
      state.suspect = null
      this.#wake(state)
    }
  }

  /** Frees the place of a job that no worker holds any more. */
  release(tracked: TrackedJob): void {
    const state = this.#keys.get(tracked.key)
    if (state === undefined || (!tracked.holdsPlace && state.suspect !== tracked)) return
    if (tracked.holdsPlace) state.takenCount--
    else state.suspect = null
    tracked.holdsPlace = false
    this.#wake(state)
  }

  /** Must be called when the limits have changed. */
  applyLimits(): void {
    const { rateLimit } = this.#limits
    for (const state of this.#keys.values()) {
      if (rateLimit === null) state.limiter = null
      else if (state.limiter !== null) state.limiter.limit = rateLimit
      this.#wake(state)
    }
  }

  run(nowMs: number): void {
    for (const state of this.#deadlines.takeDue(nowMs)) {
      const idleMs = state.limiter?.idleFromMs ?? 0
      state.deadlineMs = Number.POSITIVE_INFINITY
      if (idleMs > nowMs) this.#wakeBy(state, idleMs)
      else state.limiter = null
      this.#wake(state)
    }
    for (const partition of this.#crowdedPartitions) {
      if (!this.#open.hasCapacity(partition, OPEN_LIMIT_FACTOR - 0.5)) continue
      this.#crowdedPartitions.delete(partition)
      for (const state of this.#keys.values()) this.#wake(state)
    }
    for (const tracked of this.#suspects) {
      if (this.#open.isWaiting(tracked)) {
        const state = this.#stateOf(tracked.key)
        if (state.suspect !== null || this.#isAtLimit(state, nowMs)) continue
        state.suspect = tracked
        this.#isolation.suspects.add(tracked)
      }
      this.#suspects.delete(tracked)
    }
  }

  /** The keys with the most waiting jobs, largest first. O(keys), or O(jobs) after a removal. */
  largest(count: number): readonly KeyBacklog[] {
    const open = this.#open
    let staleCount = -open.ledgers.reduce((sum, { surplus }) => sum + surplus.count, 0)
    for (const { strands } of this.#keys.values()) for (const { offsets } of strands) staleCount += offsets.count
    const largest: KeyBacklog[] = []
    for (const { key, strands, takenCount } of this.#keys.values()) {
      let ready = 0
      for (const { partition, dueJobs, offsets } of strands) {
        for (const tracked of dueJobs) if (open.isWaiting(tracked)) ready++
        if (staleCount === 0) ready += offsets.count
        else for (const offset of offsets) if (open.ledgers[partition]!.surplus.has(offset)) ready++
      }
      if (ready <= (largest[count - 1]?.ready ?? 0)) continue
      largest.push({ key: key === null ? null : Buffer.from(key, 'latin1'), ready, taken: takenCount })
      largest.sort((a, b) => b.ready - a.ready).splice(count)
    }
    return largest
  }

  get #limits(): KeyLimits {
    return this.#policy.rules.perKey!
  }

  #isAtLimit(state: KeyState, nowMs: number): boolean {
    if (state.key === null) return false
    const { concurrency, rateLimit } = this.#limits
    if (state.takenCount >= concurrency) return true
    if (state.suspect !== null) return rateLimit !== null || state.takenCount + 1 >= concurrency
    const allowedMs = state.limiter?.nextAllowedMs(nowMs) ?? nowMs
    if (allowedMs > nowMs) this.#wakeBy(state, allowedMs)
    return allowedMs > nowMs
  }

  #wakeBy(state: KeyState, atMs: number): void {
    if (atMs >= state.deadlineMs) return
    state.deadlineMs = atMs
    this.#deadlines.schedule(state)
  }

  #wake(state: KeyState): void {
    for (const strand of state.strands) if (strand.dueJobs.length + strand.offsets.count > 0) this.offer(strand)
    this.#forgetIfIdle(state)
  }

  #forgetIfIdle(state: KeyState): void {
    if (state.takenCount > 0 || state.suspect !== null || state.limiter !== null) return
    for (const { turn, dueJobs, offsets } of state.strands) if (turn + dueJobs.length + offsets.count > 0) return
    this.#keys.delete(state.key)
    this.#deadlines.remove(state)
    this.#open.budget.addWaitingBytes(-KEY_BYTES - (state.key?.length ?? 0))
  }

  #stateOf(key: string | null): KeyState {
    let state = this.#keys.get(key)
    if (state === undefined) {
      state = { key, strands: [], takenCount: 0, suspect: null, limiter: null, deadlineMs: Number.POSITIVE_INFINITY }
      this.#keys.set(key, state)
      this.#open.budget.addWaitingBytes(KEY_BYTES + (key?.length ?? 0))
    }
    return state
  }

  #laneOf(partition: number): Lane {
    this.#lanes[partition] ??= { first: null, last: null }
    return this.#lanes[partition]
  }
}

/** Removes the first strand of a lane, which must have one. */
function shift(lane: Lane): Strand {
  const strand = lane.first!
  lane.first = strand.next
  if (lane.first === null) lane.last = null
  strand.next = null
  strand.turn = 0
  return strand
}
