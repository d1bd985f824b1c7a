/** The coordinator's in-memory state of each open (dispatched but unfinished) job, with a bounded content cache. */
import { invariant } from '@stratalog/proto'
import { pageOf } from '../consumer-groups/group-records.ts'
import type { JobBudget } from './job-budget.ts'
import { sizeOf } from './job-content.ts'
import type { JobLedger } from './job-ledger.ts'
import type { NewJob } from './new-jobs.ts'
import type { ParkedJob } from './parked-jobs.ts'
import type { DeliveryId, JobContent, JobPosition } from './queue-types.ts'
import type { Job } from './stored-job.ts'
import { positionOf, type TrackedJob } from './waiting-workers.ts'

/** Limit on open jobs per partition. Above it, no new job of that partition is opened. */
const OPEN_COUNT_MAX = 10_000
/**
 * The open-job limit for queues that process the jobs of each key in order. It is higher because every slow key keeps
 * jobs open (key-windows.ts).
 */
const OPEN_BY_KEY_COUNT_MAX = 200_000
/** A partition may open this many jobs even if other queues have exhausted the broker's budget. */
export const GUARANTEED_OPEN_COUNT = 1000
/** Size limit of the content cache. Contents that do not fit are read from the log again when needed. */
const CACHE_BYTES_MAX = 8 * 1024 * 1024

export class OpenJobs {
  /** Each partition's ledger: the record of its open jobs and their attempts. Indexed by partition. */
  readonly ledgers: JobLedger[] = []
  /** The state of each open job, by partition and then by offset. */
  readonly tracked: Map<number, TrackedJob>[] = []
  /** The coordinator's epoch. */
  readonly epoch: number
  readonly budget: JobBudget
  /** Names the group and its queue in reports. */
  readonly name: string
  readonly #countMax: number
  #loadRequests: JobPosition[] = []
  #cachedBytes = 0

  constructor(epoch: number, isKeyOrdered: boolean, budget: JobBudget, name: string) {
    this.budget = budget
    this.name = name
    this.epoch = epoch
    this.#countMax = isKeyOrdered ? OPEN_BY_KEY_COUNT_MAX : OPEN_COUNT_MAX
  }

  /** Adds a partition. The contents of the ledger's open jobs are not loaded yet. */
  addPartition(ledger: JobLedger): void {
    const partition = this.ledgers.push(ledger) - 1
    this.tracked.push(new Map(Array.from(ledger.openJobs(), (job) => [job.offset, trackedJob(partition, job, null)])))
    this.budget.add(ledger.openCount, ledger.parked.count)
  }

  /**
   * Whether another job of the partition may be opened.
   * @param factor raises the limits.
   */
  hasCapacity(partition: number, factor = 1): boolean {
    const countMax = this.budget.isTrackingExhausted ? GUARANTEED_OPEN_COUNT : this.#countMax
    return this.ledgers[partition]!.openCount < factor * countMax
  }

  /** Like {@link get}, but unparks the job if necessary. */
  getOrUnpark(position: JobPosition): TrackedJob | undefined {
    const tracked = this.get(position)
    if (tracked !== undefined) return tracked
    const { partition, offset } = position
    const parked = this.ledgers[partition]?.parked
    if (parked?.find(offset) !== undefined)
      this.unpark(
        partition,
        parked.take(pageOf(offset), (job) => job.offset === offset),
      )
    return this.get(position)
  }

  park(tracked: TrackedJob, expiryMs: number): void {
    this.delete(tracked)
    this.ledgerOf(tracked).park(tracked.job, expiryMs)
    this.budget.add(0, 1)
  }

  /** Tracks jobs that were taken from the ledger's parked ones, and requests their contents. */
  unpark(partition: number, jobs: readonly ParkedJob[]): void {
    for (const parked of jobs) this.#trackUnread(partition, this.ledgers[partition]!.unpark(parked))
    this.budget.add(jobs.length, -jobs.length)
  }

  /** Opens the first page of a partition's surplus for immediate delivery, and requests the contents. */
  openSurplusPage(partition: number): void {
    const ledger = this.ledgers[partition]!
    const offsets = ledger.surplus.offsetsOn(pageOf(ledger.surplus.firstOffset))
    for (const offset of offsets) this.#trackUnread(partition, ledger.openSurplus(offset, 0))
    this.budget.add(offsets.length, 0)
  }

  #trackUnread(partition: number, job: Job): void {
    const tracked = trackedJob(partition, job, null)
    this.tracked[partition]!.set(job.offset, tracked)
    this.load(tracked)
  }

  /** Finishes the parked and surplus jobs below `offset`. */
  dropUntrackedBelow(partition: number, offset: number): void {
    const ledger = this.ledgers[partition]!
    const countBefore = ledger.parked.count
    ledger.dropUntrackedBelow(offset)
    this.budget.add(0, ledger.parked.count - countBefore)
  }

  get({ partition, offset }: JobPosition): TrackedJob | undefined {
    return this.tracked[partition]?.get(offset)
  }

  *all(): Generator<TrackedJob> {
    for (const jobs of this.tracked) yield* jobs.values()
  }

  /**
   * Starts tracking a new job.
   * @param job its entry in the ledger.
   */
  add(loaded: NewJob, job: Job): TrackedJob {
    const tracked = trackedJob(loaded.partition, job, loaded)
    this.tracked[loaded.partition]!.set(loaded.offset, tracked)
    this.budget.add(1, 0)
    this.cache(tracked, loaded.content, false)
    return tracked
  }

  delete(tracked: TrackedJob): void {
    this.tracked[tracked.partition]!.delete(tracked.job.offset)
    this.budget.add(-1, 0)
    if (tracked.content !== null) this.#cachedBytes -= tracked.bytes
    tracked.content = null
  }

  /**
   * Caches the content if there is capacity.
   * @param ignoresLimit whether the job is about to be delivered, in which case the size limit does not apply.
   */
  cache(tracked: TrackedJob, content: JobContent, ignoresLimit: boolean): void {
    const { bytes } = tracked
    if (tracked.content !== null || (this.#cachedBytes + bytes > CACHE_BYTES_MAX && !ignoresLimit)) return
    this.#cachedBytes += bytes
    tracked.content = content
  }

  /** Whether the content of a due job fits. Such jobs may use as much again as the cache. */
  hasRoomForDue(content: JobContent): boolean {
    return this.#cachedBytes + sizeOf(content) <= 2 * CACHE_BYTES_MAX
  }

  /** Queues a request to read the job's content from the log, unless it is already being loaded. */
  load(tracked: TrackedJob): void {
    if (!tracked.isLoading) this.#loadRequests.push(positionOf(tracked))
    tracked.isLoading = true
  }

  /** Queues a request to read a job that is not open. */
  requestContent(position: JobPosition): void {
    this.#loadRequests.push(position)
  }

  /** Returns and clears the queued requests. */
  takeLoadRequests(): readonly JobPosition[] {
    const missing = this.#loadRequests
    this.#loadRequests = []
    return missing
  }

  isOpen({ partition, job }: TrackedJob): boolean {
    return this.ledgers[partition]!.find(job.offset) === job
  }

  isWaiting(tracked: TrackedJob): boolean {
    return !tracked.job.isTaken && this.isOpen(tracked)
  }

  idOf({ partition, job }: TrackedJob): DeliveryId {
    return { partition, offset: job.offset, attempt: job.attempts, epoch: this.epoch }
  }

  ledgerOf({ partition }: Pick<JobPosition, 'partition'>): JobLedger {
    return this.ledgers[partition]!
  }

  /** Throws InvariantError when the state is malformed. */
  checkInvariants(): void {
    let cachedBytes = 0
    for (const [partition, ledger] of this.ledgers.entries()) {
      ledger.checkInvariants()
      const tracked = this.tracked[partition]!
      invariant(
        tracked.size === ledger.openCount,
        () => `${tracked.size} jobs are tracked, ${ledger.openCount} are open`,
      )
      for (const { job, content, worker } of tracked.values()) {
        invariant(
          ledger.find(job.offset) === job,
          () => `the job at ${job.offset} is tracked but not open in its ledger`,
        )
        invariant(
          worker === null || job.isTaken,
          () => `a worker holds the job at ${job.offset}, which is not in flight`,
        )
        if (content !== null) cachedBytes += sizeOf(content)
      }
    }
    invariant(
      cachedBytes === this.#cachedBytes,
      () => `${cachedBytes} bytes are cached, ${this.#cachedBytes} are counted`,
    )
  }
}

function trackedJob(partition: number, job: Job, loaded: NewJob | null): TrackedJob {
  return {
    partition,
    job,
    timestampMs: loaded === null ? null : loaded.content.timestampMs,
    options: loaded === null ? null : loaded.options,
    key: null,
    bytes: loaded === null ? 0 : sizeOf(loaded.content),
    holdsPlace: false,
    content: null,
    worker: null,
    lockMs: 0,
    mayDeadLetter: undefined,
    isDeliveryCountSaved: true,
    isReadyOnceSaved: false,
    isLoading: false,
    isQueuedForRedelivery: false,
    isUnsent: false,
    isPrefetched: false,
    wasHeldWithOthers: false,
    progress: null,
    lastError: null,
  }
}
