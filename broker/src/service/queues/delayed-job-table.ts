/**
 * One queue's delayed jobs during one leader term of its coordinator. Writes changes to the group coordinator's log,
 * and finds the jobs that are due in the store, a local key-value store to which that log is applied.
 *
 * The store lags behind the log, so queries hide jobs whose removal is committed but not applied. A job's key consists
 * of its due time, sequence number and id (see `keyOf`).
 */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import type { DelayedJob, DelayedRecord, JobDispatch } from '../../coordinator/consumer-groups/group-records.ts'
import type { ActiveCoordinator } from '../../coordinator/group-host/active-coordinator.ts'
import type { DueJob } from '../../coordinator/group-host/group-record-store.ts'
import type { DelayedJobTime } from '../../coordinator/group-host/group-rows.ts'
import { type Clock, expiryTimeMs } from '../../runtime/clock.ts'
import { DelayedJobCounter } from './delayed-job-counter.ts'

export interface RemovedJob extends DelayedJobTime {
  readonly value: Pick<DelayedJob, 'isPut'>
}

/** A set of changes that is committed atomically. Removals are applied first. */
export interface DelayedJobChange {
  readonly removed?: readonly RemovedJob[]
  readonly added?: readonly DueJob[]
  /** The batch of due jobs that is about to be written to the queue; null = that write is complete. */
  readonly dispatch?: JobDispatch | null
}

interface Removal {
  readonly keys: ReadonlySet<string>
  isApplied: boolean
}

/** A committed change that the store may not have yet. */
interface UnappliedChange {
  readonly removed: readonly RemovedJob[]
  readonly added: readonly DueJob[]
  readonly earliestDueMs: number
}

/** Beyond this many changes, a put waits for the store. */
const UNAPPLIED_COUNT_MAX = 8

export class DelayedJobTable {
  readonly queue: string
  readonly active: ActiveCoordinator
  readonly count: DelayedJobCounter
  /** No job is due before this time. */
  nextDueMs = 0
  /** Whether due jobs wait for `nextDueMs`, because the queue did not accept them. */
  #isPostponed = false
  readonly #clock: Clock
  readonly #onApplied: () => void
  /** Callbacks for the removal of a job, by its key. */
  readonly #waiters = new Map<string, Set<() => void>>()
  #removals: Removal[] = []
  /** In the order of the log. */
  readonly #unapplied = new Set<UnappliedChange>()
  #saving: Promise<unknown> = Promise.resolve()
  #isScanning = false
  /** The store position at which the next scan resumes; null = the beginning. See DueQuery. */
  #scanPosition: string | null = null
  /** All jobs due up to this time have been found, except those added after the scan. */
  #scannedUntilMs = 0
  #scanRestartCount = 0

  /** @param onApplied is called whenever the store has applied a change. */
  constructor(queue: string, active: ActiveCoordinator, clock: Clock, onApplied: () => void) {
    this.queue = queue
    this.active = active
    this.#clock = clock
    this.#onApplied = onApplied
    this.count = new DelayedJobCounter(() => this.#storedIds())
    this.count.startEagerCount()
  }

  /** Resolves when the store has every change that was begun before the call. Errors: NOT_COORDINATOR. */
  async whenStoreCaughtUp(): Promise<void> {
    await this.#saving
    await this.active.whenApplied()
    if (this.active.isOver) throw new StratalogError('NOT_COORDINATOR')
  }

  /** Reads the store, which may lag behind the log; see {@link whenStoreCaughtUp}. Errors: StoreError. */
  find(jobId: string): Promise<DueJob | null> {
    return this.active.store.delayedJob({ groupId: this.queue, jobId })
  }

  /** Like {@link find}. Omits the ids that are not stored. */
  findAll(jobIds: readonly string[]): Promise<readonly DueJob[]> {
    return this.active.store.delayedJobs(this.queue, [...new Set(jobIds)])
  }

  /**
   * Like {@link findAll}, with every change that was begun before the call, and usually without waiting for the store.
   * Errors: also NOT_COORDINATOR.
   */
  async findLatest(jobIds: readonly string[]): Promise<Map<string, DueJob>> {
    await (this.#unapplied.size > UNAPPLIED_COUNT_MAX ? this.whenStoreCaughtUp() : this.#saving)
    const [changes, wanted] = [[...this.#unapplied], new Set(jobIds)]
    const jobs = new Map((await this.findAll(jobIds)).map((job) => [job.jobId, job]))
    if (this.active.isOver) throw new StratalogError('NOT_COORDINATOR')
    for (const { removed, added } of changes) {
      for (const { jobId } of removed) jobs.delete(jobId)
      for (const job of added) if (wanted.has(job.jobId)) jobs.set(job.jobId, job)
    }
    return jobs
  }

  /** Whether no stored entry is due, also among the changes that the store has not applied yet. */
  hasNothingDue(): boolean {
    const nowMs = expiryTimeMs(this.#clock)
    if (this.#isPostponed || this.nextDueMs <= nowMs) return false
    return [...this.#unapplied].every(({ earliestDueMs }) => earliestDueMs > nowMs)
  }

  /** Leaves the due jobs in the table for a while. */
  postpone(delayMs: number): void {
    this.#isPostponed = true
    this.nextDueMs = expiryTimeMs(this.#clock) + delayMs
  }

  /**
   * Returns up to `countMax` jobs that are due, earliest first. Calls must not overlap.
   * @param unsaved jobs to skip, because their removal is about to be saved.
   */
  async findDue(countMax: number, unsaved: readonly RemovedJob[]): Promise<readonly DueJob[]> {
    const unsavedKeys = new Set(unsaved.map(keyOf))
    const nowMs = expiryTimeMs(this.#clock)
    const restartCountBefore = this.#scanRestartCount
    this.#isScanning = true
    this.#scannedUntilMs = Math.max(nowMs, this.#scannedUntilMs)
    this.nextDueMs = Number.POSITIVE_INFINITY
    this.#isPostponed = false
    const isRemoved = (job: DelayedJobTime): boolean =>
      unsavedKeys.has(keyOf(job)) || this.#removals.some(({ keys }) => keys.has(keyOf(job)))
    try {
      const query = {
        groupId: this.queue,
        untilMs: nowMs,
        countMax,
        from: this.#scanPosition,
        isBeingRemoved: isRemoved,
      }
      const { jobs, from, nextDueMs } = await this.active.store.dueJobs(query)
      if (this.#scanRestartCount === restartCountBefore) this.#scanPosition = from
      this.nextDueMs = Math.min(this.nextDueMs, nextDueMs ?? Number.POSITIVE_INFINITY)
      return jobs
    } finally {
      this.#isScanning = false
      this.#dropAppliedRemovals()
    }
  }

  /**
   * Resolves with true when all of the jobs have been enqueued, cancelled or replaced, and with false after
   * `timeoutMs`.
   */
  async whenRemoved(jobs: readonly DelayedJobTime[], timeoutMs: number): Promise<boolean> {
    const keys = new Set(jobs.map(keyOf))
    if (keys.size === 0) return true
    const { promise, resolve } = Promise.withResolvers<boolean>()
    let remainingCount = keys.size
    const onRemoved = (): void => {
      if (--remainingCount === 0) resolve(true)
    }
    for (const key of keys) this.#waiters.set(key, (this.#waiters.get(key) ?? new Set()).add(onRemoved))
    const cancel = this.#clock.schedule(timeoutMs, () => resolve(false))
    const areRemoved = await promise
    cancel()
    for (const key of keys) {
      const waiters = this.#waiters.get(key)
      if (waiters?.delete(onRemoved) && waiters.size === 0) this.#waiters.delete(key)
    }
    return areRemoved
  }

  /**
   * Resolves when the change is committed. Errors: any error from the coordinator; NETWORK_EXCEPTION if the outcome is
   * unknown.
   */
  save(change: DelayedJobChange): Promise<void> {
    const saved = this.#save(change)
    this.#saving = Promise.allSettled([this.#saving, saved]).then(() => undefined)
    return saved
  }

  async #save({ removed = [], added = [], dispatch }: DelayedJobChange): Promise<void> {
    const { active, queue } = this
    const records: DelayedRecord[] = [
      ...removed.map((job) => ({ ...job, type: 'delayed-job', value: null }) as const),
      ...added.map((job) => ({ ...job, type: 'delayed-job' }) as const),
    ]
    if (dispatch !== undefined) records.push({ type: 'job-dispatch', groupId: queue, value: dispatch })
    if (records.length === 0) return
    if (active.isOver) throw new StratalogError('NOT_COORDINATOR')
    try {
      await active.run(queue, (shard, nowMs) => shard.queues.save(queue, records, nowMs))
    } catch (error) {
      if (!isStratalogError(error, 'NOT_COORDINATOR')) throw error
      const text = `the coordinator of ${queue} changed during the request, which may have taken effect`
      throw new StratalogError('NETWORK_EXCEPTION', text)
    }
    this.#onCommitted(removed, added)
  }

  #onCommitted(removed: readonly RemovedJob[], added: readonly DueJob[]): void {
    const removal = { keys: new Set(removed.map(keyOf)), isApplied: false }
    if (removed.length > 0) this.#removals.push(removal)
    for (const { jobId, value } of removed) if (!value.isPut) this.count.recordChange(jobId, false)
    for (const { jobId, value } of added) if (!value.isPut) this.count.recordChange(jobId, true)
    // A replacement without a sequence number may have the same key as the job that it replaces.
    const addedKeys = new Set(added.map(keyOf))
    for (const key of removal.keys) {
      if (addedKeys.has(key)) continue
      for (const onRemoved of this.#waiters.get(key) ?? []) onRemoved()
      this.#waiters.delete(key)
    }
    const earliestDueMs = Math.min(...added.map(({ dueMs }) => dueMs))
    const change = { removed, added, earliestDueMs }
    this.#unapplied.add(change)
    void this.active.whenApplied().then(() => {
      this.#unapplied.delete(change)
      removal.isApplied = true
      this.#dropAppliedRemovals()
      if (earliestDueMs <= this.#scannedUntilMs) this.#restartScan()
      this.nextDueMs = Math.min(this.nextDueMs, earliestDueMs)
      this.#onApplied()
    })
  }

  /** Drops applied removals. Keeps them during a scan, which may have started before they were applied. */
  #dropAppliedRemovals(): void {
    if (!this.#isScanning) this.#removals = this.#removals.filter(({ isApplied }) => !isApplied)
  }

  #restartScan(): void {
    this.#scanPosition = null
    this.#scanRestartCount++
  }

  async *#storedIds(): AsyncGenerator<string> {
    await this.active.whenApplied()
    yield* this.active.store.delayedJobIds(this.queue)
  }
}

function keyOf({ dueMs, sequence = 0, jobId }: DelayedJobTime): string {
  return `${dueMs}/${sequence}/${jobId}`
}
