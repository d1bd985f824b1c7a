/**
 * Converts between the in-memory state of an open (unfinished) queue job, which is its entry in a JobLedger, and its
 * stored form, {@link UnfinishedJob}.
 *
 * A `notBeforeMs` below {@link FLAGS_END} holds flags instead of a timestamp. A negative one marks an entry for several
 * jobs: see {@link surplusEntry}.
 */
import type { UnfinishedJob } from '../consumer-groups/group-records.ts'
import type { ParkedJob } from './parked-jobs.ts'

/** How a job was delivered. The worker starts a requested job immediately, but may buffer a prefetched one. */
export type DeliveryKind = 'requested' | 'prefetched'

/** An open job's entry in a JobLedger. Only the ledger changes it. */
export interface Job {
  readonly offset: number
  /** The number of deliveries, including the one in flight. */
  readonly attempts: number
  /** The number of `attempts` that do not count against the delivery limit. */
  readonly uncountedAttempts: number
  readonly isTaken: boolean
  /** The lock expiry if the job is taken, else the earliest redelivery time; ms since 1970. */
  readonly deadlineMs: number
  /**
   * How often the job was lost (its worker disconnected or its lock expired) together with other jobs of that worker,
   * up to {@link SUSPECT_CRASH_COUNT}. A result from a worker resets the count.
   */
  readonly crashCount: number
  /**
   * The kind of the job's current delivery if that delivery is persisted; otherwise null. If it is set although the
   * job is not taken, the delivery was in flight when the previous coordinator stopped.
   */
  readonly storedDelivery: DeliveryKind | null
}

/** A job whose `crashCount` reaches this value is delivered alone (crash-isolation.ts). */
export const SUSPECT_CRASH_COUNT = 2

/** The `notBeforeMs` of a job that is being dead-lettered. */
const NEVER_MS = Number.MAX_SAFE_INTEGER
/** This mask and the next three flags are the bits of a `notBeforeMs` below {@link FLAGS_END}. */
const CRASH_COUNT_MASK = 3
const IN_FLIGHT = 4
const PREFETCHED = 8
const FINISHED_AHEAD_OF_CURSOR = 16
const FLAGS_END = 32

/**
 * Converts a ledger entry to its stored form. The delivery in flight is counted only if `storedDelivery` is set.
 * Otherwise it is left out, so that a failover does not use up an attempt.
 */
export function storedJob(job: Job): UnfinishedJob {
  const { offset, isTaken, deadlineMs, crashCount, storedDelivery } = job
  const attempts = countedAttempts(job)
  if (awaitsDeadLetter(job)) return { offset, attempts, notBeforeMs: NEVER_MS }
  if (storedDelivery !== null) {
    return {
      offset,
      attempts,
      notBeforeMs: crashCount | IN_FLIGHT | (storedDelivery === 'prefetched' ? PREFETCHED : 0),
    }
  }
  if (isTaken) return { offset, attempts: attempts - 1, notBeforeMs: crashCount }
  const isTimestamp = deadlineMs >= FLAGS_END && deadlineMs !== Number.POSITIVE_INFINITY
  return { offset, attempts, notBeforeMs: isTimestamp ? deadlineMs : crashCount }
}

export function restoredJob({ offset, attempts, notBeforeMs, uncountedAttempts = 0 }: ParkedJob): Job {
  const isTaken = notBeforeMs === NEVER_MS
  const flags = notBeforeMs < FLAGS_END ? notBeforeMs : 0
  const kind = flags & PREFETCHED ? 'prefetched' : 'requested'
  return {
    offset,
    attempts: attempts + uncountedAttempts,
    uncountedAttempts,
    isTaken,
    deadlineMs: isTaken ? Number.POSITIVE_INFINITY : notBeforeMs - flags,
    crashCount: flags & CRASH_COUNT_MASK,
    storedDelivery: flags & IN_FLIGHT ? kind : null,
  }
}

/** Whether the stored job only waits for the time of its retry. */
export function awaitsRetry({ notBeforeMs }: UnfinishedJob): boolean {
  return notBeforeMs >= FLAGS_END && notBeforeMs !== NEVER_MS
}

/** Creates the entry for a job that was finished ahead of the ledger's cursor, before some jobs with lower offsets. */
export function finishedAheadEntry(offset: number): UnfinishedJob {
  return { offset, attempts: 0, notBeforeMs: FINISHED_AHEAD_OF_CURSOR }
}

/**
 * Whether the entry marks a job that was finished ahead of the ledger's cursor. Such an entry is not an open job, and
 * may lie beyond the end offset.
 */
export function isFinishedAheadOfCursor({ notBeforeMs }: Pick<UnfinishedJob, 'notBeforeMs'>): boolean {
  return notBeforeMs === FINISHED_AHEAD_OF_CURSOR
}

/** An entry of surplus jobs covers at most this many offsets. */
export const SURPLUS_SPAN = 32

/**
 * Creates the entry for surplus jobs (surplus-jobs.ts). Its `offset` is the first job, `attempts` has a bit for each
 * of the following offsets, and `notBeforeMs` is the complement of the key mask.
 * @param bits one for each offset from `startOffset` on; not 0.
 */
export function surplusEntry(startOffset: number, bits: number, keyMask: number): UnfinishedJob {
  const first = 31 - Math.clz32(bits & -bits)
  return { offset: startOffset + first, attempts: (bits >>> first) >>> 1, notBeforeMs: ~keyMask }
}

export function isSurplus({ notBeforeMs }: Pick<UnfinishedJob, 'notBeforeMs'>): boolean {
  return notBeforeMs < 0
}

export function surplusKeyMask({ notBeforeMs }: UnfinishedJob): number {
  return ~notBeforeMs
}

export function surplusOffsets({ offset, attempts }: UnfinishedJob): number[] {
  const offsets = [offset]
  for (let bits = attempts, next = offset + 1; bits !== 0; bits >>>= 1, next++) if (bits & 1) offsets.push(next)
  return offsets
}

/** The number of jobs that an entry stands for. */
export function jobCountOf(entry: UnfinishedJob): number {
  let count = 1
  if (isSurplus(entry)) for (let bits = entry.attempts; bits !== 0; bits &= bits - 1) count++
  return count
}

/** Whether the job only waits for its dead letter to be written. */
export function awaitsDeadLetter({ isTaken, deadlineMs }: Job): boolean {
  return isTaken && deadlineMs === Number.POSITIVE_INFINITY
}

export function countedAttempts({ attempts, uncountedAttempts }: Job): number {
  return attempts - uncountedAttempts
}
