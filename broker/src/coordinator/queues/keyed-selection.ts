/**
 * Selects the next undelivered job of a queue that is ordered by key. To make that choice, it *admits* as many jobs as
 * needed: it moves them from the buffer of new jobs into KeyedJobs, which orders them by key.
 *
 * An earlier job of the same key may lie in another partition. So with several partitions a job is selected only when
 * - the end offsets of all partitions were queried after it was admitted (a confirmation), and
 * - enough jobs are admitted: either all jobs up to those end offsets, or {@link LOOKAHEAD_COUNT} jobs after the
 *   selected one, provided that the next job to admit has a later timestamp than the selected one.
 */
import type { Backlog } from './backlog.ts'
import type { KeyedJob } from './key-order.ts'
import type { KeyedJobs } from './keyed-jobs.ts'
import type { NewJob } from './new-jobs.ts'
import type { OpenJobs } from './open-jobs.ts'
import type { Surplus } from './surplus.ts'
import { type Claim, includesPartition, type TrackedJob } from './waiting-workers.ts'

export interface KeyedSelectionOptions {
  /** The jobs that were taken from the backlog and are not finished. `open.ledgers` has one entry per partition. */
  readonly open: OpenJobs
  readonly keyed: KeyedJobs
  readonly backlog: Backlog
  readonly surplus: Surplus
  /** If true, all jobs of the backlog are admitted, because any of them may have the highest priority. */
  readonly hasPriorities: boolean
  /** Whether the partition is known to have records that were not added to the backlog yet. */
  readonly isBehind: (partition: number) => boolean
}

/** The number of jobs admitted beyond the selected one, to cover out-of-order timestamps within a partition. */
const LOOKAHEAD_COUNT = 1000
/** Maximum number of job contents loaded together. */
const LOAD_COUNT_MAX = 1000
const LOAD_BYTES_MAX = 4 * 1024 * 1024

export class KeyedSelection {
  readonly #options: KeyedSelectionOptions
  /** Jobs are numbered in the order of admission. Those up to this sequence number are confirmed. */
  #confirmedSequence = 0
  #requestedSequence = 0
  #pendingTicket: number | null = null
  /** Set when a selection had to wait for a read. JobAssigner resets it before each run. */
  isWaiting = false

  constructor(options: KeyedSelectionOptions) {
    this.#options = options
  }

  /**
   * Returns a ticket if a confirmation has become necessary since the last call, else null. The ticket is the sequence
   * number of the last admitted job, and must be passed to {@link confirm} once the end offsets have been queried.
   */
  takeConfirmationRequest(): number | null {
    const request = this.#pendingTicket
    this.#pendingTicket = null
    return request
  }

  confirm(ticket: number): void {
    this.#confirmedSequence = ticket
  }

  /** Takes the next job to deliver. Null if there is none, or if it must wait for a confirmation or for its content. */
  take(partitions: Claim['partitions']): TrackedJob | null {
    const { keyed, surplus } = this.#options
    const first = keyed.isRestored ? this.#findCandidate(partitions) : null
    if (first === null) return null
    const { tracked, key, timestampMs } = first
    const awaitsRescan = key !== null && surplus.mayPrecedeElsewhere(tracked.partition, key, timestampMs)
    if (awaitsRescan || !this.#checkConfirmed(first) || !this.#checkLoaded(first)) {
      this.isWaiting = true
      return null
    }
    keyed.readyJobs.take(first, partitions)
    first.wasDelivered = true
    return tracked
  }

  #findCandidate(partitions: Claim['partitions']): KeyedJob | null {
    const { keyed, backlog, open, hasPriorities, isBehind } = this.#options
    const { newJobs } = backlog
    const hasSeveralPartitions = open.ledgers.length > 1
    const lookahead = hasPriorities ? Number.POSITIVE_INFINITY : LOOKAHEAD_COUNT
    for (;;) {
      const first = keyed.readyJobs.first(partitions)
      if (first !== null && !hasSeveralPartitions) return first
      if (first === null && newJobs.countOf((partition) => includesPartition(partitions, partition)) === 0) return null
      if (
        hasSeveralPartitions &&
        open.ledgers.some((_, partition) => newJobs.jobsOf(partition).length === 0 && isBehind(partition))
      ) {
        this.isWaiting = true
        return null
      }
      const next = this.#nextToAdmit()
      if (next === null) return first
      const isPastLookahead = first !== null && keyed.sequence - first.sequence >= lookahead
      if (isPastLookahead && next.content.timestampMs > first.timestampMs) return first
      newJobs.shift(next.partition)
      if (!backlog.skipIfUnwanted(next)) keyed.admit(next)
    }
  }

  /**
   * Compares the first new job of each partition, and returns the oldest. If there is no capacity for that job, only
   * a job without a key can be admitted.
   */
  #nextToAdmit(): NewJob | null {
    const { open, keyed, backlog } = this.#options
    let earliest: NewJob | null = null
    let keyless: NewJob | null = null
    for (let partition = 0; partition < open.ledgers.length; partition++) {
      const job = backlog.newJobs.jobsOf(partition)[0]
      if (job === undefined) continue
      if (earliest === null || job.content.timestampMs < earliest.content.timestampMs) earliest = job
      if (job.content.key === null && open.hasCapacity(partition)) keyless ??= job
    }
    return earliest !== null && keyed.windows.hasCapacity(earliest) ? earliest : keyless
  }

  /** Whether the job needs no further confirmation. If it needs one, requests it, unless one is already in progress. */
  #checkConfirmed({ key, sequence }: KeyedJob): boolean {
    const { open, keyed } = this.#options
    if (key === null || open.ledgers.length === 1 || sequence <= this.#confirmedSequence) return true
    if (this.#requestedSequence === this.#confirmedSequence) {
      this.#requestedSequence = keyed.sequence
      this.#pendingTicket = keyed.sequence
    }
    return false
  }

  /** Whether the job's content is in memory. If not, starts loading it, together with that of the jobs behind it. */
  #checkLoaded(first: KeyedJob): boolean {
    const { open, keyed } = this.#options
    if (first.tracked.content !== null) return true
    if (first.tracked.isLoading) return false
    let bytes = 0
    for (const keyedJob of keyed.readyJobs.firstInLaneOf(first, LOAD_COUNT_MAX)) {
      if (keyedJob.tracked.content === null) open.load(keyedJob.tracked)
      bytes += keyedJob.tracked.bytes
      if (bytes >= LOAD_BYTES_MAX) break
    }
    return false
  }
}
