/**
 * Delivers the jobs of a queue to the workers of one group, each job to one worker at a time.
 *
 * ```
 *  log ──► new ──────────────┐                     ┌─ done
 *       redelivery (first) ──┴─► taken ─ worker ───┼─ retry, lock expired, worker lost ─► waits ─► redelivery
 *                                                  └─ failed, or out of attempts ─► dead
 * ```
 * This class receives the events and coordinates the components: Backlog (new and expired jobs), JobAssigner (matching
 * jobs to workers), JobLocks (lock renewal and expiry), JobOutcomes (results), JobTransitions (state changes),
 * KeyedJobs (key order), KeyTurns (fair order), Surplus (floods), CrashIsolation, StagedJobs (transactions) and
 * RestoredJobs (failover).
 *
 * A job is "new" until it is first dispatched, and then "open" until it is finished. A ledger holds the persistent
 * state of one partition's open jobs. A claim is a worker's outstanding request for jobs.
 *
 * A Queue owns this object. The Queue reads the log, writes the changes, runs the timers, and calls
 * {@link JobDispatch.run} after every event.
 */

import type { StratalogError } from '@stratalog/proto'
import { reportCapacity } from '../../runtime/capacities.ts'
import type { QueueRecord } from '../consumer-groups/group-records.ts'
import type { JobStaging } from '../consumer-groups/staged-job-requests.ts'
import type { Marker } from '../transactions/transaction-types.ts'
import { AfterSave } from './after-save.ts'
import { Backlog } from './backlog.ts'
import { CrashIsolation } from './crash-isolation.ts'
import { DeferredContents } from './deferred-contents.ts'
import { isLatestDelivery, lockLostError, unknownPartitionError } from './delivery-errors.ts'
import { FairSelection } from './fair-selection.ts'
import { JobAssigner } from './job-assigner.ts'
import { JobBudget } from './job-budget.ts'
import { sizeOf } from './job-content.ts'
import type { JobLedger } from './job-ledger.ts'
import { JobLocks } from './job-locks.ts'
import { JobOutcomes } from './job-outcomes.ts'
import { JobParking } from './job-parking.ts'
import { JobPolicy } from './job-policy.ts'
import { JobTransitions } from './job-transitions.ts'
import { KeyTurns } from './key-turns.ts'
import { KeyedJobs } from './keyed-jobs.ts'
import { KeyedSelection } from './keyed-selection.ts'
import { OpenJobs } from './open-jobs.ts'
import type {
  DeadJob,
  DispatchEffects,
  GroupControls,
  JobContent,
  JobPosition,
  JobResult,
  KeyBacklog,
  LoadedJob,
  OutcomeCounts,
  QueueRules,
  WorkerOptions,
} from './queue-types.ts'
import { Redeliveries } from './redeliveries.ts'
import { RestoredJobs } from './restored-jobs.ts'
import { StagedJobs } from './staged-jobs.ts'
import { awaitsDeadLetter } from './stored-job.ts'
import { Surplus } from './surplus.ts'
import { SurplusChecks } from './surplus-checks.ts'
import { UnsentDeliveries } from './unsent-deliveries.ts'
import type { Claim, TrackedJob, Worker } from './waiting-workers.ts'

export interface JobDispatchOptions {
  readonly groupId: string
  /** Indexed by partition. */
  readonly ledgers: readonly JobLedger[]
  /** The coordinator's leader epoch. */
  readonly epoch: number
  readonly rules: QueueRules
  /** Returns a number in [0, 1), for backoff jitter. */
  readonly random: () => number
  /** Whether the partition is known to have records that were not passed to {@link JobDispatch.addNewJobs} yet. */
  readonly isBehind: (partition: number) => boolean
  /** Whether expired jobs may be dead-lettered without a worker's authorization; see BacklogOptions. */
  readonly mayExpireInBackground: () => boolean
  /** The staged jobs to restore from the log. Default: none. */
  readonly staged?: readonly JobStaging[]
  /** Whether this is a dead-letter queue. Such a queue ignores the options in job headers. Default: false. */
  readonly holdsDeadLetters?: boolean
  /** The queue's topic. It identifies jobs that were redriven (requeued dead letters) elsewhere and copied here. */
  readonly topicName?: string
  /** Default: no limit. */
  readonly budget?: JobBudget
  /** See JobParking. */
  readonly parkingCount?: number | undefined
  /** Whether a delivery is saved before its worker receives it. Default: false. */
  readonly persistsDeliveryState?: boolean
  /** See KeyWindows and FairSelection. */
  readonly windowCount?: number | undefined
  /** See FairSelection. Default: long ago. */
  readonly formerDeliveryMs?: number
}

export class JobDispatch {
  /** Jobs whose acknowledgement takes effect when a transaction commits. */
  readonly staged: StagedJobs
  readonly policy: JobPolicy
  readonly #afterSave = new AfterSave()
  readonly #open: OpenJobs
  readonly #redeliveries: Redeliveries
  readonly #isolation: CrashIsolation
  readonly #transitions: JobTransitions
  readonly #backlog: Backlog
  readonly #restored: RestoredJobs
  readonly #surplus: Surplus
  readonly #surplusChecks: SurplusChecks
  readonly #keyed: KeyedJobs | null
  readonly #selection: KeyedSelection | null
  readonly #turns: KeyTurns | null
  readonly #fair: FairSelection | null
  readonly #unsent: UnsentDeliveries | null
  readonly #parking: JobParking | null
  readonly #deferred: DeferredContents
  readonly #assigner: JobAssigner
  readonly #locks: JobLocks
  readonly #outcomes: JobOutcomes

  constructor(options: JobDispatchOptions) {
    const { rules, isBehind, mayExpireInBackground, windowCount } = options
    const { hasPriorities } = rules
    const afterSave = this.#afterSave
    const policy = new JobPolicy(rules, options.groupId, options.holdsDeadLetters ?? false, options.topicName)
    const name = `group ${options.groupId} on queue ${options.topicName}`
    const open = new OpenJobs(options.epoch, rules.isKeyOrdered, options.budget ?? new JobBudget(), name)
    const staged = new StagedJobs(open.ledgers, afterSave)
    const surplus = new Surplus(open, policy, (atMs) => backlog.scheduleScanBy(atMs))
    const windows = { open, surplus, windowCount }
    const keyed = rules.isKeyOrdered ? new KeyedJobs(windows, staged, hasPriorities) : null
    const redeliveries = new Redeliveries(open)
    const isolation = new CrashIsolation(open)
    const turns = rules.perKey === undefined ? null : new KeyTurns(open, policy, isolation)
    const parts = { open, policy, staged, surplus, keyed, turns, redeliveries, isolation }
    const transitions = new JobTransitions({ ...parts, afterSave })
    const backlog: Backlog = new Backlog({ ...parts, transitions, mayExpireInBackground })
    const selection = keyed && new KeyedSelection({ ...parts, keyed, backlog, hasPriorities, isBehind })
    const { formerDeliveryMs = Number.NEGATIVE_INFINITY } = options
    const fair = turns && new FairSelection({ ...parts, turns, backlog, formerDeliveryMs, windowCount })
    const unsent = options.persistsDeliveryState ? new UnsentDeliveries(open, afterSave) : null
    this.staged = staged
    this.policy = policy
    this.#open = open
    this.#redeliveries = redeliveries
    this.#isolation = isolation
    this.#transitions = transitions
    this.#backlog = backlog
    this.#surplus = surplus
    this.#surplusChecks = new SurplusChecks({ ...parts, backlog, mayExpireInBackground })
    this.#keyed = keyed
    this.#selection = selection
    this.#turns = turns
    this.#fair = fair
    this.#unsent = unsent
    this.#deferred = new DeferredContents(open)
    this.#parking = rules.isKeyOrdered ? null : new JobParking(open, policy, options.parkingCount)
    for (const ledger of options.ledgers) this.addPartition(ledger)
    for (const each of options.staged ?? []) staged.restore(each, (position) => open.getOrUnpark(position))
    if ((keyed ?? turns) !== null) surplus.beginRescan()
    const restored = new RestoredJobs({ ...parts, transitions, backlog })
    this.#restored = restored
    this.#assigner = new JobAssigner({ ...parts, transitions, backlog, restored, selection: selection ?? fair, unsent })
    this.#locks = new JobLocks(open, transitions, this.#assigner.waitingWorkers)
    this.#outcomes = new JobOutcomes({ ...parts, transitions, backlog, random: options.random })
  }

  /** Indexed by partition. */
  get ledgers(): readonly JobLedger[] {
    return this.#open.ledgers
  }

  /** The number of workers that are waiting for jobs. */
  get waitingWorkerCount(): number {
    return this.#assigner.waitingWorkers.count
  }

  get outcomes(): OutcomeCounts {
    return this.#outcomes.counts
  }

  get takenCount(): number {
    return this.ledgers.reduce((sum, { takenCount }) => sum + takenCount, 0)
  }

  /** Whether the last run could not deliver a job because it waits for a read of the log. */
  get awaitsRead(): boolean {
    return this.#restored.isReading || (this.#selection ?? this.#fair)?.isWaiting === true || this.#surplus.isReading
  }

  /** The time at which {@link run} must be called next; null if there is no deadline. */
  get nextDeadlineMs(): number | null {
    let atMs = Math.min(
      this.#assigner.nextDeadlineMs,
      this.#backlog.nextScanMs,
      this.#surplusChecks.nextDeadlineMs,
      this.#parking?.nextDeadlineMs ?? Number.POSITIVE_INFINITY,
      this.#fair?.nextDeadlineMs ?? Number.POSITIVE_INFINITY,
    )
    for (const { nextDeadlineMs } of this.ledgers) if (nextDeadlineMs !== null) atMs = Math.min(atMs, nextDeadlineMs)
    return atMs === Number.POSITIVE_INFINITY ? null : atMs
  }

  /** With fair order: the keys with the most waiting jobs, and the number of jobs whose keys are not read yet. */
  largestKeys(count: number): { readonly keys: readonly KeyBacklog[]; readonly unreadCount: number } {
    return { keys: this.#turns?.largest(count) ?? [], unreadCount: this.#surplus.unscannedCount }
  }

  /** With fair order: learns the keys of more jobs without delivering any, and returns the jobs to read. */
  readKeys(): readonly JobPosition[] {
    this.#fair?.admit()
    return this.#open.takeLoadRequests()
  }

  /** Whether a rate limiter's window still contains deliveries. Recreating this object would reset the limit. */
  hasRateLimitState(nowMs: number): boolean {
    return this.#assigner.hasRateLimitState(nowMs) || Number.isFinite(this.#turns?.nextDeadlineMs)
  }

  /** Whether more new jobs of a partition should be read. */
  needsMore(partition: number): boolean {
    return this.#backlog.newJobs.needsMore(partition)
  }

  /** Returns the state of an open job; undefined for a job that is new or finished. */
  openJob(position: JobPosition): Readonly<TrackedJob> | undefined {
    return this.#open.get(position)
  }

  /** Returns a job's content if it is in memory, else null. */
  contentOf(position: JobPosition): JobContent | null {
    return (this.#open.get(position) ?? this.#backlog.newJobs.find(position))?.content ?? null
  }

  /** Adds a partition. After construction, the ledger must have no open jobs. */
  addPartition(ledger: JobLedger): void {
    this.#open.addPartition(ledger)
    this.#backlog.newJobs.addPartition()
  }

  /** Replaces the queue's rules. The order must not change. With key order, `hasPriorities` must not change either. */
  setRules(rules: QueueRules): void {
    const previous = this.policy.rules
    this.policy.rules = rules
    if (rules.ttlMs !== previous.ttlMs) this.#rescheduleExpiry()
    if (JSON.stringify(rules.perKey) !== JSON.stringify(previous.perKey)) this.#turns?.applyLimits()
  }

  #rescheduleExpiry(): void {
    this.#backlog.scheduleScanBy(0)
    this.#surplusChecks.checkAll()
  }

  /** See {@link JobPolicy.expiryOffsetMs}. */
  setExpiryOffset(offsetMs: number): void {
    this.#rescheduleExpiry()
    this.policy.expiryOffsetMs = offsetMs
  }

  /** Replaces the group's controls. New bindings (job filters) apply to all jobs that are not finished or taken. */
  setControls(controls: GroupControls): void {
    this.policy.setBindings(controls.bindings)
    this.#assigner.setControls(controls)
    for (const tracked of this.#open.all()) {
      const { job, content, options } = tracked
      if (job.isTaken || content === null || this.staged.has(tracked)) continue
      if (!this.policy.accepts(content, options)) this.#transitions.finish(tracked)
    }
    // Rescan for expired jobs, because the new bindings may match one that the old bindings did not.
    this.#backlog.scheduleScanBy(0)
    if (this.policy.hasBindings) this.#surplusChecks.checkAll()
  }

  /** Adds new jobs of a partition, in log order. */
  addNewJobs(partition: number, jobs: readonly Omit<LoadedJob, 'partition'>[]): void {
    this.#backlog.add(partition, jobs)
  }

  /**
   * Supplies content requested through {@link DispatchEffects.needingContent}; null if the log no longer has the job.
   */
  supplyContent(position: JobPosition, content: JobContent | null): void {
    const tracked = this.#open.get(position)
    this.#surplus.supply(position, content)
    if (tracked?.isLoading !== true) return
    tracked.isLoading = false
    // A selection limits what is loaded.
    const mustKeep = this.#deferred.onLoaded(tracked) || (this.#selection ?? this.#fair) !== null
    if (content === null) this.#transitions.finish(tracked)
    else if (tracked.timestampMs === null) this.#restored.addContent(tracked, content)
    else if (tracked.job.isTaken) return
    else if (mustKeep || this.#open.hasRoomForDue(content)) {
      this.#open.cache(tracked, content, true)
      this.#transitions.redeliver(tracked)
    } else this.#deferred.add(tracked, sizeOf(content))
  }

  /**
   * Completes the check for unread jobs that {@link DispatchEffects.unreadJobCheckId} requested.
   */
  completeUnreadJobCheck(checkId: number): void {
    this.#selection?.confirm(checkId)
  }

  /**
   * Grants credit to a worker.
   * @param count additional jobs that it can accept.
   * @param prefetchCount additional jobs to prefetch.
   */
  grantCredit(worker: Worker, count: number, prefetchCount = 0): void {
    this.#assigner.grantCredit(worker, count, prefetchCount)
  }

  /**
   * Requests a single batch of jobs.
   * @param deliver called once, unless {@link withdraw} is called first.
   * @param partitions null = any.
   */
  take(worker: Worker, count: number, deliver: Claim['deliver'], partitions: Claim['partitions'] = null): Claim {
    const claim = { worker, count, isOneShot: true, partitions, deliver }
    this.#assigner.waitingWorkers.add(claim)
    return claim
  }

  /** Whether the claim has jobs that will be sent once they are saved. */
  hasUnsent(claim: Claim): boolean {
    return this.#unsent?.has(claim) ?? false
  }

  /** Cancels a claim and releases its unsent jobs. */
  withdraw(claim: Claim): void {
    this.#assigner.withdraw(claim)
  }

  removeWorker(worker: Worker): void {
    this.#assigner.removeWorker(worker)
    this.#locks.removeWorker(worker)
  }

  /** Renews the locks of all jobs of a worker. */
  renewLocks(worker: Worker, nowMs: number): void {
    this.#locks.renewAll(worker, nowMs)
  }

  /** Extends every lock by `byMs`, but not beyond `untilMs`. */
  postponeLockExpiry(byMs: number, untilMs: number): void {
    this.#locks.postponeExpiry(byMs, untilMs)
  }

  /**
   * Applies a worker's result for a delivery. Errors: LOCK_LOST, INVALID_REQUEST.
   * @param mayDeadLetter whether the result's sender may write dead letters. The sender need not be the worker that
   * took the job.
   */
  applyResult(
    { delivery, outcome }: JobResult,
    nowMs: number,
    mayDeadLetter?: WorkerOptions['mayDeadLetter'],
  ): StratalogError | null {
    const { epoch } = this.#open
    const ledger = this.ledgers[delivery.partition]
    if (ledger === undefined) return unknownPartitionError(delivery.partition, this.ledgers.length)
    const tracked = this.#open.getOrUnpark(delivery)
    if (tracked === undefined) {
      // A response was lost, and the worker is retrying its request.
      const isFinished = delivery.offset < ledger.nextOffset && !ledger.surplus.has(delivery.offset)
      return outcome.kind === 'done' && isFinished ? null : lockLostError(delivery)
    }
    if (!tracked.job.isTaken) {
      const isStaged = outcome.kind === 'stage' && this.staged.isIn(outcome.transaction, tracked)
      const isAccepted = isStaged || outcome.kind === 'done'
      if (!isAccepted || !isLatestDelivery(tracked.job, delivery, epoch)) return lockLostError(delivery)
      // The job has not been redelivered since, so the late result still counts.
      if (!isStaged) this.#transitions.finish(tracked)
      return null
    }
    const isHolder = delivery.epoch === epoch && delivery.attempt === tracked.job.attempts
    if (!isHolder || awaitsDeadLetter(tracked.job)) return lockLostError(delivery)
    if (outcome.kind !== 'done' && this.staged.isPostponed(tracked)) return lockLostError(delivery)
    const mayEndJob = outcome.kind === 'fail' || outcome.kind === 'retry' || outcome.kind === 'lost'
    if (mayEndJob) tracked.mayDeadLetter = mayDeadLetter
    if (outcome.kind === 'stage') return this.staged.add(tracked, outcome.transaction)
    this.#outcomes.apply(tracked, outcome, nowMs)
    return null
  }

  /**
   * Applies a transaction marker to the staged jobs. The producer's transaction of the previous epoch ends with
   * `outcome`, and its earlier transactions are aborted.
   * @param raisedEpoch the producer epoch in the marker.
   * @returns whether those transactions had staged jobs.
   */
  endStaged(producerId: number, raisedEpoch: number, outcome: Marker['outcome']): boolean {
    return this.#outcomes.endStaged(producerId, raisedEpoch, outcome)
  }

  /** Called when the job's dead letter has been written. */
  deadLettered({ delivery }: DeadJob): void {
    this.#outcomes.deadLettered(delivery)
  }

  /**
   * Finishes a job without a dead letter; its worker loses the lock. There must be a record at that offset.
   * @returns false if it is already finished or being dead-lettered. Errors: see {@link JobLedger.remove}.
   */
  removeJob(position: JobPosition): boolean {
    return this.#outcomes.remove(position)
  }

  /** Drops all jobs below `offset`. */
  skipTo(partition: number, offset: number): void {
    this.#outcomes.dropBelow(partition, offset, () => true)
  }

  /**
   * Drops the jobs below `offset`, whose records were deleted, except jobs that a worker or a transaction holds.
   */
  dropDeleted(partition: number, offset: number): void {
    this.#outcomes.dropBelow(partition, offset, (tracked) => !tracked.job.isTaken && !this.staged.has(tracked))
  }

  get hasChanges(): boolean {
    return this.ledgers.some(({ hasChanges }) => hasChanges)
  }

  /** Returns the records to write (see {@link JobLedger.takeChanges}). They must be saved before the next call. */
  takeChanges(): QueueRecord[] {
    this.#afterSave.beginSave()
    return this.ledgers.flatMap((ledger) => ledger.takeChanges())
  }

  /**
   * Called when the records from {@link takeChanges} are committed to the log.
   * @returns whether there is more work to do now.
   */
  onSaved(): boolean {
    return this.#afterSave.completeSave()
  }

  /** Handles expired deadlines and delivers all deliverable jobs. */
  run(nowMs: number): DispatchEffects {
    this.#restored.advance()
    this.#locks.handleDue(nowMs)
    if (this.#backlog.sweep(nowMs)) {
      this.#redeliveries.prune()
      this.#isolation.suspects.prune()
    }
    this.#parking?.run(nowMs)
    this.#fair?.run(nowMs)
    if ((this.#keyed ?? this.#fair) === null) this.#openFormerSurplus()
    this.#assigner.run(nowMs)
    if (this.#keyed?.isRestored) this.#keyed.windows.rescan(this.#selection!.isWaiting)
    this.#surplusChecks.run(nowMs)
    if (!this.#redeliveries.has(null)) this.#deferred.loadNext()
    this.#reportIfStopped()
    const { dead, discarded } = this.#transitions.takeFailed()
    return {
      dead,
      discarded,
      needingContent: this.#open.takeLoadRequests(),
      unreadJobCheckId: this.#selection?.takeConfirmationRequest() ?? null,
    }
  }

  /** Delivers the surplus that is left from another order. */
  #openFormerSurplus(): void {
    const open = this.#open
    for (const [partition, { surplus }] of open.ledgers.entries())
      while (surplus.count > 0 && open.hasCapacity(partition)) open.openSurplusPage(partition)
  }

  #reportIfStopped(): void {
    if (this.waitingWorkerCount === 0) return
    const open = this.#open
    for (const partition of open.ledgers.keys()) {
      const isStopped = !open.hasCapacity(partition) && this.#backlog.newJobs.jobsOf(partition).length > 0
      if (isStopped) reportCapacity('open-jobs', open.name)
    }
  }

  /** Throws InvariantError when the state is malformed. */
  checkInvariants(): void {
    this.#open.checkInvariants()
  }
}
