/**
 * A worker's side of the Work protocol: requests jobs, reports their results and renews their locks.
 *
 * - `want()` asks the broker to push jobs as they become available.
 * - `take()` makes a single request for jobs, with a timeout.
 * - `settle()` reports a job's result.
 *
 * Calls made in one turn of the event loop are sent together. Unconfirmed requests are resent after a reconnect.
 * When a stream ends, the broker redelivers its jobs, so the worker treats their locks as lost.
 */
import { StratalogError, type stratalog } from '@stratalog/proto'
import { ChangeSignal } from '../change-signal.ts'
import { type HeldJob, JobLocks } from './job-locks.ts'
import type { JobDelivery, JobMessage, JobOutcome } from './job-messages.ts'
import { PendingResults } from './pending-results.ts'
import { PendingTakes, type TakeRequest } from './pending-takes.ts'
import { queueClosed } from './queue-calls.ts'
import { WorkConnection, type WorkConnectionOptions } from './work-connection.ts'

export interface WorkStreamOptions extends Pick<WorkConnectionOptions, 'client' | 'group' | 'prepare'> {
  readonly queue: string
  readonly lockMs: number
  readonly exclusive: boolean
  /** Receives the jobs that were requested with {@link WorkStream.want}. */
  readonly onJobs: (jobs: readonly JobMessage[]) => void
  /** Called when the stream is closed or has failed permanently. */
  readonly onEnded: (error: StratalogError) => void
}

/** Estimated bytes for a request's fixed overhead, and for each job result or `take()` call that it carries. */
const ITEM_BYTES = 100
/** At most two requests with job results are in flight: one that the broker is processing, and one queued behind it. */
const REQUESTS_IN_FLIGHT_MAX = 2
const ZERO_COUNTS = { immediate: 0, prefetch: 0 }

export class WorkStream {
  readonly #options: WorkStreamOptions
  readonly #connection: WorkConnection
  readonly #locks: JobLocks
  readonly #results = new PendingResults()
  readonly #takes = new PendingTakes(() => this.#flushSoon())
  readonly #changed = new ChangeSignal()
  /** Counts of requested jobs that have not arrived, split into jobs to run immediately and jobs to prefetch. */
  readonly #wanted = { immediate: 0, prefetch: 0 }
  /** The part of `#wanted` that has not been sent to the broker yet. */
  readonly #unsentWanted = { immediate: 0, prefetch: 0 }
  #topicId: string | null = null
  #isFlushScheduled = false
  /** Set from {@link stop} until the broker responds with `idle`. Until then, jobs may still arrive. */
  #awaitsIdle = false
  #failure: StratalogError | null = null

  constructor(options: WorkStreamOptions) {
    const { client, group, prepare, lockMs } = options
    this.#options = options
    this.#locks = new JobLocks(lockMs, () => this.#connection.write({ extend: true }, ITEM_BYTES))
    this.#connection = new WorkConnection({
      client,
      group,
      prepare,
      isNeeded: () => this.#wanted.immediate + this.#takes.size + this.#results.size > 0,
      onOpen: (topicId) => this.#onOpen(topicId),
      onResponse: (response) => this.#onResponse(response),
      onStreamLost: () => this.#onLost('the connection to the coordinator was lost: the job is redelivered'),
      onQueueMissing: (checkedAtMs) => {
        this.#setTopic(null)
        this.#takes.resolveExpired(checkedAtMs)
      },
      onOutage: (error, outageStartedAtMs) => {
        const cutoffAtMs = performance.now() - client.options.requestTimeoutMs
        if (outageStartedAtMs <= cutoffAtMs) this.#takes.failExpired(cutoffAtMs, error)
      },
      onFailed: (error) => this.#closeWithError(error),
    })
  }

  get group(): string {
    return this.#options.group
  }

  /** The id of the topic that jobs come from; null while none is known to exist. */
  get topicId(): string | null {
    return this.#topicId
  }

  /** The number of jobs that were requested to start immediately and have not arrived. */
  get wantCount(): number {
    return this.#wanted.immediate
  }

  /** The number of jobs that were requested for prefetching and have not arrived. */
  get wantAheadCount(): number {
    return this.#wanted.prefetch
  }

  /** Renews the job's lock until it is released. */
  hold(job: HeldJob): void {
    this.#locks.hold(job)
  }

  release(job: HeldJob): void {
    this.#locks.release(job)
  }

  /**
   * Requests more jobs.
   * @param count jobs to start immediately.
   * @param prefetchCount jobs to prefetch. The broker delivers them only while no other worker is waiting.
   */
  want(count: number, prefetchCount = 0): void {
    this.#wanted.immediate += count
    this.#wanted.prefetch += prefetchCount
    this.#unsentWanted.immediate += count
    this.#unsentWanted.prefetch += prefetchCount
    this.#flushSoon()
  }

  /**
   * Requests jobs once. Resolves with an empty list if no job arrives in time.
   * Errors: CANCELLED, CLIENT_CLOSED; permanent errors; the connection error after a long outage.
   */
  take(request: TakeRequest): Promise<readonly JobMessage[]> {
    return this.#failure === null ? this.#takes.add(request) : Promise.reject(this.#failure)
  }

  /** Reports a job's outcome to the broker, and resolves when it is committed. Errors: LOCK_LOST; CLIENT_CLOSED. */
  settle(delivery: JobDelivery, outcome: JobOutcome): Promise<void> {
    if (this.#failure !== null) return Promise.reject(this.#failure)
    this.#flushSoon()
    return this.#results.add({ ...outcome, delivery })
  }

  /**
   * Returns an unstarted job to the broker. The delivery does not count as an attempt. Never rejects, because at worst
   * the job's lock expires.
   */
  giveBack({ delivery }: JobMessage): Promise<void> {
    return this.settle(delivery!, { giveBack: true }).catch(() => undefined)
  }

  /** Requests no more jobs, and fails waiting takes with CLIENT_CLOSED. Results are still sent. */
  stop(): void {
    for (const counts of [this.#wanted, this.#unsentWanted]) Object.assign(counts, ZERO_COUNTS)
    this.#takes.cancelAll(queueClosed())
    if (!this.#connection.isOpen) return
    this.#awaitsIdle = true
    this.#connection.write({ stop: true }, ITEM_BYTES)
  }

  /** After {@link stop}: resolves when no job is in flight and all results are confirmed, or the stream is closed. */
  async drained(): Promise<void> {
    while (this.#awaitsIdle || this.#takes.size + this.#results.size > 0) await this.#changed.wait()
  }

  /** Closes the stream. The broker redelivers the jobs that this worker still holds. */
  close(): void {
    if (this.#failure === null) this.#closeWithError(queueClosed())
  }

  #flushSoon(): void {
    if (this.#isFlushScheduled) return
    this.#isFlushScheduled = true
    setImmediate(() => {
      this.#isFlushScheduled = false
      this.#flush()
    })
  }

  #flush(): void {
    const isUrgent = this.#unsentWanted.immediate > 0 || this.#takes.hasUnsent
    if (!isUrgent && this.#unsentWanted.prefetch + this.#results.unsentCount === 0) return
    if (!this.#connection.isOpen) this.#connection.open()
    // Hold back results while the limit of requests in flight is reached, because they would only queue in the broker.
    // They are sent after the next confirmation.
    else if (isUrgent || this.#results.requestsInFlight < REQUESTS_IN_FLIGHT_MAX) this.#send(null)
  }

  #send(start: stratalog.v1.WorkStart.$Properties | null): void {
    const { immediate: want, prefetch: wantAhead } = this.#unsentWanted
    Object.assign(this.#unsentWanted, ZERO_COUNTS)
    const results = this.#results.drainNextRequest()
    const { takes, cancelledTakes } = this.#takes.drainUnsent()
    const request = { start, want, wantAhead, results, takes, cancelledTakes }
    this.#connection.write(request, ITEM_BYTES * (1 + results.length + takes.length))
    if (this.#results.unsentCount > 0) this.#flushSoon()
  }

  #onOpen(topicId: string): void {
    const { queue, group, lockMs, exclusive } = this.#options
    this.#setTopic(topicId)
    Object.assign(this.#unsentWanted, this.#wanted)
    // With `existingOnly`, the broker does not create the queue if it is missing.
    this.#send({ queue, group, lockMs, exclusive, existingOnly: true })
  }

  /**
   * Sets the topic id. If it changes, rejects the pending results, because their offsets would refer to other jobs in
   * the re-created topic.
   */
  #setTopic(topicId: string | null): void {
    if (topicId === this.#topicId) return
    this.#topicId = topicId
    if (this.#results.size > 0) this.#results.rejectAll(queueDeleted(this.#options.queue))
    this.#changed.notify()
  }

  #onResponse(response: stratalog.v1.WorkResponse): void {
    const { jobs, aheadCount: prefetchedCount, settledCount, refusals, lost, taken, idle } = response
    if (settledCount > 0) {
      this.#results.confirm(settledCount, refusals)
      this.#flushSoon()
    }
    if (lost.length > 0) this.#locks.expire(lost)
    for (const { id, jobs: found } of taken) {
      if (!this.#takes.onResponse(id, found)) for (const job of found) void this.giveBack(job)
    }
    if (jobs.length > 0) {
      this.#wanted.immediate = Math.max(0, this.#wanted.immediate - jobs.length + prefetchedCount)
      this.#wanted.prefetch = Math.max(0, this.#wanted.prefetch - prefetchedCount)
      this.#options.onJobs(jobs)
    }
    if (idle) this.#awaitsIdle = false
    this.#changed.notify()
  }

  #onLost(reason: string): void {
    this.#awaitsIdle = false
    this.#results.requeue()
    this.#takes.requeue()
    this.#locks.loseAll(reason)
    this.#changed.notify()
  }

  #closeWithError(error: StratalogError): void {
    this.#failure = error
    this.#connection.close()
    this.#results.rejectAll(error)
    this.#takes.cancelAll(error)
    this.#onLost(error.message)
    this.#options.onEnded(error)
  }
}

export function queueDeleted(queue: string): StratalogError {
  return new StratalogError('LOCK_LOST', `the queue ${queue} was deleted, and the job with it`, { topic: queue })
}
