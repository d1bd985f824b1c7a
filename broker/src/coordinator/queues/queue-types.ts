/**
 * Types for the job deliveries of a work queue and the results that workers report. A job is *taken* while it is locked
 * for the worker that it was delivered to.
 */

import type { StratalogError } from '@stratalog/proto'
import type { RecordHeader } from '@stratalog/proto/records'
import type { TransactionId } from '../transactions/transaction-types.ts'

export interface JobContent {
  /** The enqueue time, ms since 1970. */
  readonly timestampMs: number
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly headers: readonly RecordHeader[]
}

export interface JobPosition {
  readonly partition: number
  readonly offset: number
}

/** A job whose content is in memory. */
export interface LoadedJob extends JobPosition {
  readonly content: JobContent
}

/** Identifies one delivery of a job. */
export interface DeliveryId {
  readonly partition: number
  readonly offset: number
  /** The delivery number, starting at 1. */
  readonly attempt: number
  /** The epoch of the coordinator that delivered it. */
  readonly epoch: number
}

export interface Delivery extends DeliveryId {
  readonly content: JobContent
  /** When the lock expires, ms since 1970. */
  readonly lockedUntilMs: number
  /** Deliveries that count against the limit of attempts, including this one if the job is taken. */
  readonly countedAttempts: number
}

/** The error that a handler threw. */
export interface JobError {
  readonly name: string
  readonly message: string
  readonly stack: string
}

export type Outcome =
  | { readonly kind: 'done' }
  /** Redelivers the job after the delay; null = a backoff that grows with the attempts. */
  | { readonly kind: 'retry'; readonly delayMs: number | null; readonly error?: JobError }
  /** Redelivers the job after the delay. The delivery does not count as an attempt. */
  | { readonly kind: 'postpone'; readonly delayMs: number }
  /** Moves the job to the dead-letter queue. */
  | { readonly kind: 'fail'; readonly reason: string; readonly error?: JobError }
  /** Reports progress, as JSON. Also extends the lock. */
  | { readonly kind: 'progress'; readonly progress: string }
  /** Renews the job's lock. */
  | { readonly kind: 'extend' }
  /** Returns a job that the worker has not started. The delivery does not count as an attempt. */
  | { readonly kind: 'give-back' }
  /** The worker has disconnected; reported by the broker that held its connection. See crash-isolation.ts. */
  | { readonly kind: 'lost' }
  /** Acknowledges the job if the transaction commits. */
  | { readonly kind: 'stage'; readonly transaction: TransactionId }

export interface JobResult {
  readonly delivery: DeliveryId
  readonly outcome: Outcome
}

/** A job that must not be delivered again. It stays taken until its dead letter is written. */
export interface DeadJob {
  /** The job's last delivery. Here `attempt` is not the delivery number, but {@link Delivery.countedAttempts}. */
  readonly delivery: DeliveryId
  /** Null if the content is not cached. */
  readonly content: JobContent | null
  /** The first of these that exists: the reason given with `fail`, the last error's message, the broker's own text. */
  readonly reason: string
  /** The error of the last attempt, if its worker reported one. */
  readonly error?: JobError
}

/** The side effects that the caller of `JobDispatch.run` must carry out. */
export interface DispatchEffects {
  /** Jobs whose dead letters must be written. */
  readonly dead: readonly DeadJob[]
  /** Failed jobs that were finished without a dead letter: see {@link WorkerOptions.mayDeadLetter}. */
  readonly discarded: readonly DeadJob[]
  /** Jobs that are due for redelivery and whose content must be read from the log again. */
  readonly needingContent: readonly JobPosition[]
  /**
   * Non-null if a job with a key is waiting, because another partition may hold an earlier job with that key that has
   * not been read yet. The caller must refresh the end offsets of all partitions, so that the `isBehind` callback of
   * JobDispatch is up to date, and then pass this id to `JobDispatch.completeUnreadJobCheck`.
   */
  readonly unreadJobCheckId: number | null
}

/** Limits the bytes that a worker receives. */
export interface DeliveryBudget {
  /** Whether the worker can receive another job. Checked before each job; while false, jobs go to other workers. */
  hasCapacity(): boolean
  charge(content: JobContent): void
}

export interface WorkerOptions {
  readonly lockMs: number
  /** Whether its jobs are released when it disconnects. Otherwise they are released only when their locks expire. */
  readonly releasesOnDisconnect: boolean
  /**
   * Whether the worker's process may also run other workers. If so, a job that this worker loses is not assumed to have
   * caused the crash. Default: false.
   */
  readonly mayShareProcess?: boolean
  /** Whether it is an exclusive worker, of which only one receives jobs at a time. */
  readonly isExclusive?: boolean
  /**
   * Called when a job fails while this worker holds it. If it returns false, the job is finished without a dead letter.
   * Default: dead letters are allowed.
   */
  readonly mayDeadLetter?: () => boolean
  /** Default: unlimited. */
  readonly budget?: DeliveryBudget
  readonly deliver: (deliveries: readonly Delivery[]) => void
  /** Receives prefetched jobs. Default: `deliver`. */
  readonly deliverPrefetched?: (deliveries: readonly Delivery[]) => void
  /** Receives the deliveries whose locks expired; their jobs are redelivered. */
  readonly onLost: (deliveries: readonly DeliveryId[]) => void
  /** Called when the worker will receive no more jobs. */
  readonly onEnd: (error: StratalogError) => void
}

/** Settings of one group on one queue. */
export interface GroupControls {
  readonly isPaused: boolean
  /** Deliveries per period, shared by all workers; null = no limit. */
  readonly rateLimit: { readonly max: number; readonly periodMs: number } | null
  /** The group receives only jobs that match at least one binding; empty = all jobs. */
  readonly bindings: readonly { readonly keyPattern: string; readonly headers: readonly RecordHeader[] }[]
  /** Oldest first; omitted if there are none. */
  readonly formerBindings?: readonly FormerBindings[]
}

/** The bindings under which a group passed a range of offsets in each partition. */
export interface FormerBindings {
  readonly bindings: GroupControls['bindings']
  readonly startOffsets: readonly number[]
  readonly endOffsets: readonly number[]
}

export interface OutcomeCounts {
  readonly completed: number
  /** Failed or interrupted attempts that were not the last. */
  readonly retried: number
  readonly deadLettered: number
}

export const NO_CONTROLS: GroupControls = { isPaused: false, rateLimit: null, bindings: [] }

/** `ready` includes jobs that wait for an earlier job of their key; `delayed` ones wait for their retry backoff. */
export type JobState = 'ready' | 'taken' | 'delayed'

/** An unfinished job of a group. */
export interface JobStatus {
  /** The job. Its `lockedUntilMs` is 0 unless it is taken. */
  readonly job: Delivery
  readonly state: JobState
  /** When the job is retried, ms since 1970; null unless it is delayed. */
  readonly retryAtMs: number | null
  /** The last progress that its current worker reported, as JSON. */
  readonly progress: string | null
  /** The error message of its last failed attempt under this coordinator. */
  readonly lastError: string | null
}

export interface JobQuery {
  /** Null = any. */
  readonly state: JobState | null
  readonly count: number
  /** The `next` value of the previous page; null for the first page. */
  readonly after: JobPosition | null
}

export interface JobPage {
  /** Sorted by partition and offset. A page may be short or empty even if more pages follow. */
  readonly jobs: readonly JobStatus[]
  /** Null on the last page. */
  readonly next: JobPosition | null
}

export interface QueueRules {
  /** The number of deliveries after which a job is dead-lettered; Infinity = never. */
  readonly attemptsMax: number
  readonly backoffMs: number
  readonly backoffMaxMs: number
  /** The age in ms after which a job is dead-lettered instead of delivered; Infinity = never. */
  readonly ttlMs: number
  /** Whether a job waits until all earlier jobs with the same key are done. */
  readonly isKeyOrdered: boolean
  /** Whether each partition is a priority: see priorities.ts. */
  readonly hasPriorities: boolean
  /** Set if the keys take turns: see key-turns.ts. */
  readonly perKey?: KeyLimits | undefined
}

export interface KeyLimits {
  /** The number of jobs of one key that workers may hold; Infinity = no limit. */
  readonly concurrency: number
  readonly rateLimit: GroupControls['rateLimit']
}

/** The jobs of one key, except those that await a retry. */
export interface KeyBacklog {
  readonly key: Buffer | null
  readonly ready: number
  readonly taken: number
}
