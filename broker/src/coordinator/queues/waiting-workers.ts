/** The workers of a queue, and the order in which they wait for jobs. */
import type { JobOptions } from './job-options.ts'
import type { Delivery, JobContent, JobPosition, WorkerOptions } from './queue-types.ts'
import type { Job } from './stored-job.ts'

/** The in-memory state of an open job: one that was delivered, or that waits for earlier jobs of its key. */
export interface TrackedJob {
  readonly partition: number
  readonly job: Job
  /** The timestamp of the job's record. For a job restored from saved state, it is null until the record is read. */
  timestampMs: number | null
  options: JobOptions | null
  /** In a queue with fair order: its key's bytes as latin1. */
  key: string | null
  /** The size of its content; 0 until its record is read. */
  bytes: number
  /** Whether it counts against the concurrency of its key (key-turns.ts). */
  holdsPlace: boolean
  /** Null if the content is not cached. */
  content: JobContent | null
  worker: Worker | null
  /** The lock duration of the current delivery. */
  lockMs: number
  /**
   * Returns whether the job may be dead-lettered. Copied from the worker that last took or failed the job, because the
   * lock may outlive the worker.
   */
  mayDeadLetter: WorkerOptions['mayDeadLetter']
  /** Whether the job's delivery count is saved. The job is not redelivered until it is. */
  isDeliveryCountSaved: boolean
  /** Whether the job is ready for delivery, and waits only for its delivery count to be saved. */
  isReadyOnceSaved: boolean
  /** Whether its content is being read. */
  isLoading: boolean
  /** Whether the job is in the queue of jobs that await redelivery (see Redeliveries). */
  isQueuedForRedelivery: boolean
  /** Whether the job is assigned to a worker but is sent only after the next save. */
  isUnsent: boolean
  /** Whether the last delivery was prefetched. Affects whether a crash is blamed on the job (crash-isolation.ts). */
  isPrefetched: boolean
  /** Whether the worker may have held other jobs at the same time. This also affects the blame for a crash. */
  wasHeldWithOthers: boolean
  /** The progress that a worker last reported; see JobStatus. */
  progress: string | null
  lastError: string | null
}

/** A worker's pending request for jobs. */
export interface Claim {
  readonly worker: Worker
  /** The number of jobs that the claim can still accept. */
  count: number
  /** Whether the first delivery completes the claim, even with fewer than `count` jobs. */
  readonly isOneShot: boolean
  /** The partitions to take jobs from; null = any. */
  readonly partitions: ReadonlySet<number> | null
  readonly deliver: (deliveries: readonly Delivery[]) => void
}

export class Worker {
  readonly options: WorkerOptions
  /** The worker's standing request for jobs. It stays in the waiting list while its `count` is above 0. */
  readonly claim: Claim
  /** The claim for prefetched jobs, which is served only when no other claim waits. */
  readonly prefetchClaim: Claim
  /** The jobs that the worker holds. */
  readonly taken: Set<TrackedJob> = new Set()

  constructor(options: WorkerOptions) {
    this.options = options
    const { deliver, deliverPrefetched = deliver } = options
    this.claim = { worker: this, count: 0, isOneShot: false, partitions: null, deliver }
    this.prefetchClaim = { ...this.claim, deliver: deliverPrefetched }
  }
}

export class WaitingWorkers {
  readonly #claims: Claim[] = []
  /** The exclusive worker that currently receives jobs. */
  #activeExclusive: Worker | null = null

  get count(): number {
    return this.#claims.length
  }

  /** The claim at a position in the waiting list; null beyond the end. */
  at(index: number): Claim | null {
    return this.#claims[index] ?? null
  }

  add(claim: Claim): void {
    this.#claims.push(claim)
  }

  /** Lets a claim accept `count` more jobs, and adds it to the waiting list if it was exhausted. */
  grow(claim: Claim, count: number): void {
    if (claim.count === 0 && count > 0) this.add(claim)
    claim.count += count
  }

  remove(claim: Claim): void {
    const index = this.#claims.indexOf(claim)
    if (index >= 0) this.#claims.splice(index, 1)
  }

  /**
   * Removes a worker that has left.
   * @returns its claims.
   */
  leave(worker: Worker): readonly Claim[] {
    if (worker === this.#activeExclusive) this.#activeExclusive = null
    const claims = this.#claims.filter((claim) => claim.worker === worker)
    for (const claim of claims) this.remove(claim)
    return claims
  }

  /**
   * Called when a worker's lock has expired. If it is the active exclusive worker, it loses that role and moves to the
   * back of the waiting list.
   */
  demote(worker: Worker): void {
    if (worker !== this.#activeExclusive) return
    for (const claim of this.leave(worker)) this.add(claim)
  }

  /**
   * Whether the worker may receive jobs. Only one exclusive worker is active at a time. If none is active, an exclusive
   * `worker` becomes the active one.
   */
  mayReceiveJobs(worker: Worker): boolean {
    if (!worker.options.isExclusive) return true
    this.#activeExclusive ??= worker
    return worker === this.#activeExclusive
  }

  /** The number of claims that compete for jobs of these partitions. */
  competingCount(partitions: Claim['partitions']): number {
    if (partitions === null) return this.#claims.length
    const wanted = [...partitions]
    return this.#claims.filter((claim) => wanted.some((partition) => includesPartition(claim.partitions, partition)))
      .length
  }
}

export function positionOf({ partition, job }: TrackedJob): JobPosition {
  return { partition, offset: job.offset }
}

export function includesPartition(partitions: Claim['partitions'], partition: number): boolean {
  return partitions === null || partitions.has(partition)
}
