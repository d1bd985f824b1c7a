/**
 * Selects the next job of a queue with fair order. Every new job is added to the surplus at once, and to the strand of
 * its key (key-turns.ts), so that a flood of one key hides no other key. A job is opened only when it is delivered.
 *
 * The contents of each strand's first jobs are kept in memory. When one is missing, its lane waits, while the contents
 * for the coming turns are read together.
 */
import type { Backlog } from './backlog.ts'
import { orderingKeyOf, sizeOf } from './job-content.ts'
import type { JobPolicy } from './job-policy.ts'
import type { KeyTurns, Strand } from './key-turns.ts'
import type { NewJob } from './new-jobs.ts'
import type { OpenJobs } from './open-jobs.ts'
import { HIGHEST_FIRST, PRIORITIES, PriorityScheduler } from './priorities.ts'
import type { Surplus } from './surplus.ts'
import { type Claim, includesPartition, type TrackedJob } from './waiting-workers.ts'

export interface FairSelectionOptions {
  readonly open: OpenJobs
  readonly policy: JobPolicy
  readonly backlog: Backlog
  readonly surplus: Surplus
  readonly turns: KeyTurns
  /** The latest time at which a former coordinator may have delivered jobs. */
  readonly formerDeliveryMs: number
  /** Default: {@link WINDOW_COUNT}. */
  readonly windowCount?: number | undefined
}

/** The contents of one partition's surplus that are in memory. */
interface Contents {
  readonly jobs: Map<number, NewJob>
  bytes: number
  isReading: boolean
}

const CACHE_BYTES_MAX = 32 * 1024 * 1024
const PARTITION_CACHE_BYTES_MIN = 1024 * 1024
/** A strand has contents in memory for at most this many consecutive offsets, which one read returns. */
const WINDOW_COUNT = 1000
/** Maximum number of contents loaded together. */
const LOAD_COUNT_MAX = 4000
/** A key with this many waiting jobs loses nothing if its new jobs wait for the rescan, which keeps them in order. */
const LONG_STRAND_COUNT = 100
/** The longest wait after a failover for the deliveries that rate limits had counted to leave their periods. */
const HANDOVER_MS_MAX = 5000

export class FairSelection {
  /** Set when a selection had to wait for a read. JobAssigner resets it before each run. */
  isWaiting = false
  readonly #options: FairSelectionOptions
  /** By partition. */
  readonly #contents: Contents[] = []
  readonly #priorities = new PriorityScheduler()
  /** The end of the wait after a failover; 0 once it has passed. */
  #handoverEndMs: number

  constructor(options: FairSelectionOptions) {
    this.#options = options
    const periodMs = options.policy.rules.perKey?.rateLimit?.periodMs
    this.#handoverEndMs = periodMs === undefined ? 0 : options.formerDeliveryMs + Math.min(periodMs, HANDOVER_MS_MAX)
  }

  get nextDeadlineMs(): number {
    return this.#handoverEndMs > 0 ? this.#handoverEndMs : this.#options.turns.nextDeadlineMs
  }

  /** Adds the new jobs to their strands, and continues the rescan. */
  admit(): void {
    const { open, backlog, surplus, turns } = this.#options
    const { newJobs } = backlog
    for (let partition = 0; partition < open.ledgers.length; partition++) {
      for (const jobs = newJobs.jobsOf(partition); jobs.length > 0 && surplus.hasCapacity(partition);) {
        const job = newJobs.shift(partition)
        if (backlog.skipIfUnwanted(job)) continue
        const strand = turns.strandOf(partition, orderingKeyOf(job.content))
        if (strand.offsets.count >= LONG_STRAND_COUNT && surplus.isRescanning(partition)) surplus.addToRescan(job)
        else {
          surplus.add(job)
          this.#append(strand, job)
        }
      }
    }
    surplus.rescan(
      (job) => this.#append(turns.strandOf(job.partition, orderingKeyOf(job.content)), job),
      (partition) => surplus.hasCapacity(partition),
    )
  }

  /** Admits jobs, and the keys whose rate limits have passed. */
  run(nowMs: number): void {
    this.admit()
    if (nowMs >= this.#handoverEndMs) this.#handoverEndMs = 0
    if (this.#handoverEndMs === 0) this.#options.turns.run(nowMs)
  }

  /** Takes the next job to deliver. Its strand keeps the turn until {@link KeyTurns.onDelivered}. */
  take(partitions: Claim['partitions'], nowMs: number): TrackedJob | null {
    const strand = this.#handoverEndMs === 0 ? this.#nextStrand(partitions, nowMs) : null
    if (strand === null) return null
    const due = strand.dueJobs.shift()
    if (due !== undefined) {
      due.isQueuedForRedelivery = false
      return due
    }
    const contents = this.#contentsOf(strand.partition)
    const job = contents.jobs.get(strand.offsets.shift())!
    contents.jobs.delete(job.offset)
    const tracked = this.#options.surplus.open(job)
    contents.bytes -= tracked.bytes
    tracked.key = strand.state.key
    this.#options.open.cache(tracked, job.content, true)
    return tracked
  }

  #nextStrand(partitions: Claim['partitions'], nowMs: number): Strand | null {
    const { open, policy } = this.#options
    const { hasPriorities } = policy.rules
    const byPriority: (Strand | undefined)[] = []
    for (let partition = 0; partition < open.ledgers.length; partition++) {
      const strand = includesPartition(partitions, partition) ? this.#firstOf(partition, nowMs) : null
      const priority = hasPriorities ? Math.min(partition, PRIORITIES.low) : 0
      if (strand !== null && strand.turn < (byPriority[priority]?.turn ?? Number.POSITIVE_INFINITY))
        byPriority[priority] = strand
    }
    if (!hasPriorities) return byPriority[0] ?? null
    const ready = HIGHEST_FIRST.filter((priority) => byPriority[priority] !== undefined)
    const priority = this.#priorities.next(ready)
    if (priority === undefined) return null
    this.#priorities.recordServed(ready, priority)
    return byPriority[priority]!
  }

  /** The strand whose turn it is in a partition; null if there is none, or if its job cannot be delivered yet. */
  #firstOf(partition: number, nowMs: number): Strand | null {
    const strand = this.#options.turns.first(partition, nowMs)
    if (strand === null) return null
    const due = strand.dueJobs[0]
    const contents = this.#contentsOf(partition)
    if (due === undefined ? contents.jobs.has(strand.offsets.first!) : due.content !== null) return strand
    if (!contents.isReading && due?.isLoading !== true) this.#load(strand, nowMs)
    this.isWaiting = true
    return null
  }

  /** Reads the contents for the coming turns of a lane. */
  #load(first: Strand, nowMs: number): void {
    const { open, surplus, turns, windowCount = WINDOW_COUNT } = this.#options
    const { partition } = first
    const contents = this.#contentsOf(partition)
    const bytesMax = this.#bytesMax / 2
    if (contents.bytes > bytesMax) {
      // Keys that are at their limits may never use their contents.
      contents.jobs.clear()
      contents.bytes = 0
    }
    const offsets: number[] = []
    let [count, bytes] = [0, 0]
    for (
      let strand: Strand | null = first;
      strand && count < LOAD_COUNT_MAX && bytes < bytesMax;
      strand = strand.next
    ) {
      count++
      if (!turns.mayDeliver(strand, nowMs)) continue
      const countMax = Math.min(windowCount, this.#shareOf(strand))
      const dueJobs = strand.dueJobs.slice(0, countMax)
      for (const tracked of dueJobs) if (tracked.content === null) open.load(tracked)
      let takenCount = dueJobs.length
      for (const offset of strand.offsets) {
        if (takenCount >= countMax || Math.abs(offset - strand.offsets.first!) >= WINDOW_COUNT) break
        takenCount++
        if (!contents.jobs.has(offset)) offsets.push(offset)
      }
      count += takenCount - 1
      bytes += takenCount * strand.jobBytes
    }
    contents.isReading = true
    surplus.read(
      partition,
      offsets.sort((a, b) => a - b),
      (job) => this.#cache(job),
      () => {
        contents.isReading = false
      },
    )
  }

  #append(strand: Strand, job: NewJob): void {
    const { turns, windowCount = WINDOW_COUNT } = this.#options
    strand.jobBytes = Math.max(strand.jobBytes, sizeOf(job.content))
    const isNear = strand.offsets.count < Math.min(windowCount, this.#shareOf(strand))
    if (isNear && this.#contentsOf(job.partition).bytes < this.#bytesMax / 2) this.#cache(job)
    strand.offsets.push(job.offset)
    turns.offer(strand)
  }

  #cache(job: NewJob): void {
    const contents = this.#contentsOf(job.partition)
    contents.jobs.set(job.offset, job)
    contents.bytes += sizeOf(job.content)
  }

  /** The number of the strand's jobs that fit into its key's part of the cache; at least 1. */
  #shareOf({ jobBytes }: Strand): number {
    return Math.ceil(this.#bytesMax / 4 / this.#options.turns.keyCount / jobBytes)
  }

  /** The size of one partition's cache. */
  get #bytesMax(): number {
    return Math.max(PARTITION_CACHE_BYTES_MIN, CACHE_BYTES_MAX / this.#options.open.ledgers.length)
  }

  #contentsOf(partition: number): Contents {
    this.#contents[partition] ??= { jobs: new Map(), bytes: 0, isReading: false }
    return this.#contents[partition]
  }
}
