/**
 * A queue and a group that works on it, on the group's coordinator: reads the log ahead of the workers, and writes what they say.
 *
 * ```
 *  partitions ─ read ─► JobDispatch ─ deliver ─► workers
 *                          ▲  │                    │
 *                          │  └ ledgers' changes ─ save (group's log) ─► answers
 *                          └────────── settle ◄────┘
 * ```
 * What workers say while one save is under way goes into the next one together. When a save fails, or the coordinator changes, the queue
 * ends: its workers go to the next coordinator, and what they had comes again.
 */
import { InvariantError, isStratalogError, StratalogError, withResolvers } from '@stratalog/proto'
import type { GroupStart } from '../../config/group-settings.ts'
import type { ActiveCoordinator } from '../../coordinator/active-coordinator.ts'
import { type PartitionPosition, partitionPosition } from '../../coordinator/consumer-groups/queue-positions.ts'
import { JobDispatch } from '../../coordinator/queues/job-dispatch.ts'
import { JobLedger } from '../../coordinator/queues/job-ledger.ts'
import type {
  DeadJob,
  Delivery,
  GroupControls,
  JobContent,
  JobPage,
  JobPlace,
  JobQuery,
  JobResult,
  JobStatus,
  QueueRules,
  WorkerOptions,
} from '../../coordinator/queues/queue-types.ts'
import { Worker } from '../../coordinator/queues/waiting-workers.ts'
import { type Clock, MonotonicTime } from '../../runtime/clock.ts'
import { Burials, type BurialsOptions } from './burials.ts'
import { ConfirmedLead } from './confirmed-lead.ts'
import { JobListing } from './job-listing.ts'
import { JobReader, type QueueTopic, type ReadJobs, type ReadRecords } from './job-reader.ts'
import { QueueSaves } from './queue-saves.ts'
import type { JobsWanted, PartitionProgress, QueueStats } from './queue-stats.ts'
import { QueueView } from './queue-view.ts'

export type { PartitionProgress, QueueStats } from './queue-stats.ts'

export interface QueueOptions extends Pick<BurialsOptions, 'bury'> {
  readonly topic: QueueTopic
  readonly groupId: string
  readonly active: ActiveCoordinator
  readonly rules: QueueRules
  /** Default: none. */
  readonly controls?: GroupControls
  readonly read: ReadRecords
  /** A failed job was finished without a dead letter. */
  readonly onDiscarded?: (job: DeadJob) => void
  readonly clock: Clock
  readonly random: () => number
  /** What should not happen, such as a partition that ends before the jobs that were handed out. */
  readonly warn: (error: unknown, text: string) => void
}

const READ_COUNT_MAX = 1000
const READ_WAIT_MS = 25_000
const RETRY_PAUSE_MS = 200
const BURY_WAIT_MS = 1000
/** A wait is extended by so much at most, in steps, until the queue has looked for jobs: one of 0 ms gets those that are there. */
const LOOK_MS_MAX = 2000
const LOOK_STEP_MS = 5
/** The wait of a worker that is over its quota is extended likewise, because an empty response would report an empty queue. */
const THROTTLED_MS_MAX = 30_000
const THROTTLED_STEP_MS = 250

export class Queue {
  readonly #options: QueueOptions
  readonly #time: MonotonicTime
  readonly #ledgers: readonly JobLedger[]
  readonly #dispatch: JobDispatch
  readonly #reader: JobReader
  readonly #workers = new Set<Worker>()
  readonly #saves = new QueueSaves(
    () => this.#writeChanges(),
    () => this.#onSaved(),
  )
  readonly #closing = new AbortController()
  readonly #burials: Burials
  readonly #view: QueueView
  readonly #listing: JobListing
  #controls: GroupControls | undefined
  readonly #lead: ConfirmedLead
  /** Where reading goes on, by partition. */
  readonly #positions: number[]
  #cancelTimer: (() => void) | null = null
  #timerAtMs = Number.POSITIVE_INFINITY
  /** Partitions whose new jobs are being read. */
  readonly #reading = new Set<number>()
  #isGathering = false
  /** Whoever only looks at the queue leaves no trace. */
  #hasBegun = false
  /** The first read of the topic, which does not wait for jobs, is over. */
  #hasRead = false
  /** Jobs are handed out when a majority has confirmed this coordinator. */
  #awaitsLead = false
  #beginning: Promise<void> | null = null
  #lastUsedMs: number

  private constructor(options: QueueOptions, ledgers: readonly JobLedger[]) {
    const { active, rules, random, clock } = options
    this.#options = options
    this.#time = new MonotonicTime(clock)
    this.#lastUsedMs = this.#time.nowMs()
    this.#ledgers = ledgers
    this.#reader = new JobReader(options, this.#closing.signal)
    const { epoch } = active
    this.#view = new QueueView({ ledgers, epoch, reader: this.#reader, isClosed: () => this.isClosed })
    this.#listing = new JobListing({ ledgers, epoch, reader: this.#reader, time: this.#time })
    this.#controls = options.controls
    this.#positions = ledgers.map(({ nextOffset }) => nextOffset)
    const staged = active.stagedJobs.ofTopic(options.groupId, options.topic.topicId)
    this.#dispatch = new JobDispatch({ ledgers, epoch, rules, random, staged })
    this.#lead = new ConfirmedLead(
      (confirmed) => active.confirmLeadership(confirmed),
      clock,
      () => this.#run(),
    )
    this.#burials = new Burials({
      ...options,
      read: async ({ partition, offset }) => {
        const found = await this.#contentsFrom(partition, offset)
        return found === null ? undefined : (found.contents.get(offset) ?? null)
      },
      onBuried: (dead) => {
        this.#dispatch.buried(dead)
        this.#run()
      },
      pause: (ms) => this.#pause(ms),
      isOver: () => this.isClosed,
    })
    active.onEnd((error) => this.close(error))
  }

  /** Errors: INCONSISTENT_GROUP_PROTOCOL for a group that reads topics; those of the coordinator. */
  static async open(options: QueueOptions): Promise<Queue> {
    const { active, groupId, topic } = options
    const { topicId, partitionCount } = topic
    const progress = await active.run(groupId, (shard) => shard.queues.progress(groupId, topicId, partitionCount))
    const ledgers = progress.map((each, partition) => new JobLedger({ groupId, topicId, partition }, each, 0))
    return new Queue(options, ledgers)
  }

  /**
   * To be called before anybody works on it: from then on the group is one that works on queues. Errors: as of {@link settle}, and of
   * partitions that do not say where they end. @param start for a group that has not begun with the topic.
   */
  async begin(start: GroupStart = 'earliest'): Promise<void> {
    if (this.#hasBegun) return
    this.#beginning ??= this.#begin(start).finally(() => {
      this.#beginning = null
    })
    await this.#beginning
  }

  async #begin(start: GroupStart): Promise<void> {
    // Partitions that were added later are read from their beginning.
    if (start !== 'earliest' && this.#ledgers.every(({ isNew }) => isNew)) {
      const offsets = start === 'latest' ? await this.#reader.ends() : await this.#reader.offsetsSince(start.lastMs)
      for (const [partition, offset] of offsets.entries()) this.#skipTo(partition, offset)
    }
    await this.#saves.run()
    this.#hasBegun = true
    this.#run()
  }

  get isClosed(): boolean {
    return this.#closing.signal.aborted
  }

  /** For how long nobody has wanted or had a job. */
  get idleMs(): number {
    const isUsed = this.#workers.size > 0 || this.#dispatch.takenCount > 0
    if (isUsed) this.#lastUsedMs = this.#time.nowMs()
    return this.#time.nowMs() - this.#lastUsedMs
  }

  join(options: WorkerOptions): Worker {
    if (this.isClosed) throw this.#closing.signal.reason
    const worker = new Worker(options)
    this.#workers.add(worker)
    return worker
  }

  leave(worker: Worker): void {
    if (!this.#workers.delete(worker)) return
    this.#dispatch.remove(worker, this.#time.nowMs())
    this.#run()
  }

  /** See {@link JobDispatch.want}. */
  want(worker: Worker, count: number, aheadCount = 0): void {
    this.#dispatch.want(worker, count, aheadCount)
    this.#run()
  }

  /** Hands out jobs after the budget of a worker has regained capacity. */
  resume(): void {
    this.#run()
  }

  /** The worker wants no more jobs than it has. */
  stop({ claim, aheadClaim }: Worker): void {
    this.#dispatch.withdraw(claim)
    this.#dispatch.withdraw(aheadClaim)
  }

  /** Some jobs at once; none when there is none in time. @param signal ends the wait. @param partitions null = any. */
  async take(
    worker: Worker,
    count: number,
    waitMs: number,
    signal: AbortSignal,
    partitions: ReadonlySet<number> | null = null,
  ): Promise<readonly Delivery[]> {
    const { promise, resolve } = withResolvers<readonly Delivery[]>()
    const end = this.request(worker, { count, waitMs, partitions }, resolve)
    signal.addEventListener('abort', end, { once: true })
    try {
      return await promise
    } finally {
      signal.removeEventListener('abort', end)
    }
  }

  /** As {@link take}. @param answer is called once, during this call if there are jobs. @returns ends the wait. */
  request(
    worker: Worker,
    { count, waitMs, partitions = null }: JobsWanted,
    answer: (deliveries: readonly Delivery[]) => void,
  ): () => void {
    let isAnswered = false
    let cancelTimer: (() => void) | null = null
    const answerOnce = (deliveries: readonly Delivery[]): void => {
      if (isAnswered) return
      isAnswered = true
      cancelTimer?.()
      answer(deliveries)
    }
    const claim = this.#dispatch.take(worker, count, answerOnce, partitions)
    const end = (): void => {
      if (!isAnswered) this.#dispatch.withdraw(claim)
      answerOnce([])
    }
    const endAfter = (delayMs: number, extendedMs: number): void => {
      cancelTimer = this.#options.clock.schedule(delayMs, () => {
        const isThrottled = worker.options.budget?.hasCapacity() === false
        // Its capacity may have returned since jobs were last handed out.
        if (worker.options.budget !== undefined) this.#run()
        const hasLooked = this.#hasRead && !this.#awaitsLead
        if (isAnswered || this.isClosed) end()
        else if (isThrottled && extendedMs < THROTTLED_MS_MAX)
          endAfter(THROTTLED_STEP_MS, extendedMs + THROTTLED_STEP_MS)
        else if (hasLooked || extendedMs >= LOOK_MS_MAX) end()
        else endAfter(LOOK_STEP_MS, extendedMs + LOOK_STEP_MS)
      })
    }
    this.#run()
    if (!isAnswered) endAfter(waitMs, 0)
    return end
  }

  /** Jobs are handed out once for all that a worker says at the same time. */
  together(say: () => void): void {
    this.#isGathering = true
    try {
      say()
    } finally {
      this.#isGathering = false
      this.#run()
    }
  }

  extendAll(worker: Worker): void {
    this.#dispatch.extendAll(worker, this.#time.nowMs())
  }

  /**
   * Resolves when what was said is committed. One for each result: null, LOCK_LOST, INVALID_REQUEST; for jobs of a transaction also
   * CONCURRENT_TRANSACTIONS, PRODUCER_FENCED, OVERLOADED. Rejects when the queue ends.
   * @param mayDeadLetter see {@link JobDispatch.settle}.
   */
  async settle(
    results: readonly JobResult[],
    mayDeadLetter?: WorkerOptions['mayDeadLetter'],
  ): Promise<readonly (StratalogError | null)[]> {
    const nowMs = this.#time.nowMs()
    const errors = results.map(
      (result) => this.#refusalOf(result) ?? this.#dispatch.settle(result, nowMs, mayDeadLetter),
    )
    await this.#saved()
    return errors
  }

  #refusalOf({ outcome }: JobResult): StratalogError | null {
    const { active, groupId } = this.#options
    return outcome.kind === 'stage' ? active.stagedJobs.check(groupId, outcome.transaction) : null
  }

  /** See {@link JobDispatch.endStaged}. Resolves when what has become of the jobs is committed. */
  async endStaged(producerId: number, raisedEpoch: number, outcome: 'commit' | 'abort'): Promise<void> {
    this.#dispatch.endStaged(producerId, raisedEpoch, outcome)
    await this.#saved()
  }

  /** Resolves when all that has changed is in the log, and does what can be done now. */
  async #saved(): Promise<void> {
    // What is repeated may still be on its way there.
    const isUnsaved = this.#saves.isRunning || this.#dispatch.hasChanges
    const saved = isUnsaved ? this.#saves.run() : null
    this.#run()
    await saved
  }

  /** Resolves when jobs that have failed are with the dead letters, or after a while: they will be. */
  whenBuried(): Promise<void> {
    return this.#burials.settled(BURY_WAIT_MS)
  }

  /** For backlogs. Does no I/O. */
  snapshot(): { partitions: readonly PartitionPosition[]; workerCount: number; waitingWorkerCount: number } {
    const nowMs = this.#time.nowMs()
    const partitions = this.#ledgers.map((ledger) => partitionPosition(ledger.nextOffset, ledger.openJobs(), nowMs))
    return { partitions, workerCount: this.#workers.size, waitingWorkerCount: this.#dispatch.waitingCount }
  }

  /** By partition: everything below is done. */
  firstOpenOffsets(): readonly number[] {
    return this.#ledgers.map(({ firstOpenOffset }) => firstOpenOffset)
  }

  /** By partition. */
  progress(): Promise<readonly PartitionProgress[]> {
    return this.#view.progress()
  }

  describe(): Promise<QueueStats> {
    return this.#view.describe(this.#dispatch, this.#time.nowMs())
  }

  /** The first jobs that are not done, of each partition in turn. */
  peek(count: number): Promise<readonly Delivery[]> {
    return this.#view.peek(count)
  }

  /** Changes nothing. Errors: those of partitions that cannot be read. */
  listJobs(query: JobQuery): Promise<JobPage> {
    return this.#listing.list(query)
  }

  /** Null for a job that is finished or unknown. Changes nothing. Errors: see {@link JobListing.find}. */
  findJob(id: string): Promise<JobStatus | null> {
    return this.#listing.find(id)
  }

  /**
   * Finishes a job for this group without a dead letter. Call {@link begin} first.
   * @returns false for a job that is finished or unknown. Errors: those of {@link findJob} and {@link settle}.
   */
  async removeJob(id: string): Promise<boolean> {
    const found = await this.findJob(id)
    const isRemoved = found !== null && this.#dispatch.removeJob(found.job)
    await this.#saved()
    return isRemoved
  }

  setControls(controls: GroupControls): void {
    this.#controls = controls
    this.#run()
  }

  /** Drops all jobs that are there now. */
  async purge(): Promise<void> {
    const ends = await this.#reader.ends()
    for (const [partition, end] of ends.entries()) this.#skipTo(partition, end)
    await this.#saves.run()
    this.#run()
  }

  /** The topic may have changed. */
  follow(rules: QueueRules, partitionCount: number): void {
    const isSame = rules.isByKey === this.#options.rules.isByKey && partitionCount === this.#ledgers.length
    if (isSame) this.#dispatch.rules = rules
    else this.close(new StratalogError('NOT_COORDINATOR', 'the queue has other partitions or another order: ask again'))
  }

  /** Workers get the error. */
  close(error: StratalogError): void {
    if (this.isClosed) return
    this.#closing.abort(error)
    this.#cancelTimer?.()
    for (const { options } of this.#workers) options.end(error)
    this.#workers.clear()
  }

  #run(): void {
    if (this.isClosed || !this.#hasBegun || this.#isGathering || this.#controls?.isPaused) return
    this.#awaitsLead = !this.#lead.isCertain()
    if (this.#awaitsLead) return
    const { dead, discarded, missing } = this.#dispatch.run(this.#time.nowMs())
    for (const job of dead) this.#burials.begin(job)
    for (const job of discarded) this.#options.onDiscarded?.(job)
    const { active, groupId } = this.#options
    for (const each of this.#dispatch.staged.takeAbandoned()) active.stagedJobs.abandon(groupId, each)
    if (missing.length > 0) void this.#load(missing)
    if (this.#dispatch.hasChanges) this.#saves.run().catch(() => undefined)
    void this.#readAhead()
    this.#setTimer()
  }

  #setTimer(): void {
    const atMs = this.#dispatch.nextDeadlineMs ?? Number.POSITIVE_INFINITY
    if (atMs >= this.#timerAtMs || this.isClosed) return
    this.#cancelTimer?.()
    this.#timerAtMs = atMs
    this.#cancelTimer = this.#options.clock.schedule(
      Math.min(MAX_TIMER_MS, Math.max(1, atMs - this.#time.nowMs())),
      () => {
        this.#timerAtMs = Number.POSITIVE_INFINITY
        this.#cancelTimer = null
        this.#run()
      },
    )
  }

  async #writeChanges(): Promise<void> {
    const { active, groupId, topic } = this.#options
    if (this.isClosed) throw this.#closing.signal.reason
    const records = this.#dispatch.takeChanges()
    const staged = this.#dispatch.staged.takeUnsaved(topic.topicId, this.#time.nowMs())
    const hasNews = records.length + staged.length > 0
    try {
      if (hasNews) await active.run(groupId, (shard, nowMs) => shard.queues.save(groupId, records, nowMs, staged))
    } catch (error) {
      if (error instanceof InvariantError) throw error
      const named = isStratalogError(error) ? error : new StratalogError('STORAGE_ERROR', undefined, { cause: error })
      // What is in memory is ahead of the log by an unknown part.
      this.close(named)
      throw named
    }
  }

  #onSaved(): void {
    if (this.#dispatch.saved()) this.#run()
  }

  /** Reads new jobs of partitions that have few in memory, unless that is under way. */
  async #readAhead(): Promise<void> {
    const isNeeded = (partition: number): boolean =>
      !this.#reading.has(partition) && this.#dispatch.needsMore(partition)
    const partitions = [...this.#ledgers.keys()].filter(isNeeded)
    if (partitions.length === 0) return
    for (const partition of partitions) this.#reading.add(partition)
    const limits = { count: READ_COUNT_MAX, waitMs: this.#hasRead ? READ_WAIT_MS : 0 }
    const answers = await this.#reader.read(partitions, this.#positions, limits)
    this.#hasRead = true
    const failed = partitions.filter((partition, place) => !this.#take(partition, answers[place]!))
    for (const partition of partitions) if (!failed.includes(partition)) this.#reading.delete(partition)
    this.#run()
    if (failed.length === 0) return
    await this.#pause(RETRY_PAUSE_MS)
    for (const partition of failed) this.#reading.delete(partition)
    this.#run()
  }

  /** @returns whether reading may go on at once. */
  #take(partition: number, { jobs, nextOffset, logStartOffset, error }: ReadJobs): boolean {
    if (error === null) {
      this.#dispatch.addFresh(partition, jobs)
      this.#positions[partition] = Math.max(this.#positions[partition]!, nextOffset)
      return true
    }
    if (error.code === 'OFFSET_OUT_OF_RANGE' && logStartOffset > this.#positions[partition]!) {
      this.#skipTo(partition, logStartOffset)
      return true
    }
    if (error.code === 'UNKNOWN_TOPIC_OR_PARTITION' || error.code === 'UNKNOWN_TOPIC_ID') this.close(error)
    else if (!error.retriable) this.#options.warn(error, 'the jobs of a queue cannot be read')
    return false
  }

  /** Contents of jobs that are to be repeated. */
  async #load(missing: readonly JobPlace[]): Promise<void> {
    const byPartition = new Map<number, number[]>()
    for (const { partition, offset } of missing) {
      byPartition.set(partition, [...(byPartition.get(partition) ?? []), offset])
    }
    for (const [partition, offsets] of byPartition) {
      offsets.sort((a, b) => a - b)
      while (offsets.length > 0 && !this.isClosed) {
        const found = await this.#contentsFrom(partition, offsets[0]!)
        if (found === null) {
          await this.#pause(RETRY_PAUSE_MS)
          continue
        }
        while (offsets.length > 0 && offsets[0]! < found.endOffset) {
          const offset = offsets.shift()!
          this.#dispatch.addMissing({ partition, offset }, found.contents.get(offset) ?? null)
        }
        this.#run()
      }
    }
  }

  /** Null when they cannot be read now. */
  async #contentsFrom(
    partition: number,
    offset: number,
  ): Promise<{ readonly contents: ReadonlyMap<number, JobContent>; readonly endOffset: number } | null> {
    const positions = this.#ledgers.map(() => offset)
    const [answer] = await this.#reader.read([partition], positions, { count: READ_COUNT_MAX, waitMs: 0 })
    if (answer === undefined) return null
    const { error, jobs, logStartOffset, nextOffset } = answer
    if (error?.code === 'OFFSET_OUT_OF_RANGE' && logStartOffset > offset) {
      return { contents: new Map(), endOffset: logStartOffset }
    }
    if (error !== null || nextOffset <= offset) return null
    return { contents: new Map(jobs.map((job) => [job.offset, job.content])), endOffset: nextOffset }
  }

  #skipTo(partition: number, offset: number): void {
    this.#dispatch.skipTo(partition, offset)
    this.#positions[partition] = Math.max(this.#positions[partition]!, offset)
  }

  async #pause(pauseMs: number): Promise<void> {
    await new Promise<void>((resolve) => {
      const cancel = this.#options.clock.schedule(pauseMs, resolve)
      this.#closing.signal.addEventListener(
        'abort',
        () => {
          cancel()
          resolve()
        },
        { once: true },
      )
    })
  }
}

/** Timers are not longer than 24 days. */
const MAX_TIMER_MS = 24 * 3_600_000
