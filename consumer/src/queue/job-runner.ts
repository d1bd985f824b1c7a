/**
 * One call of `queue.run`: requests jobs, starts as many handlers as `concurrency` allows, and stops in an orderly way.
 *
 * The next job starts while the result of the previous one is being stored, so that many results share a commit.
 */
import { setMaxListeners } from 'node:events'
import { onAbort, throwIfAborted } from '@stratalog/client'
import type { StratalogError } from '@stratalog/proto'
import { ChangeSignal } from '../change-signal.ts'
import { CloseDeadline, type Probe } from './close-deadline.ts'
import { Job, type JobStreamContext } from './job.ts'
import { type ExecutorContext, JobExecutor } from './job-executor.ts'
import type { JobMessage } from './job-messages.ts'
import { JobPrefetch } from './job-prefetch.ts'
import { JobOutputs, type JobSeries, openJobSeries } from './job-series.ts'
import { loadTakenJobs } from './load-taken-jobs.ts'
import type { ResolvedWorkOptions } from './work-options.ts'
import type { WorkStream, WorkStreamOptions } from './work-stream.ts'

export interface RunnerContext<T> extends ExecutorContext {
  /** Resolves when the queue exists. */
  readonly createQueue: (signal: AbortSignal) => Promise<void>
  readonly openStream: (handlers: Pick<WorkStreamOptions, 'onJobs' | 'onEnded'>) => JobStreamContext<T>
  /** Checks whether the cluster is reachable while the run stops; see close-deadline.ts. */
  readonly probe: Probe
  /** Limits the wait for results to be stored after the run's signal has aborted; undefined = the default. */
  readonly closeTimeoutMs: number | undefined
}

/**
 * Limits the results that await the broker's confirmation. The limit is `max(count, factor * concurrency)`. While it is
 * reached, no further job starts.
 */
const UNCONFIRMED_RESULTS_MAX = { count: 1000, factor: 16 }
/** The most jobs that a worker may request. */
const REQUESTED_JOBS_MAX = 10_000
const PREFETCH_CHECK_INTERVAL_MS = 100
/**
 * Maximum time for starting handlers within one event loop turn. Without it, synchronous handlers would block lock
 * renewals and the sending of results.
 */
const TURN_MS_MAX = 50

export class JobRunner<T> {
  readonly #options: ResolvedWorkOptions<T>
  readonly #context: RunnerContext<T>
  readonly #origin: JobStreamContext<T>
  readonly #stream: WorkStream
  readonly #prefetch: JobPrefetch
  readonly #executor: JobExecutor<T>
  readonly #finished = Promise.withResolvers<void>()
  readonly #abortController = new AbortController()
  readonly #changed = new ChangeSignal()
  /** Returns the jobs that wait for an asynchronous deserializer to the broker. */
  readonly #loadingController = new AbortController()
  #loadingCount = 0
  /** Resolves when the jobs that have arrived so far are loaded. */
  #loaded: Promise<void> = Promise.resolve()
  /** Set if jobs could not be loaded. The run then stops, and rejects with this error. */
  #loadingFailure: { readonly error: unknown } | null = null
  #runningCount = 0
  #unconfirmedResultCount = 0
  /** The series of transactions that commit the jobs' outputs and acknowledgements; null without transactions. */
  #series: JobSeries | null = null
  /**
   * Set while no job may start: before the run has started, while the transaction series is full, or until the next
   * event loop turn.
   */
  #isSuspended = true
  /** When the first handler of this turn of the event loop started. */
  #turnStartMs: number | null = null
  #stopping: Promise<void> | null = null

  constructor(options: ResolvedWorkOptions<T>, context: RunnerContext<T>) {
    this.#options = options
    this.#context = context
    setMaxListeners(0, this.#loadingController.signal)
    this.#origin = context.openStream({
      onJobs: (jobs) => this.#onJobs(jobs),
      onEnded: (error) => (error.code === 'CLIENT_CLOSED' ? this.#finished.resolve() : this.#finished.reject(error)),
    })
    this.#stream = this.#origin.stream
    this.#prefetch = new JobPrefetch(this.#stream, REQUESTED_JOBS_MAX - options.concurrency)
    this.#executor = new JobExecutor(options, context, this.#finished.reject)
  }

  /** Resolves when the runner has stopped, or was aborted. */
  async run(): Promise<void> {
    const { client } = this.#context
    const stopListening = onAbort(this.#options.signal, () => void this.#stopWithDeadline())
    const stuckCheckTimer = setInterval(() => this.#prefetch.giveBackIfStuck(), PREFETCH_CHECK_INTERVAL_MS).unref()
    try {
      if (client.closed) throw client.closing.reason
      if (this.#stopping === null) {
        this.#start().catch((error: unknown) =>
          client.closed ? this.#finished.resolve() : this.#finished.reject(error),
        )
      }
      await this.#finished.promise
      if (this.#loadingFailure !== null) throw this.#loadingFailure.error
      if (this.#options.onAbort === 'reject') throwIfAborted(this.#options.signal)
    } finally {
      this.abort()
      clearInterval(stuckCheckTimer)
      stopListening()
    }
  }

  /**
   * Finishes the jobs in progress, and returns the prefetched jobs to the broker. Resolves when all results are stored.
   */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop()
    return this.#stopping
  }

  /** Ends the run now. Running handlers see their signals abort, and their jobs are redelivered. */
  abort(): void {
    this.#abortController.abort()
    this.#loadingController.abort()
    this.#stream.close()
    this.#executor.close()
    this.#changed.notify()
  }

  async #start(): Promise<void> {
    const { transactions } = this.#options
    const { signal } = this.#abortController
    await this.#context.createQueue(signal)
    if (transactions !== undefined && this.#stopping === null) {
      const onFailed = (error: StratalogError): void => this.#finished.reject(error)
      this.#series = await openJobSeries({ transactions, onFailed, signal })
    }
    this.#resume()
  }

  async #stop(): Promise<void> {
    this.#stream.stop()
    this.#loadingController.abort()
    void this.#prefetch.giveBack()
    await this.#until(() => this.#runningCount === 0)
    await this.#series?.end(this.#context.client.options.requestTimeoutMs)
    await this.#until(() => this.#unconfirmedResultCount === 0)
    await this.#stream.drained()
    this.#stream.close()
  }

  /**
   * Stops the run when its signal aborts or jobs cannot be loaded. Waits for running handlers without a time limit. The
   * wait for their results to be stored is limited, so that an outage cannot keep the run from ending.
   */
  async #stopWithDeadline(): Promise<void> {
    const { probe, closeTimeoutMs } = this.#context
    const stopped = this.stop()
    await this.#until(() => this.#runningCount === 0)
    await new CloseDeadline(closeTimeoutMs, probe).waitFor(
      Promise.race([stopped, this.#finished.promise.catch(() => undefined)]),
    )
    this.abort()
  }

  /** Resolves when the condition holds or the run has ended. */
  async #until(condition: () => boolean): Promise<void> {
    while (!condition() && !this.#abortController.signal.aborted) await this.#changed.wait()
  }

  #onJobs(jobs: readonly JobMessage[]): void {
    if (this.#origin.values.needsLoading && this.#stopping === null) this.#loaded = this.#loadJobs(jobs, this.#loaded)
    else this.#acceptJobs(jobs)
  }

  /** Never rejects. */
  async #loadJobs(jobs: readonly JobMessage[], after: Promise<void>): Promise<void> {
    const { signal } = this.#loadingController
    this.#loadingCount += jobs.length
    try {
      const locked = await loadTakenJobs(this.#origin, jobs, { signals: [signal], timeoutMs: Infinity, after })
      this.#loadingCount -= jobs.length
      this.#acceptJobs(locked)
    } catch (error) {
      if (signal.aborted || this.#context.client.closed) return
      this.#loadingFailure = { error }
      void this.#stopWithDeadline()
    }
  }

  #acceptJobs(jobs: readonly JobMessage[]): void {
    for (const job of jobs) this.#prefetch.add(job)
    if (this.#stopping === null) this.#startAndRequestJobs()
    else void this.#prefetch.giveBack()
  }

  #resume(): void {
    this.#isSuspended = false
    this.#startAndRequestJobs()
  }

  /** Starts jobs while there is capacity, and requests more. */
  #startAndRequestJobs(): void {
    if (!this.#isActive()) return
    if (this.#series?.isFull) {
      this.#isSuspended = true
      void this.#series.changed().then(() => this.#resume())
      return
    }
    const { concurrency } = this.#options
    if (
      this.#unconfirmedResultCount >=
      Math.max(UNCONFIRMED_RESULTS_MAX.count, UNCONFIRMED_RESULTS_MAX.factor * concurrency)
    )
      return
    while (this.#runningCount < concurrency) {
      const message = this.#prefetch.take()
      if (message === null) break
      void this.#processJob(message)
      // A handler may have stopped the run, or exceeded TURN_MS_MAX.
      if (!this.#isActive()) return
    }
    const count = concurrency - this.#runningCount - this.#stream.wantCount - this.#loadingCount
    const prefetchCount = this.#prefetch.missingCount - this.#stream.wantAheadCount - this.#loadingCount
    if (count > 0 || prefetchCount > 0) this.#stream.want(Math.max(0, count), Math.max(0, prefetchCount))
  }

  #isActive(): boolean {
    return !this.#isSuspended && this.#stopping === null && !this.#abortController.signal.aborted
  }

  /**
   * Called before each handler. If the current event loop turn has exceeded TURN_MS_MAX, suspends the runner until the
   * next turn.
   */
  #yieldIfTurnTooLong(nowMs: number): void {
    if (this.#turnStartMs === null) {
      this.#turnStartMs = nowMs
      setImmediate(() => {
        this.#turnStartMs = null
      })
    } else if (nowMs - this.#turnStartMs >= TURN_MS_MAX) {
      this.#isSuspended = true
      setImmediate(() => this.#resume())
    }
  }

  /** Runs the handler for one job, and reports the outcome. Never rejects. */
  async #processJob(message: JobMessage): Promise<void> {
    this.#runningCount++
    const job = new Job(this.#origin, message)
    const outputs = this.#series && new JobOutputs(this.#series, job)
    const startMs = performance.now()
    this.#yieldIfTurnTooLong(startMs)
    let stored: Promise<void> | null = null
    try {
      const result = await this.#executor.handle(job, message, outputs)
      if (job.isEnded) outputs?.drop()
      else stored = this.#executor.reportSuccess(job, result, outputs)
    } catch (error) {
      outputs?.drop()
      // After the run has ended, the error is probably only the handler's reaction to its signal.
      if (!this.#abortController.signal.aborted) stored = this.#executor.reportFailure(job, error)
    }
    this.#prefetch.recordHandlerFinished(startMs, performance.now())
    this.#runningCount--
    this.#unconfirmedResultCount++
    this.#changed.notify()
    this.#startAndRequestJobs()
    // If no handler is running, no further job can join the next transaction, so start that transaction now.
    if (this.#runningCount === 0) outputs?.expedite()
    await stored
    this.#unconfirmedResultCount--
    this.#changed.notify()
    this.#startAndRequestJobs()
  }
}
