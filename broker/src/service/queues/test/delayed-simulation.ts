/**
 * A seeded simulation of delayed jobs under faults: the coordinator changes, the topic is re-created, and appends to
 * the queue fail before or after they are written, or throw an unexpected error. The simulation checks these
 * invariants:
 *
 * - A job whose `add` was acknowledged is enqueued exactly once and not before its due time, however often its request
 *   was retried.
 * - Jobs with the same due time enter the queue in the order of their requests.
 * - A job is never enqueued after it was cancelled or replaced, or after its topic was deleted.
 * - If several jobs with the same id are added without a delay, exactly one of them is enqueued.
 * - A schedule runs once for each of its due times, however late, and continues when the faults end. Redeclaring the
 *   schedule, or adding a job with its id, does not change it.
 */
import assert from 'node:assert/strict'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { settled } from '@stratalog/test-support/manual-clock'
import { Random } from 'raft-ts/testing'
import type { AddedJobs, NewDelayedJob } from '../delayed-job-intake.ts'
import { DelayedJobsFixture, delayedJob, type EnqueuedJob, type Fault, QUEUE } from './later-jobs.ts'

const STEP_COUNT = 60
const RECOVERY_MS = 5000
const SCHEDULE_INTERVAL_MS = 1000
/** Due times are multiples of this step, so that many are equal. */
const DUE_STEP_MS = 250
const RETRY_MS = 30
const UNEXPECTED_ERROR_TEXT = 'the answer makes no sense'

interface SimJob {
  /** How often the topic had been re-created when the job was added. */
  readonly generation: number
  readonly dueMs: number
  /** The interval of a schedule; 0 for a job that runs once. */
  readonly everyMs: number
  /** The id shared by duplicates, of which only one is enqueued; null if the job has its own id. */
  readonly sharedId: string | null
  /** The job id that the broker returned; null until a response arrives. */
  id: string | null
  /** Whether the job was cancelled, replaced, or deleted with its topic; `maybe` if the outcome is unknown. */
  isRemoved: boolean | 'maybe'
  isCancelled: boolean
  /** Whether the job must be enqueued after the jobs that were added earlier with the same due time. */
  isOrdered: boolean
  /** The number of in-flight requests that contain the job. */
  requestCount: number
  enqueueCount: number
  lastEnqueuedAtMs: number
}

export class DelayedSimulation {
  readonly #random: Random
  readonly #jobs: SimJob[] = []
  readonly #fixture: DelayedJobsFixture
  /** Collected instead of thrown, because the appending code would treat an exception as an injected fault. */
  readonly #violations: string[] = []
  #injectsFaults = true
  /** The most recent id that was shared by duplicate jobs. */
  #sharedId: string | null = null
  /** The index in `#jobs` of the schedule that is redeclared repeatedly. */
  #declaredIndex: number | null = null
  #generation = 0
  /** For each due time, the index of the most recently enqueued job that has `isOrdered` set. */
  readonly #lastOrderedIndexByDueMs = new Map<number, number>()

  constructor(seed: number, fixture: DelayedJobsFixture) {
    this.#random = new Random(seed)
    this.#fixture = fixture
    fixture.nextFault = () => (this.#injectsFaults ? this.#randomFault() : null)
    fixture.onEnqueue = (job) => this.#onEnqueued(job)
  }

  async run(): Promise<void> {
    for (let step = 0; step < STEP_COUNT; step++) await this.#step()
    this.#injectsFaults = false
    this.#holdCommits(false)
    this.#fixture.refreshKnownTopicId()
    for (let waitedMs = 0; waitedMs < RECOVERY_MS; waitedMs += 100) await this.#fixture.clock.advance(100)
    this.#fixture.close()
    this.#check()
  }

  async #step(): Promise<void> {
    const roll = this.#random.below(50)
    const { clock } = this.#fixture
    if (roll < 22) this.#add()
    else if (roll < 26) this.#replace()
    else if (roll < 29) this.#addDuplicates()
    else if (roll < 33) this.#declareSchedule()
    else if (roll < 39) this.#cancel()
    else if (roll < 40) this.#recreateTopic()
    else if (roll < 45) this.#elect()
    else this.#fixture.refreshKnownTopicId()
    // Responses are lost if the coordinator changes while its commits are held.
    this.#holdCommits(this.#random.below(6) === 0)
    await clock.advance(1 + this.#random.below(150))
  }

  #holdCommits(isHeld: boolean): void {
    this.#fixture.cluster.commitsManually = isHeld
    if (!isHeld) this.#fixture.cluster.commit()
  }

  #elect(): void {
    this.#fixture.cluster.elect(1 + this.#random.below(3), this.#random.below(2) === 0 ? 'kept' : 'lost')
  }

  #newJob(overrides: Partial<SimJob> = {}): SimJob {
    const everyMs = this.#random.below(10) === 0 ? SCHEDULE_INTERVAL_MS : 0
    // Simulates clock skew, which makes some jobs overdue when they arrive.
    const steps = Math.ceil(this.#fixture.clock.nowMs() / DUE_STEP_MS) - (everyMs === 0 ? 2 : 0) + this.#random.below(9)
    const job: SimJob = {
      generation: this.#generation,
      dueMs: steps * DUE_STEP_MS,
      everyMs,
      sharedId: null,
      id: null,
      isRemoved: false,
      isCancelled: false,
      isOrdered: false,
      requestCount: 0,
      enqueueCount: 0,
      lastEnqueuedAtMs: 0,
      ...overrides,
    }
    this.#jobs.push(job)
    return job
  }

  #add(): void {
    const first = this.#jobs.length
    const added = Array.from({ length: 1 + this.#random.below(5) }, () => this.#newJob())
    const jobs = added.map((job, i) => {
      const jobId = this.#random.below(3) === 0 ? `job ${first + i}` : null
      job.isOrdered = job.everyMs === 0
      return delayedJob(String(first + i), job.dueMs, { jobId, everyMs: job.everyMs })
    })
    this.#send(added, jobs, this.#random.below(4) === 0 ? '' : `request ${first}`)
  }

  /**
   * Sends a request that adds the jobs. If it has a request id, it is retried until it is acknowledged, and sometimes
   * even after that, as if its response had been lost.
   */
  #send(added: readonly SimJob[], jobs: readonly NewDelayedJob[], requestId: string): void {
    const scheduleRetry = (): void => {
      if (requestId === '') return
      this.#fixture.clock.schedule(RETRY_MS, () => {
        if (added[0]!.generation !== this.#generation) return
        this.#send(added, jobs, requestId)
      })
    }
    this.#request(added, jobs, requestId).then(
      ({ ids }) => {
        for (const [i, job] of added.entries()) {
          const isChanged = job.id !== null && job.id !== ids[i] && job.generation === this.#generation
          if (isChanged) this.#violations.push(`the repeat of ${requestId} returns other ids`)
          job.id = ids[i]!
        }
        if (this.#random.below(4) === 0) scheduleRetry()
      },
      (error: unknown) => {
        assertExpectedError(error)
        for (const job of added) job.isOrdered = false
        scheduleRetry()
      },
    )
  }

  #request(added: readonly SimJob[], jobs: readonly NewDelayedJob[], requestId: string): Promise<AddedJobs> {
    for (const job of added) job.requestCount++
    return this.#fixture.delayed.add(QUEUE, jobs, requestId).finally(() => {
      for (const job of added) job.requestCount--
    })
  }

  /** Redeclares a schedule, as a service does at each start. */
  #declareSchedule(): void {
    const nowMs = this.#fixture.clock.nowMs()
    if (this.#declaredIndex === null) {
      this.#declaredIndex = this.#jobs.length
      this.#newJob({ dueMs: nowMs, everyMs: SCHEDULE_INTERVAL_MS })
    }
    const job = this.#jobs[this.#declaredIndex]!
    const jobId = `declared ${this.#declaredIndex}`
    const schedule = delayedJob(String(this.#declaredIndex), nowMs, {
      jobId,
      everyMs: SCHEDULE_INTERVAL_MS,
      delayMs: 0,
    })
    this.#request([job], [schedule], '').then(() => {
      job.id = jobId
    }, assertExpectedError)
    if (this.#random.below(2) === 0) this.#addWithoutDelay(jobId)
  }

  #recreateTopic(): void {
    for (const job of this.#jobs) {
      // A request in flight, even a retry, may reach the new topic.
      const isAddComplete = job.id !== null && job.requestCount === 0
      job.isRemoved = isAddComplete ? true : 'maybe'
      job.isCancelled &&= isAddComplete
      job.enqueueCount = 0
      job.isOrdered = false
    }
    this.#generation++
    this.#sharedId = null
    this.#declaredIndex = null
    this.#fixture.createTopic()
    if (this.#random.below(2) === 0) this.#elect()
  }

  /** Adds a job with the id of an earlier job that may not be due yet. */
  #replace(): void {
    const replacedJob = this.#pick()
    if (replacedJob === undefined) return
    replacedJob.isRemoved = 'maybe'
    const jobId = replacedJob.id!
    const value = String(this.#jobs.length)
    const job = this.#newJob()
    this.#fixture.delayed.add(QUEUE, [delayedJob(value, job.dueMs, { jobId, everyMs: job.everyMs })]).then(() => {
      if (replacedJob.generation === this.#generation) replacedJob.isRemoved = true
      job.id = jobId
    }, assertExpectedError)
  }

  /** Adds the same job several times, like callers that retry an unacknowledged request. */
  #addDuplicates(): void {
    const reusesPreviousId = this.#random.below(2) === 0
    this.#sharedId = (reusesPreviousId ? this.#sharedId : null) ?? `shared ${this.#jobs.length}`
    for (let i = 0; i < 2; i++) this.#addWithoutDelay(this.#sharedId)
  }

  #addWithoutDelay(sharedId: string): void {
    const value = String(this.#jobs.length)
    const job = this.#newJob({ sharedId, dueMs: this.#fixture.clock.nowMs(), everyMs: 0 })
    const adding = this.#fixture.delayed.add(QUEUE, [
      delayedJob(value, job.dueMs, { jobId: sharedId, unlessPut: true, delayMs: 0 }),
    ])
    adding.then(({ isPending }) => {
      job.id = sharedId
      const isMissing = !this.#jobs.some((other) => other.sharedId === sharedId && other.enqueueCount > 0)
      if (isMissing && !isPending && job.isRemoved === false)
        this.#violations.push(`${sharedId} is not in the queue yet`)
    }, assertExpectedError)
  }

  #cancel(): void {
    const job = this.#pick()
    if (job === undefined) return
    job.isRemoved = 'maybe'
    this.#fixture.delayed.cancel(QUEUE, job.id!).then((isCancelled) => {
      if (job.generation !== this.#generation) return
      job.isRemoved = isCancelled
      job.isCancelled = isCancelled
    }, assertExpectedError)
  }

  /** Picks a random job that was acknowledged and has not been removed. It may already have been enqueued. */
  #pick(): SimJob | undefined {
    const job = this.#jobs[this.#random.below(Math.max(1, this.#jobs.length))]
    const isEligible = job !== undefined && job.id !== null && job.sharedId === null && job.isRemoved === false
    return isEligible && !job.id!.startsWith('declared') ? job : undefined
  }

  #randomFault(): Fault | null {
    const kind = this.#random.below(8)
    if (kind === 0) return { error: new StratalogError('BROKER_NOT_AVAILABLE'), isWritten: false }
    if (kind === 1) return { error: new StratalogError('QUEUE_FULL'), isWritten: false }
    if (kind === 2) return { error: new StratalogError('BROKER_NOT_AVAILABLE'), isWritten: true }
    return kind === 3 ? { error: new Error(UNEXPECTED_ERROR_TEXT), isWritten: true } : null
  }

  #onEnqueued({ value, atMs }: EnqueuedJob): void {
    const job = this.#jobs[Number(value)]
    if (job === undefined) {
      this.#violations.push(`'${value}' is put, which is not a job`)
      return
    }
    const dueMs = job.dueMs + job.enqueueCount * job.everyMs
    if (atMs < dueMs) this.#violations.push(`job ${value} is put before its time`)
    if (job.isRemoved === true)
      this.#violations.push(`job ${value} is put, though it was cancelled, replaced or deleted`)
    if (job.isOrdered) {
      const last = this.#lastOrderedIndexByDueMs.get(job.dueMs) ?? -1
      if (Number(value) < last) this.#violations.push(`job ${value} is put after job ${last}`)
      this.#lastOrderedIndexByDueMs.set(job.dueMs, Number(value))
    }
    job.enqueueCount++
    job.lastEnqueuedAtMs = atMs
  }

  #check(): void {
    assert.deepEqual(this.#violations, [])
    const nowMs = this.#fixture.clock.nowMs()
    const shared = new Map<string, { enqueueCount: number; mustBeEnqueued: boolean }>()
    for (const [n, job] of this.#jobs.entries()) {
      const { id, sharedId, isRemoved, isCancelled, everyMs, enqueueCount, lastEnqueuedAtMs } = job
      assert.ok(everyMs > 0 || enqueueCount <= (isCancelled ? 0 : 1), `job ${n} was enqueued ${enqueueCount} times`)
      if (sharedId !== null) {
        const all = shared.get(sharedId) ?? { enqueueCount: 0, mustBeEnqueued: false }
        shared.set(sharedId, {
          enqueueCount: all.enqueueCount + enqueueCount,
          mustBeEnqueued: all.mustBeEnqueued || (id !== null && isRemoved === false),
        })
      } else if (id !== null && isRemoved === false) {
        assert.ok(enqueueCount > 0, `job ${n} was never enqueued`)
        assert.ok(everyMs === 0 || nowMs - lastEnqueuedAtMs <= 2 * everyMs, `job ${n} has stopped recurring`)
      }
    }
    for (const [id, { enqueueCount, mustBeEnqueued }] of shared) {
      assert.ok(
        enqueueCount <= 1 && (enqueueCount === 1 || !mustBeEnqueued),
        `${enqueueCount} jobs of ${id} were enqueued`,
      )
    }
  }
}

/** Rethrows any error that is neither a StratalogError, as caused by a coordinator change, nor the injected one. */
function assertExpectedError(error: unknown): void {
  if (!isStratalogError(error) && (error as Error).message !== UNEXPECTED_ERROR_TEXT) throw error
}

export async function simulateDelayed(seed: number): Promise<void> {
  await new DelayedSimulation(seed, await DelayedJobsFixture.open()).run()
  await settled()
}
