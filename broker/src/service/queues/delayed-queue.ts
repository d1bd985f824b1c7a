/**
 * One queue's jobs that are to be put later, while this broker coordinates the group with the queue's name.
 *
 * ```
 *  due ─► dispatch written (which jobs, producer, sequence) ─► batch in the queue ─► jobs and dispatch removed
 * ```
 * While more is due, the last write for one batch is also the first for the next.
 *
 * A new coordinator repeats the dispatch that it finds, and the queue's partition knows the sequence: each job is there once. What changes
 * jobs that may be due is done one after the other, so that none is put that was taken back before.
 */
import { randomUUID } from 'node:crypto'
import { type ErrorName, isStratalogError, partitionForKey, StratalogError, withResolvers } from '@stratalog/proto'
import type { ProducerIdentity } from '../../controller/controller-client.ts'
import type { ActiveCoordinator } from '../../coordinator/active-coordinator.ts'
import type { DelayedJob, DelayedRecord, JobDispatch } from '../../coordinator/consumer-groups/group-records.ts'
import type { DueJob } from '../../coordinator/group-record-store.ts'
import type { DelayedJobTime } from '../../coordinator/group-rows.ts'
import { type Clock, pauseOn } from '../../runtime/clock.ts'
import type { TopicLookup } from '../topic-lookup.ts'
import type { BatchAppend } from './batch-append.ts'
import {
  type DelayedJobImport,
  type DelayedJobPage,
  type ImportProgress,
  planImport,
  readPage,
} from './delayed-job-backup.ts'
import { buildJobBatch } from './delayed-job-check.ts'
import { JobCount } from './job-count.ts'
import { ID_ONLY, nextRunMs } from './job-times.ts'
import type { ScheduleOwners } from './schedule-owners.ts'

export interface NewDelayedJob extends Omit<DelayedJob, 'keepsId' | 'isPut'> {
  /** ms since 1970. */
  readonly dueMs: number
  /** Null = a new one. */
  readonly jobId: string | null
  /** Whether it is dropped when one with its id was put lately. */
  readonly unlessPut: boolean
}

export interface DelayedQueueOptions {
  readonly lookup: Pick<TopicLookup, 'topic'>
  /** Asks the controller, as this broker may not know yet of a queue that is new. */
  readonly isDeleted: (queue: string) => Promise<boolean>
  readonly appender: Pick<BatchAppend, 'append'>
  readonly newProducer: () => Promise<ProducerIdentity>
  /** Puts jobs that the queue does not take, such as those that are too large for it, to its dead letters. */
  readonly giveUp: (queue: string, jobs: readonly DueJob[], error: StratalogError) => Promise<void>
  readonly scheduleOwners: Pick<ScheduleOwners, 'mayRun' | 'charge'>
  readonly clock: Clock
  readonly warn: (error: unknown, text: string) => void
}

const TOGETHER_MAX = 2000
const TOGETHER_BYTES_MAX = 1024 * 1024
const RETRY_MS = 200
/** For how long whoever puts a job that is due waits until it is in the queue. */
const PUT_WAIT_MS = 5000
/** For how long no other job gets the id of one that was put. */
const ID_KEPT_MS = 5 * 60_000
/** The batch was not written, and would not be with this producer: another one writes it. */
const OTHER_PRODUCER: ReadonlySet<ErrorName> = new Set([
  'INVALID_PRODUCER_EPOCH',
  'OUT_OF_ORDER_SEQUENCE_NUMBER',
] as const)

interface Change {
  readonly removed?: readonly DueJob[]
  readonly added?: readonly DueJob[]
  /** Null = it is complete. */
  readonly dispatch?: JobDispatch | null
}

const NO_CHANGE: Change = {}

interface NamedJob {
  readonly job: DueJob
  /** See {@link NewDelayedJob}. */
  readonly unlessPut: boolean
}

interface Addition {
  readonly jobs: readonly NamedJob[]
  readonly resolve: () => void
  readonly reject: (error: unknown) => void
}

interface Removal {
  readonly names: ReadonlySet<string>
  /** The store has it. */
  isApplied: boolean
}

export class DelayedQueue {
  readonly #queue: string
  readonly #active: ActiveCoordinator
  readonly #options: DelayedQueueOptions
  readonly #count: JobCount
  /** Of jobs that the store may still have. */
  #removals: Removal[] = []
  /** The last step of those that exclude each other. */
  #lastStep: Promise<unknown> = Promise.resolve()
  /** Steps that have not begun. */
  #waitingSteps = 0
  /** What waits until a job is put, by its name. */
  readonly #gone = new Map<string, () => void>()
  /** Of jobs with ids, which wait for a step. */
  readonly #additions: Addition[] = []
  /** Whether what a former coordinator, or a failure, has left is complete. */
  #isWhole = false
  #isPutting = false
  #isLooking = false
  #nextDueMs = 0
  /** See DueQuery. */
  #from: string | null = null
  /** Jobs with times up to here were found, unless they came later. */
  #lookedUntilMs = 0
  #lateCount = 0
  /** One by one while there are some that the queue does not take. */
  #togetherMax = TOGETHER_MAX
  /** And their next sequences, by partition of the topic with this id. */
  #producers = new Map<string, { readonly producerId: number; readonly sequence: number }>()

  constructor(queue: string, active: ActiveCoordinator, options: DelayedQueueOptions) {
    this.#queue = queue
    this.#active = active
    this.#options = options
    this.#count = new JobCount(() => this.#storedIds())
    this.#count.begin()
  }

  /** How many there are. Errors: StoreError. */
  count(): Promise<number> {
    return this.#count.get()
  }

  /**
   * Resolves with their ids when they are committed, and those that are due are in the queue, as a rule. One with the id of a job that still
   * waits replaces it. Errors: those of the coordinator; NETWORK_EXCEPTION, after which they may be there.
   */
  async add(jobs: readonly NewDelayedJob[]): Promise<readonly string[]> {
    const named = jobs.map(({ jobId, dueMs, unlessPut: _, ...value }) => {
      return {
        groupId: this.#queue,
        jobId: jobId ?? randomUUID(),
        dueMs,
        value: { ...value, keepsId: jobId !== null, isPut: false },
      }
    })
    const nowMs = this.#options.clock.nowMs()
    const put = Promise.all(named.filter(({ dueMs }) => dueMs <= nowMs).map((job) => this.#whenGone(job)))
    if (jobs.every(({ jobId }) => jobId === null)) await this.#save({ added: named })
    else await this.#addNamed(named.map((job, i) => ({ job, unlessPut: jobs[i]!.unlessPut })))
    await put
    return named.map(({ jobId }) => jobId)
  }

  /** Resolves when a job is put, dropped or replaced, or after a while: it is stored, and put as soon as the queue takes it. */
  async #whenGone(job: DueJob): Promise<void> {
    const { promise, resolve } = withResolvers<void>()
    const name = nameOf(job)
    const cancel = this.#options.clock.schedule(PUT_WAIT_MS, resolve)
    this.#gone.set(name, resolve)
    await promise
    cancel()
    if (this.#gone.get(name) === resolve) this.#gone.delete(name)
  }

  /** All that come while others are being stored go into the next step together. */
  async #addNamed(jobs: readonly NamedJob[]): Promise<void> {
    const { promise, resolve, reject } = withResolvers<void>()
    this.#additions.push({ jobs, resolve, reject })
    if (this.#additions.length === 1) {
      let additions: Addition[] = []
      this.#alone(() => {
        additions = this.#additions.splice(0)
        return this.#replace(additions.flatMap((addition) => addition.jobs))
      }).then(
        () => {
          for (const addition of additions) addition.resolve()
        },
        (error: unknown) => {
          // The step may not have begun.
          for (const addition of additions.length > 0 ? additions : this.#additions.splice(0)) addition.reject(error)
        },
      )
    }
    await promise
  }

  /** @returns whether it was still to be put. Errors: those of the coordinator. */
  async cancel(jobId: string): Promise<boolean> {
    return await this.#alone(async () => {
      const job = await this.#find(jobId)
      if (job === null || job.value.isPut) return false
      await this.#save({ removed: [job] })
      return true
    })
  }

  /** Runs as a step, so every job that the page lacks because it was due is already in the queue. Errors: those of the coordinator. */
  async export(afterId: string): Promise<DelayedJobPage> {
    return await this.#alone(async () => {
      await this.#active.whenApplied()
      return await readPage(this.#active.store, this.#queue, afterId)
    })
  }

  /** Errors: those of {@link planImport} and of the coordinator. */
  async import(request: DelayedJobImport): Promise<ImportProgress> {
    return await this.#alone(async () => {
      await this.#active.whenApplied()
      const plan = await planImport(this.#active.store, this.#queue, request, this.#options.clock.nowMs())
      await this.#save(plan)
      return plan.progress
    })
  }

  /** Puts what is due. */
  async putDue(): Promise<void> {
    const { clock, warn } = this.#options
    if (this.#isPutting || this.#nextDueMs > clock.nowMs()) return
    this.#isPutting = true
    try {
      while (this.#nextDueMs <= clock.nowMs()) await this.#alone(() => this.#putSome())
    } catch (error) {
      // The next coordinator goes on, or this one soon.
      if (!isStratalogError(error)) warn(error, 'jobs whose time has come could not be put into their queue')
      this.#nextDueMs = clock.nowMs() + RETRY_MS
    } finally {
      this.#isPutting = false
    }
  }

  /** Of jobs with the same id the last one stays. */
  async #replace(named: readonly NamedJob[]): Promise<void> {
    const jobs = new Map(named.map(({ job }) => [job.jobId, job]))
    const wanted = new Set(named.filter(({ unlessPut }) => !unlessPut).map(({ job }) => job.jobId))
    const former = await Promise.all(Array.from(jobs.keys(), (jobId) => this.#find(jobId)))
    const known = former.filter((job) => job !== null)
    const dropped = new Set(
      known.filter(({ jobId, value }) => value.isPut && !wanted.has(jobId)).map((job) => job.jobId),
    )
    const removed = known.filter(({ jobId }) => !dropped.has(jobId))
    await this.#save({ removed, added: [...jobs.values()].filter(({ jobId }) => !dropped.has(jobId)) })
    for (const { job } of named)
      if (dropped.has(job.jobId) || jobs.get(job.jobId) !== job) this.#gone.get(nameOf(job))?.()
  }

  /** In a step. Null for one that is not known. */
  async #find(jobId: string): Promise<DueJob | null> {
    await this.#active.whenApplied()
    return await this.#active.store.delayedJob({ groupId: this.#queue, jobId })
  }

  /** Runs a step when those before it are over. */
  async #alone<Result>(step: () => Promise<Result>): Promise<Result> {
    this.#waitingSteps++
    const run = this.#lastStep.then(async () => {
      this.#waitingSteps--
      if (!this.#isWhole) await this.#complete()
      this.#isWhole = false
      const result = await step()
      this.#isWhole = true
      return result
    })
    this.#lastStep = run.catch(() => undefined)
    return await run
  }

  /** Repeats what a former coordinator has begun. */
  async #complete(): Promise<void> {
    const { store } = this.#active
    await this.#active.whenApplied()
    const dispatch = await store.dispatch(this.#queue)
    if (dispatch === null) return
    const found = await Promise.all(dispatch.jobIds.map((jobId) => store.delayedJob({ groupId: this.#queue, jobId })))
    const jobs = found.filter((job) => job !== null)
    await this.#save(await this.#put(dispatch, jobs, true))
  }

  /** Puts batch after batch until nothing more is due or another step waits. */
  async #putSome(): Promise<void> {
    const { clock } = this.#options
    let change = NO_CHANGE
    do change = await this.#putNext(change)
    while (this.#nextDueMs <= clock.nowMs() && this.#waitingSteps === 0)
    await this.#save(change)
  }

  /** @param former what is still to be saved of the last batch. @returns the same of this one. */
  async #putNext(former: Change): Promise<Change> {
    const over = new Set(former.removed?.map(nameOf))
    const nowMs = this.#options.clock.nowMs()
    this.#isLooking = true
    this.#lookedUntilMs = Math.max(nowMs, this.#lookedUntilMs)
    this.#nextDueMs = Number.POSITIVE_INFINITY
    const lateCount = this.#lateCount
    const due = await this.#active.store
      .dueJobs({
        ...{ groupId: this.#queue, untilMs: nowMs, countMax: this.#togetherMax, from: this.#from },
        isOver: (job) => over.has(nameOf(job)) || this.#removals.some(({ names }) => names.has(nameOf(job))),
      })
      .finally(() => {
        this.#isLooking = false
        this.#forgetRemovals()
      })
    if (this.#lateCount === lateCount) this.#from = due.from
    this.#nextDueMs = Math.min(this.#nextDueMs, due.nextDueMs ?? Number.POSITIVE_INFINITY)
    const put = due.jobs.filter(({ value }) => value.isPut)
    const waiting = due.jobs.filter(({ value }) => !value.isPut)
    const change = put.length === 0 ? former : withRemoved(former, put)
    return waiting.length === 0 ? change : await this.#putWaiting(change, waiting)
  }

  async #putWaiting(former: Change, due: readonly DueJob[]): Promise<Change> {
    const { clock, lookup, isDeleted, scheduleOwners } = this.#options
    const topic = await lookup.topic(this.#queue).catch((error: unknown) => {
      if (isStratalogError(error, 'UNKNOWN_TOPIC_OR_PARTITION')) return null
      throw error
    })
    if (topic === null) {
      if (await isDeleted(this.#queue)) return withRemoved(former, due)
      this.#nextDueMs = clock.nowMs() + RETRY_MS
      return former
    }
    const denied = due.filter(({ value }) => !scheduleOwners.mayRun(this.#queue, value))
    if (denied.length > 0) return await this.#skip(former, denied)
    const { partitions, configs } = topic
    const partitionOf = ({ value: { key, priority } }: DueJob): number => {
      if (configs.get('queue.priorities') === 'yes') return priority
      return key === null ? 0 : partitionForKey(key, partitions.length)
    }
    const partition = partitionOf(due[0]!)
    const jobs = withinBytes(due.filter((job) => partitionOf(job) === partition))
    if (jobs.length < due.length) this.#nextDueMs = clock.nowMs()
    return await this.#dispatch(former, { topicId: topic.topicId, partition }, jobs)
  }

  /** Advances schedules to their next run without writing a job. */
  async #skip(former: Change, jobs: readonly DueJob[]): Promise<Change> {
    await this.#save(former)
    await this.#save(this.#afterRun(jobs))
    this.#nextDueMs = this.#options.clock.nowMs()
    return NO_CHANGE
  }

  /** Removes jobs that have run. A schedule whose owner is over its quota omits the runs until the owner is within it again. */
  #afterRun(jobs: readonly DueJob[]): Change {
    const { clock, scheduleOwners } = this.#options
    const nowMs = clock.nowMs()
    const added = jobs.map((job) => nextOf(job, nowMs + scheduleOwners.charge(job.value))).filter((job) => job !== null)
    const waitingIds = new Set(added.filter(({ value }) => !value.isPut).map(({ jobId }) => jobId))
    for (const { jobId } of jobs) if (!waitingIds.has(jobId)) this.#count.put(jobId)
    return { removed: jobs, added }
  }

  async #dispatch(
    former: Change,
    { topicId, partition }: Pick<JobDispatch, 'topicId' | 'partition'>,
    jobs: readonly DueJob[],
  ): Promise<Change> {
    const target = targetOf({ topicId, partition })
    let producer = this.#producers.get(target)
    if (producer === undefined) {
      producer = { producerId: (await this.#options.newProducer()).producerId, sequence: 0 }
      this.#producers.set(target, producer)
    }
    const dispatch = { topicId, partition, ...producer, jobIds: jobs.map(({ jobId }) => jobId) }
    await this.#save({ ...former, dispatch })
    return await this.#put(dispatch, jobs, false)
  }

  /** Puts jobs into the queue. @param isRepeat whether they may be there. @returns what is to be saved then. */
  async #put(dispatch: JobDispatch, jobs: readonly DueJob[], isRepeat: boolean): Promise<Change> {
    const { clock, giveUp } = this.#options
    const error = jobs.length === 0 ? null : await this.#append(dispatch, jobs, isRepeat)
    if (error !== null && (error.code === 'QUEUE_FULL' || OTHER_PRODUCER.has(error.code))) {
      if (error.code !== 'QUEUE_FULL') this.#producers.delete(targetOf(dispatch))
      this.#nextDueMs = clock.nowMs() + RETRY_MS
      return { dispatch: null }
    }
    if (error !== null && error.code !== 'UNKNOWN_TOPIC_ID' && jobs.length > 1) {
      this.#togetherMax = 1
      this.#nextDueMs = 0
      return { dispatch: null }
    }
    this.#togetherMax = Math.min(TOGETHER_MAX, this.#togetherMax * 2)
    if (error !== null && error.code !== 'UNKNOWN_TOPIC_ID') await giveUp(this.#queue, jobs, error)
    const change = { ...this.#afterRun(jobs), dispatch: null }
    if (error !== null) {
      // At once, so that hardly any dead letter is there twice after a failure.
      await this.#save(change)
      return NO_CHANGE
    }
    const sequence = (dispatch.sequence + dispatch.jobIds.length) % 2 ** 31
    this.#producers.set(targetOf(dispatch), { producerId: dispatch.producerId, sequence })
    return change
  }

  /** Null when it is written, now or before; else why it will not be. */
  async #append(
    { topicId, partition, producerId, sequence }: JobDispatch,
    jobs: readonly DueJob[],
    isRepeat: boolean,
  ): Promise<StratalogError | null> {
    const { appender, clock } = this.#options
    const records = jobs.map(({ value }) => value)
    const batch = buildJobBatch(records, clock.nowMs(), producerId, sequence)
    for (let mayBeThere = isRepeat; ; ) {
      try {
        await appender.append({ topic: this.#queue, topicId, partition }, batch)
        return null
      } catch (error) {
        if (!isStratalogError(error)) throw error
        if (error.code === 'DUPLICATE_SEQUENCE_NUMBER') return null
        // An attempt without an answer may still be on its way, whatever is answered to the next one.
        if (!error.retriable || OTHER_PRODUCER.has(error.code)) return error
        if (error.code === 'QUEUE_FULL' && !mayBeThere) return error
        if (error.code !== 'QUEUE_FULL') mayBeThere = true
        await pauseOn(clock, RETRY_MS)
        // The next coordinator repeats it.
        if (this.#active.isOver) throw new StratalogError('NOT_COORDINATOR')
      }
    }
  }

  async #save({ removed = [], added = [], dispatch }: Change): Promise<void> {
    const active = this.#active
    const records: DelayedRecord[] = [
      ...removed.map((job) => ({ type: 'delayed-job', ...job, value: null }) as const),
      ...added.map((job) => ({ type: 'delayed-job', ...job }) as const),
    ]
    if (dispatch !== undefined) records.push({ type: 'job-dispatch', groupId: this.#queue, value: dispatch })
    if (records.length === 0) return
    if (active.isOver) throw new StratalogError('NOT_COORDINATOR')
    try {
      await active.run(this.#queue, (shard, nowMs) => shard.queues.save(this.#queue, records, nowMs))
    } catch (error) {
      if (!isStratalogError(error, 'NOT_COORDINATOR')) throw error
      const text = `the coordinator of ${this.#queue} has changed meanwhile: what it was asked for may be done`
      throw new StratalogError('NETWORK_EXCEPTION', text)
    }
    for (const job of removed) {
      if (!job.value.isPut) this.#count.changed(job.jobId, false)
      this.#gone.get(nameOf(job))?.()
    }
    for (const { jobId, value } of added) if (!value.isPut) this.#count.changed(jobId, true)
    const removal = { names: new Set(removed.map(nameOf)), isApplied: false }
    if (removed.length > 0) this.#removals.push(removal)
    const firstDueMs = Math.min(...added.map(({ dueMs }) => dueMs))
    void active.whenApplied().then(() => {
      removal.isApplied = true
      this.#forgetRemovals()
      if (firstDueMs <= this.#lookedUntilMs) this.#lookFromStart()
      this.#nextDueMs = Math.min(this.#nextDueMs, firstDueMs)
      return this.putDue()
    })
  }

  /** Those that the store has, unless a look under way began before. */
  #forgetRemovals(): void {
    if (!this.#isLooking) this.#removals = this.#removals.filter(({ isApplied }) => !isApplied)
  }

  #lookFromStart(): void {
    this.#from = null
    this.#lateCount++
  }

  async *#storedIds(): AsyncGenerator<string> {
    await this.#active.whenApplied()
    yield* this.#active.store.delayedJobIds(this.#queue)
  }
}

function withRemoved(change: Change, removed: readonly DueJob[]): Change {
  return { ...change, removed: [...(change.removed ?? []), ...removed] }
}

function nameOf({ dueMs, jobId }: Pick<DelayedJobTime, 'dueMs' | 'jobId'>): string {
  return `${dueMs}/${jobId}`
}

function targetOf({ topicId, partition }: Pick<JobDispatch, 'topicId' | 'partition'>): string {
  return `${topicId}-${partition}`
}

/** What stays of a job that is put: its next time, or its id for a while. */
function nextOf({ value, ...job }: DueJob, nowMs: number): DueJob | null {
  const dueMs = nextRunMs(value, job.dueMs, nowMs)
  if (dueMs !== null) return { ...job, dueMs, value }
  return value.keepsId ? { ...job, dueMs: nowMs + ID_KEPT_MS, value: ID_ONLY } : null
}

function withinBytes(jobs: readonly DueJob[]): DueJob[] {
  let bytes = 0
  return jobs.filter(({ value }, index) => {
    bytes += value.value?.length ?? 0
    return index === 0 || bytes <= TOGETHER_BYTES_MAX
  })
}
