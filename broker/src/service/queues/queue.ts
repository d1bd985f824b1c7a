/**
 * The state of one group on one queue, held by the group's coordinator. Prefetches jobs from the log, delivers them to
 * workers, and persists their results.
 *
 * ```
 *  partitions ─ read ─► JobDispatch ─ deliver ─► workers
 *                          ▲  │                    │
 *                          │  └ ledgers' changes ─ save (group's log) ─► responses
 *                          └────────── settle ◄────┘
 * ```
 * A *ledger* tracks the state of the jobs in one partition. A *save* writes the ledgers' changes to the group's log.
 *
 * Results that arrive while a save is in flight are batched into the next save. If a save fails or the coordinator
 * changes, the queue closes: its workers reconnect to the next coordinator, and their unacknowledged jobs are
 * redelivered.
 */
import { setMaxListeners } from 'node:events'
import { isDeepStrictEqual } from 'node:util'
import { StratalogError } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import type { GroupStart } from '../../config/group-settings.ts'
import { partitionPosition } from '../../coordinator/consumer-groups/queue-positions.ts'
import { truncatedJobError } from '../../coordinator/queues/delivery-errors.ts'
import { JobBudget } from '../../coordinator/queues/job-budget.ts'
import { JobDispatch } from '../../coordinator/queues/job-dispatch.ts'
import type { JobLedger } from '../../coordinator/queues/job-ledger.ts'
import type {
  Delivery,
  GroupControls,
  JobPage,
  JobPosition,
  JobQuery,
  JobResult,
  JobStatus,
  QueueRules,
  WorkerOptions,
} from '../../coordinator/queues/queue-types.ts'
import { Worker } from '../../coordinator/queues/waiting-workers.ts'
import { abortablePause } from './abortable-pause.ts'
import { isDeadLetterQueue } from './dead-letter-format.ts'
import { DeadLetterWriter } from './dead-letter-writer.ts'
import { JobFeed } from './job-feed.ts'
import { JobListing } from './job-listing.ts'
import { JobReader } from './job-reader.ts'
import { type WaitingQueue, waitForJobs } from './job-waits.ts'
import { LeadershipLease } from './leadership-lease.ts'
import { QueueGrowth } from './queue-growth.ts'
import type { QueueOptions } from './queue-options.ts'
import { QueueSaves } from './queue-saves.ts'
import type { PartitionProgress, PollRequest, QueueSnapshot, QueueStats } from './queue-stats.ts'
import { loadLedgers, type StoredQueue, writeChanges } from './queue-store.ts'
import { QueueTimer } from './queue-timer.ts'
import { isTruncatedDelivery } from './queue-truncation.ts'
import { QueueView } from './queue-view.ts'

export type { PartitionProgress, QueueStats } from './queue-stats.ts'

const DEAD_LETTER_WAIT_MS = 1000
/** How long a description of a fair queue without workers waits for its keys to be read. */
const KEYS_WAIT_MS = 1000
const KEYS_WAIT_STEP_MS = 10

export class Queue {
  readonly #options: QueueOptions
  readonly #dispatch: JobDispatch
  readonly #budget: JobBudget
  readonly #timer: QueueTimer
  readonly #reader: JobReader
  readonly #feed: JobFeed
  readonly #workers = new Set<Worker>()
  readonly #saves = new QueueSaves(
    () => writeChanges(this.#stored),
    () => this.#onSaved(),
  )
  readonly #closing = new AbortController()
  readonly #deadLetterWriter: DeadLetterWriter
  readonly #view: QueueView
  readonly #listing: JobListing
  readonly #lease: LeadershipLease
  readonly #growth: QueueGrowth
  readonly #stored: StoredQueue
  readonly #waitContext: WaitingQueue
  #isDispatchDeferred = false
  /** False until {@link begin}, so that inspecting a queue writes nothing. */
  #hasBegun = false
  /** Whether the keys of a fair queue are read before {@link begin}, for its description. */
  #readsKeys = false
  /** Whether delivery is waiting for a majority to confirm this coordinator. */
  #awaitsLease = false
  #pendingBegin: Promise<void> | null = null
  /** Monotonic time at which the queue was last in use. */
  #lastUsedMs: number

  private constructor(options: QueueOptions, ledgers: readonly JobLedger[]) {
    const { active, groupId, topic, rules, random, clock, warn, isQueue = () => false } = options
    const { epoch } = options.truncation ?? active
    const { signal } = this.#closing
    const run = (): void => this.#runDispatch()
    const nowMs = (): number => this.#timer.nowMs()
    const isClosed = (): boolean => this.isClosed
    const pause = (ms: number): Promise<void> => abortablePause(clock, ms, signal)
    // Every read and pause in flight adds a listener.
    setMaxListeners(0, signal)
    const reader = new JobReader(options, signal)
    this.#budget = new JobBudget(options.budgets)
    const isNew = ledgers.every((ledger) => ledger.isNew)
    const dispatch = new JobDispatch({
      ...(!isNew && { formerDeliveryMs: clock.nowMs() - (clock.monotonicMs() - active.startMs) }),
      budget: this.#budget,
      groupId,
      ledgers,
      epoch,
      rules,
      random,
      staged: active.stagedJobs.ofTopic(groupId, topic.topicId),
      isBehind: (partition) => this.#feed.isBehind(partition),
      mayExpireInBackground: isQueue,
      topicName: topic.name,
      holdsDeadLetters: isDeadLetterQueue(topic.name),
      persistsDeliveryState: options.persistsDeliveryState ?? false,
    })
    if (options.controls !== undefined) dispatch.setControls(options.controls)
    this.#options = options
    this.#lastUsedMs = clock.monotonicMs()
    this.#reader = reader
    this.#dispatch = dispatch
    this.#timer = new QueueTimer(clock, dispatch, run)
    const close = (error: StratalogError): void => this.close(error)
    this.#feed = new JobFeed({ dispatch, reader, onRead: run, onTopicDeleted: close, sleep: pause, isClosed, warn })
    const load = (partitionCount: number): Promise<JobLedger[]> => loadLedgers(options, partitionCount)
    this.#growth = new QueueGrowth({ dispatch, feed: this.#feed, reader, load, onGrown: run, close })
    this.#stored = { options, dispatch, nowMs, signal, close }
    const onLogStart = (partition: number, offset: number): void => this.#onLogStart(partition, offset)
    this.#view = new QueueView({ dispatch, reader, nowMs, onLogStart })
    this.#listing = new JobListing({ dispatch, reader, epoch, nowMs, queue: topic.name, budget: this.#budget })
    this.#lease = new LeadershipLease((confirmed) => active.confirmLeadership(confirmed), clock, run)
    this.#waitContext = { dispatch, clock, run, isCaughtUp: () => this.#isCaughtUp(), isClosed }
    this.#deadLetterWriter = new DeadLetterWriter({
      ...options,
      read: (position) => this.#feed.contentAt(position),
      onWritten: (dead) => {
        dispatch.deadLettered(dead)
        run()
      },
      sleep: pause,
      isStopped: isClosed,
    })
    active.onEnd(close)
  }

  /**
   * Loads the group's stored state for the queue.
   * Errors: INCONSISTENT_GROUP_PROTOCOL for a consumer group; any error from the coordinator.
   */
  static async open(options: QueueOptions): Promise<Queue> {
    return new Queue(options, await loadLedgers(options, options.topic.partitionCount))
  }

  /**
   * Starts the group on the queue, which makes it a queue group. Must be called before any worker uses the queue.
   * Errors: as for {@link applyResults}; the error of any partition whose end offset is unavailable.
   * @param start the initial position, if the group has not started on the topic.
   */
  async begin(start: GroupStart = 'earliest'): Promise<void> {
    if (this.#hasBegun) return
    this.#pendingBegin ??= this.#begin(start).finally(() => {
      this.#pendingBegin = null
    })
    await this.#pendingBegin
  }

  async #begin(start: GroupStart): Promise<void> {
    // Partitions that were added later are read from their beginning.
    if (start !== 'earliest' && this.#dispatch.ledgers.every(({ isNew }) => isNew)) {
      const offsets =
        start === 'latest' ? await this.#reader.endOffsets() : await this.#reader.offsetsSince(start.lastMs)
      for (const [partition, offset] of offsets.entries()) this.#feed.skipTo(partition, offset)
    }
    await this.#saves.run()
    this.#hasBegun = true
    this.#runDispatch()
  }

  get isClosed(): boolean {
    return this.#closing.signal.aborted
  }

  /**
   * The time since the queue was last in use. It is in use while it has a connected worker, a job that a worker has
   * taken, or a delivery that still counts against its rate limit.
   */
  get idleMs(): number {
    const dispatch = this.#dispatch
    const nowMs = this.#options.clock.monotonicMs()
    const isUsed = this.#workers.size > 0 || dispatch.takenCount > 0 || dispatch.hasRateLimitState(this.#timer.nowMs())
    if (isUsed) this.#lastUsedMs = nowMs
    return nowMs - this.#lastUsedMs
  }

  join(options: WorkerOptions): Worker {
    if (this.isClosed) throw this.#closing.signal.reason
    const worker = new Worker(options)
    this.#workers.add(worker)
    return worker
  }

  leave(worker: Worker): void {
    if (!this.#workers.delete(worker)) return
    this.#dispatch.removeWorker(worker)
    this.#runDispatch()
  }

  /** See {@link JobDispatch.grantCredit}. */
  grantCredit(worker: Worker, count: number, prefetchCount = 0): void {
    this.#dispatch.grantCredit(worker, count, prefetchCount)
    this.#runDispatch()
  }

  /** Resumes delivery to a worker that had reached its byte limit and can receive more again. */
  resume(): void {
    this.#runDispatch()
  }

  /** Stops delivering jobs to the worker. */
  stopDeliveryTo({ claim, prefetchClaim }: Worker): void {
    this.#dispatch.withdraw(claim)
    this.#dispatch.withdraw(prefetchClaim)
    this.#runDispatch()
  }

  /**
   * Takes a batch of jobs; returns none if the wait times out.
   * @param signal aborts the wait.
   * @param partitions the partitions to take jobs from; null = any.
   */
  async take(
    worker: Worker,
    count: number,
    waitMs: number,
    signal: AbortSignal,
    partitions: ReadonlySet<number> | null = null,
  ): Promise<readonly Delivery[]> {
    const { promise, resolve } = Promise.withResolvers<readonly Delivery[]>()
    const end = this.request(worker, { count, waitMs, partitions }, resolve)
    const stopListening = whenAborted(signal, end)
    try {
      return await promise
    } finally {
      stopListening()
    }
  }

  /**
   * As {@link take}, with a callback.
   * @param respond called exactly once, and synchronously if jobs are available.
   * @returns a function that ends the wait.
   */
  request(worker: Worker, wanted: PollRequest, respond: (deliveries: readonly Delivery[]) => void): () => void {
    return waitForJobs(this.#waitContext, worker, wanted, respond)
  }

  /** Runs `calls`, which may call several methods of this queue, and dispatches jobs only once, afterwards. */
  withDeferredDispatch(calls: () => void): void {
    this.#isDispatchDeferred = true
    try {
      calls()
    } finally {
      this.#isDispatchDeferred = false
      this.#runDispatch()
    }
  }

  /** Renews the locks on all jobs that the worker holds. */
  renewLocks(worker: Worker): void {
    this.#dispatch.renewLocks(worker, this.#timer.nowMs())
  }

  /**
   * Applies job results and resolves when they are committed. Returns for each result null, LOCK_LOST or
   * INVALID_REQUEST; for transactional results also CONCURRENT_TRANSACTIONS, PRODUCER_FENCED or OVERLOADED. Rejects if
   * the queue closes.
   * @param mayDeadLetter see {@link JobDispatch.applyResult}.
   */
  async applyResults(
    results: readonly JobResult[],
    mayDeadLetter?: WorkerOptions['mayDeadLetter'],
  ): Promise<readonly (StratalogError | null)[]> {
    const nowMs = this.#timer.nowMs()
    const errors = results.map((result) => {
      if (isTruncatedDelivery(this.#options.truncation, result.delivery)) return truncatedJobError(result.delivery)
      return this.#stagingErrorOf(result) ?? this.#dispatch.applyResult(result, nowMs, mayDeadLetter)
    })
    await this.#dispatchAndSave()
    return errors
  }

  /** The reason why a job's acknowledgement cannot be added to its transaction; null for any other result. */
  #stagingErrorOf({ outcome }: JobResult): StratalogError | null {
    const { active, groupId } = this.#options
    return outcome.kind === 'stage' ? active.stagedJobs.check(groupId, outcome.transaction) : null
  }

  /**
   * Commits or aborts the job acknowledgements of a transaction, and resolves when that outcome is committed to the
   * group's log. See {@link JobDispatch.endStaged}.
   */
  async endStaged(producerId: number, raisedEpoch: number, outcome: 'commit' | 'abort'): Promise<void> {
    const hasEndedJobs = this.#dispatch.endStaged(producerId, raisedEpoch, outcome)
    if (hasEndedJobs || outcome === 'commit') await this.#dispatchAndSave()
  }

  /** Dispatches jobs, and resolves when all changes are in the log. */
  async #dispatchAndSave(): Promise<void> {
    // A repeated result changes nothing, but the save of the original may still be in flight.
    const isUnsaved = this.#saves.isRunning || this.#dispatch.hasChanges
    const saved = isUnsaved ? this.#saves.run() : null
    this.#runDispatch()
    await saved
  }

  /**
   * Resolves when failed jobs are written to the dead-letter topic, or after a timeout, in which case the writes
   * continue.
   */
  whenDeadLettered(): Promise<void> {
    return this.#deadLetterWriter.whenFinished(DEAD_LETTER_WAIT_MS)
  }

  /** The queue's current positions and counters, from which backlogs are computed. Does no I/O. */
  snapshot(): QueueSnapshot {
    const nowMs = this.#timer.nowMs()
    const partitions = this.#dispatch.ledgers.map((ledger) =>
      partitionPosition(ledger.nextOffset, ledger.openJobs(), nowMs, ledger.surplus, ledger.parked),
    )
    const { waitingWorkerCount, outcomes } = this.#dispatch
    return { partitions, workerCount: this.#workers.size, waitingWorkerCount, outcomes }
  }

  /** By partition: the offset below which all jobs are finished. */
  firstUnfinishedOffsets(): readonly number[] {
    return this.#dispatch.ledgers.map(({ firstOpenOffset }) => firstOpenOffset)
  }

  /** By partition: about how many jobs are finished, including deleted ones. */
  finishedCounts(): readonly number[] {
    return this.#dispatch.ledgers.map(
      ({ nextOffset, openCount, parked, surplus }) => nextOffset - openCount - parked.count - surplus.count,
    )
  }

  /** The group's progress in each partition. */
  async progress(): Promise<readonly PartitionProgress[]> {
    await this.#growth.done
    return await this.#view.progress()
  }

  async describe(): Promise<QueueStats> {
    await this.#growth.done
    this.#readsKeys = this.#dispatch.policy.rules.perKey !== undefined
    if (this.#readsKeys && !this.#hasBegun) {
      this.#runDispatch()
      for (let ms = 0; ms < KEYS_WAIT_MS && !this.#isCaughtUp(); ms += KEYS_WAIT_STEP_MS)
        await abortablePause(this.#options.clock, KEYS_WAIT_STEP_MS, this.#closing.signal)
    }
    return await this.#view.describe()
  }

  /** The first unfinished jobs of each partition, interleaved. */
  async peek(count: number): Promise<readonly Delivery[]> {
    await this.#growth.done
    return await this.#listing.peek(count)
  }

  /** See {@link JobListing.hasExpiredJob}. */
  hasExpiredJobs(): Promise<boolean> {
    return this.#listing.hasExpiredJob()
  }

  /** Returns one page of unfinished jobs. Read-only. Throws if a partition cannot be read. */
  async listJobs(query: JobQuery): Promise<JobPage> {
    await this.#growth.done
    return await this.#listing.list(query)
  }

  /** Returns a job's status; null if it is finished or unknown. Read-only. Errors: see {@link JobListing.find}. */
  async findJob(id: string): Promise<JobStatus | null> {
    await this.#growth.done
    return await this.#listing.find(id)
  }

  /**
   * Finishes a job for this group without a dead letter. Call {@link begin} first.
   * @returns false for a job that is finished or unknown. Errors: as for {@link findJob} and {@link applyResults}.
   */
  async removeJob(id: string): Promise<boolean> {
    const found = await this.findJob(id)
    return (await this.removeJobs(found === null ? [] : [found.job])) > 0
  }

  /**
   * As {@link removeJob}, for jobs that the caller has read.
   * @returns how many were removed.
   */
  async removeJobs(jobs: readonly JobPosition[]): Promise<number> {
    const { length } = jobs.filter((job) => this.#dispatch.removeJob(job))
    if (length > 0) this.#view.invalidate()
    await this.#dispatchAndSave()
    return length
  }

  setControls(controls: GroupControls): void {
    // Reading the keys has skipped jobs that the new bindings may match.
    if (this.#readsKeys && !this.#hasBegun && this.#dispatch.policy.hasBindings) this.#reopen()
    this.#dispatch.setControls(controls)
    this.#view.invalidate()
    this.#runDispatch()
  }

  /** Drops all current jobs. */
  async purge(): Promise<void> {
    await this.#growth.done
    const ends = await this.#reader.endOffsets()
    for (const [partition, end] of ends.entries()) this.#feed.skipTo(partition, end)
    await this.#saves.run()
    this.#runDispatch()
  }

  /**
   * Applies the topic's configuration. Workers keep their jobs. A change of the ordering rules closes the queue.
   */
  applyConfig(rules: QueueRules, partitionCount: number): void {
    const previousRules = this.#dispatch.policy.rules
    if (
      rules.isKeyOrdered !== previousRules.isKeyOrdered ||
      !rules.perKey !== !previousRules.perKey ||
      (rules.isKeyOrdered && rules.hasPriorities !== previousRules.hasPriorities)
    ) {
      this.#reopen()
      return
    }
    this.#dispatch.setRules(rules)
    this.#growth.growTo(partitionCount)
    if (isDeepStrictEqual(rules, previousRules)) return
    this.#view.invalidate()
    this.#runDispatch()
  }

  #reopen(): void {
    this.close(new StratalogError('NOT_COORDINATOR', 'the settings of the queue have changed: retry the request'))
  }

  /** Closes the queue. Workers receive the error. */
  close(error: StratalogError): void {
    if (this.isClosed) return
    this.#closing.abort(error)
    this.#timer.close()
    this.#budget.close()
    for (const { options } of this.#workers) options.onEnd(error)
    this.#workers.clear()
  }

  #runDispatch(): void {
    if (this.isClosed || this.#isDispatchDeferred || this.#growth.isPending) return
    if (!this.#hasBegun) {
      if (!this.#readsKeys) return
      this.#feed.load(this.#dispatch.readKeys())
      this.#feed.readAhead()
      return
    }
    this.#awaitsLease = !this.#lease.isValid()
    if (this.#awaitsLease) return
    const { dead, discarded, needingContent, unreadJobCheckId } = this.#dispatch.run(this.#timer.nowMs())
    for (const job of dead) this.#deadLetterWriter.startWrite(job)
    for (const job of discarded) this.#options.onDiscarded?.(job)
    const { active, groupId } = this.#options
    for (const each of this.#dispatch.staged.takeAbandoned()) active.stagedJobs.abandon(groupId, each)
    if (needingContent.length > 0) this.#feed.load(needingContent)
    if (unreadJobCheckId !== null) void this.#feed.checkForUnreadJobs(unreadJobCheckId)
    if (this.#dispatch.hasChanges) this.#saves.run().catch(() => undefined)
    if (this.isClosed) return
    this.#feed.readAhead()
    this.#timer.arm()
  }

  #isCaughtUp(): boolean {
    return !(this.#awaitsLease || this.#growth.isPending || this.#feed.isCatchingUp || this.#dispatch.awaitsRead)
  }

  #onLogStart(partition: number, offset: number): void {
    if (!this.#hasBegun) return
    this.#feed.updateLogStart(partition, offset)
    if (this.#dispatch.hasChanges) this.#runDispatch()
  }

  #onSaved(): void {
    if (this.#dispatch.onSaved()) this.#runDispatch()
  }
}
