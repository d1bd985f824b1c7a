/**
 * A seeded simulation of delayed jobs under faults: the coordinator changes, the topic is re-created, and appends to
 * the queue fail before or after they are written, or throw an unexpected error. One seed in three runs at feature
 * level 2. The simulation checks these invariants:
 *
 * - A job whose `add` was acknowledged is enqueued exactly once and not before its due time, however often its request
 *   was retried.
 * - Jobs with the same due time enter the queue in the order of their requests.
 * - A job is never enqueued after it was cancelled or replaced, or after its topic was deleted.
 * - If several jobs with the same id are put without a delay, exactly one of them is enqueued.
 * - A schedule runs once for each of its due times, however late, and continues when the faults end. Redeclaring the
 *   schedule, or putting a job with its id, does not change it.
 */
import assert from 'node:assert/strict'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { Random } from 'raft-ts/testing'
import { settled } from '../../../testing/manual-clock.ts'
import type { AddedJobs, NewDelayedJob } from '../delayed-job-intake.ts'
import { DelayedJobsFixture, type Fault, laterJob, type PutJob, QUEUE } from './later-jobs.ts'

const STEPS = 60
const HEALING_MS = 5000
const EVERY_MS = 1000
/** Due times are multiples of this step, so that many are equal. */
const DUE_STEP_MS = 250
const RETRY_MS = 30
const UNEXPECTED_ERROR_TEXT = 'the answer makes no sense'

interface SimJob {
  /** Counts the re-creations of the topic before the job was put. */
  readonly generation: number
  readonly dueMs: number
  /** The interval of a schedule; 0 for a job that runs once. */
  readonly everyMs: number
  /** The id shared by duplicates, of which only one is enqueued; null if the job has its own id. */
  readonly sharedId: string | null
  /** Null until a response arrives. */
  id: string | null
  /** Whether it was cancelled or replaced. */
  isGone: boolean | 'maybe'
  isCancelled: boolean
  /** Whether it must follow the earlier jobs with its due time. */
  isOrdered: boolean
  /** The number of in-flight requests that contain the job. */
  requestCount: number
  putCount: number
  lastPutMs: number
}

export class DelayedSimulation {
  readonly #random: Random
  readonly #jobs: SimJob[] = []
  readonly #fixture: DelayedJobsFixture
  /** Collected instead of thrown, because the appending code would treat an exception as an injected fault. */
  readonly #violations: string[] = []
  #isFaulty = true
  /** The id of the last job that was put several times. */
  #sharedId: string | null = null
  /** The index of the schedule that is redeclared repeatedly. */
  #declaredIndex: number | null = null
  #generation = 0
  /** The index of the last ordered job that was put, by due time. */
  readonly #lastOrdered = new Map<number, number>()

  constructor(seed: number, fixture: DelayedJobsFixture) {
    this.#random = new Random(seed)
    this.#fixture = fixture
    if (seed % 3 === 0) fixture.featureLevel = 2
    fixture.fault = () => (this.#isFaulty ? this.#fault() : null)
    fixture.onPut = (job) => this.#onPut(job)
  }

  async run(): Promise<void> {
    for (let step = 0; step < STEPS; step++) await this.#step()
    this.#isFaulty = false
    this.#holdCommits(false)
    this.#fixture.updateView()
    for (let waitedMs = 0; waitedMs < HEALING_MS; waitedMs += 100) await this.#fixture.clock.advance(100)
    this.#fixture.close()
    this.#check()
  }

  async #step(): Promise<void> {
    const roll = this.#random.below(50)
    const { clock } = this.#fixture
    if (roll < 22) this.#add()
    else if (roll < 26) this.#replace()
    else if (roll < 29) this.#addShared()
    else if (roll < 33) this.#declare()
    else if (roll < 39) this.#cancel()
    else if (roll < 40) this.#recreate()
    else if (roll < 45) this.#elect()
    else this.#fixture.updateView()
    // Responses are lost if the coordinator changes while its commits are held.
    this.#holdCommits(this.#random.below(6) === 0)
    await clock.advance(1 + this.#random.below(150))
  }

  #holdCommits(isHeld: boolean): void {
    this.#fixture.cluster.holdsCommits = isHeld
    if (!isHeld) this.#fixture.cluster.commit()
  }

  #elect(): void {
    this.#fixture.cluster.elect(1 + this.#random.below(3), this.#random.below(2) === 0 ? 'kept' : 'lost')
  }

  #newJob(overrides: Partial<SimJob> = {}): SimJob {
    const everyMs = this.#random.below(10) === 0 ? EVERY_MS : 0
    // Simulates clock skew, which makes some jobs overdue when they arrive.
    const steps = Math.ceil(this.#fixture.clock.nowMs() / DUE_STEP_MS) - (everyMs === 0 ? 2 : 0) + this.#random.below(9)
    const job: SimJob = {
      generation: this.#generation,
      dueMs: steps * DUE_STEP_MS,
      everyMs,
      sharedId: null,
      id: null,
      isGone: false,
      isCancelled: false,
      isOrdered: false,
      requestCount: 0,
      putCount: 0,
      lastPutMs: 0,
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
      job.isOrdered = job.everyMs === 0 && (jobId === null || this.#fixture.featureLevel > 2)
      return laterJob(String(first + i), job.dueMs, { jobId, everyMs: job.everyMs })
    })
    this.#send(added, jobs, this.#random.below(4) === 0 ? '' : `request ${first}`)
  }

  /**
   * A request with an id is repeated until it is acknowledged, and sometimes after that, as if its response were lost.
   */
  #send(added: readonly SimJob[], jobs: readonly NewDelayedJob[], requestId: string): void {
    const repeat = (): void => {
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
        if (this.#random.below(4) === 0) repeat()
      },
      (error: unknown) => {
        assertExpectedError(error)
        for (const job of added) job.isOrdered = false
        repeat()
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
  #declare(): void {
    const nowMs = this.#fixture.clock.nowMs()
    if (this.#declaredIndex === null) {
      this.#declaredIndex = this.#jobs.length
      this.#newJob({ dueMs: nowMs, everyMs: EVERY_MS })
    }
    const job = this.#jobs[this.#declaredIndex]!
    const jobId = `declared ${this.#declaredIndex}`
    const schedule = laterJob(String(this.#declaredIndex), nowMs, { jobId, everyMs: EVERY_MS, delayMs: 0 })
    this.#request([job], [schedule], '').then(() => {
      job.id = jobId
    }, assertExpectedError)
    if (this.#random.below(2) === 0) this.#putNow(jobId)
  }

  /** Below feature level 3, jobs may outlive their topic if the coordinator changes twice meanwhile. */
  #recreate(): void {
    for (const job of this.#jobs) {
      // A request in flight, even a repeat, may reach the new topic.
      const isSettled = job.id !== null && job.requestCount === 0
      job.isGone = isSettled && (job.isGone === true || this.#fixture.featureLevel > 2) ? true : 'maybe'
      job.isCancelled &&= isSettled
      job.putCount = 0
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
    const former = this.#pick()
    if (former === undefined) return
    former.isGone = 'maybe'
    const jobId = former.id!
    const value = String(this.#jobs.length)
    const job = this.#newJob()
    this.#fixture.delayed.add(QUEUE, [laterJob(value, job.dueMs, { jobId, everyMs: job.everyMs })]).then(() => {
      if (former.generation === this.#generation) former.isGone = true
      job.id = jobId
    }, assertExpectedError)
  }

  /** Puts the same job several times, like callers that retry an unacknowledged request. */
  #addShared(): void {
    const reusesPreviousId = this.#random.below(2) === 0
    this.#sharedId = (reusesPreviousId ? this.#sharedId : null) ?? `shared ${this.#jobs.length}`
    for (let i = 0; i < 2; i++) this.#putNow(this.#sharedId)
  }

  #putNow(sharedId: string): void {
    const value = String(this.#jobs.length)
    const job = this.#newJob({ sharedId, dueMs: this.#fixture.clock.nowMs(), everyMs: 0 })
    const adding = this.#fixture.delayed.add(QUEUE, [
      laterJob(value, job.dueMs, { jobId: sharedId, unlessPut: true, delayMs: 0 }),
    ])
    adding.then(({ isPending }) => {
      job.id = sharedId
      const isMissing = !this.#jobs.some((other) => other.sharedId === sharedId && other.putCount > 0)
      if (isMissing && !isPending && job.isGone === false) this.#violations.push(`${sharedId} is not in the queue yet`)
    }, assertExpectedError)
  }

  #cancel(): void {
    const job = this.#pick()
    if (job === undefined) return
    job.isGone = 'maybe'
    this.#fixture.delayed.cancel(QUEUE, job.id!).then((isCancelled) => {
      if (job.generation !== this.#generation) return
      job.isGone = isCancelled
      job.isCancelled = isCancelled
    }, assertExpectedError)
  }

  /** Picks a random job that was acknowledged and has not been removed. It may already have been enqueued. */
  #pick(): SimJob | undefined {
    const job = this.#jobs[this.#random.below(Math.max(1, this.#jobs.length))]
    const isKnown = job !== undefined && job.id !== null && job.sharedId === null && job.isGone === false
    return isKnown && !job.id!.startsWith('declared') ? job : undefined
  }

  #fault(): Fault | null {
    const kind = this.#random.below(8)
    if (kind === 0) return { error: new StratalogError('BROKER_NOT_AVAILABLE'), isWritten: false }
    if (kind === 1) return { error: new StratalogError('QUEUE_FULL'), isWritten: false }
    if (kind === 2) return { error: new StratalogError('BROKER_NOT_AVAILABLE'), isWritten: true }
    return kind === 3 ? { error: new Error(UNEXPECTED_ERROR_TEXT), isWritten: true } : null
  }

  #onPut({ value, atMs }: PutJob): void {
    const job = this.#jobs[Number(value)]
    if (job === undefined) {
      this.#violations.push(`'${value}' is put, which is not a job`)
      return
    }
    const dueMs = job.dueMs + job.putCount * job.everyMs
    if (atMs < dueMs) this.#violations.push(`job ${value} is put before its time`)
    if (job.isGone === true) this.#violations.push(`job ${value} is put, though it was cancelled, replaced or deleted`)
    if (job.isOrdered) {
      const last = this.#lastOrdered.get(job.dueMs) ?? -1
      if (Number(value) < last) this.#violations.push(`job ${value} is put after job ${last}`)
      this.#lastOrdered.set(job.dueMs, Number(value))
    }
    job.putCount++
    job.lastPutMs = atMs
  }

  #check(): void {
    assert.deepEqual(this.#violations, [])
    const nowMs = this.#fixture.clock.nowMs()
    const shared = new Map<string, { putCount: number; isKnown: boolean }>()
    for (const [n, job] of this.#jobs.entries()) {
      const { id, sharedId, isGone, isCancelled, everyMs, putCount, lastPutMs } = job
      assert.ok(everyMs > 0 || putCount <= (isCancelled ? 0 : 1), `job ${n} was put ${putCount} times`)
      if (sharedId !== null) {
        const all = shared.get(sharedId) ?? { putCount: 0, isKnown: false }
        shared.set(sharedId, {
          putCount: all.putCount + putCount,
          isKnown: all.isKnown || (id !== null && isGone === false),
        })
      } else if (id !== null && isGone === false) {
        assert.ok(putCount > 0, `job ${n} was never put`)
        assert.ok(everyMs === 0 || nowMs - lastPutMs <= 2 * everyMs, `job ${n} does not come any more`)
      }
    }
    for (const [id, { putCount, isKnown }] of shared) {
      assert.ok(putCount <= 1 && (putCount === 1 || !isKnown), `${putCount} jobs of ${id} were put`)
    }
  }
}

/** Accepts the errors of a coordinator change, after which the outcome is unknown. */
function assertExpectedError(error: unknown): void {
  if (!isStratalogError(error) && (error as Error).message !== UNEXPECTED_ERROR_TEXT) throw error
}

export async function simulateDelayed(seed: number): Promise<void> {
  await new DelayedSimulation(seed, await DelayedJobsFixture.open()).run()
  await settled()
}
