/**
 * Gives jobs to a handler, as many at a time as is allowed, and says what became of them.
 *
 * The next job begins while the end of the last one is being stored: many ends then share a commit.
 */
import type { Logger } from '@stratalog/client'
import { isStratalogError, type StratalogError, withResolvers } from '@stratalog/proto'
import type { Job } from './job.ts'
import { type JobOutputs, type JobSeries, openJobSeries } from './job-series.ts'
import { JobsAhead } from './jobs-ahead.ts'
import type { AnyWorkOptions, FailureDecision, WorkOptions } from './queue-options.ts'
import type { JobMessage, WorkLine } from './work-line.ts'

export interface RunnerPort<T> {
  readonly open: (onJobs: (jobs: readonly JobMessage[]) => void, onFailed: (error: StratalogError) => void) => WorkLine
  readonly job: (message: JobMessage, line: WorkLine) => Job<T>
  /** Sends what the handler has returned to whoever has asked for it. */
  readonly answer: (job: Job<T>, value: unknown) => Promise<void>
  readonly logger: Logger
  /** For the last transaction of a run. */
  readonly endTimeoutMs: number
  readonly queue: string
}

/** Jobs whose end is being stored, beyond which no new one begins: so many, and so many for each that may be under way. */
const ENDING = { count: 1000, factor: 16 }
/** That a worker may ask for. */
const WANT_MAX = 10_000
const STUCK_MS = 100

export class JobRunner<T> {
  readonly #options: AnyWorkOptions<T>
  readonly #concurrency: number
  readonly #port: RunnerPort<T>
  readonly #line: WorkLine
  readonly #ahead: JobsAhead
  readonly #over = withResolvers<void>()
  /** Handlers at work. */
  #runningCount = 0
  /** Jobs whose end is being stored. */
  #endingCount = 0
  /** Null without transactions. */
  #series: JobSeries | null = null
  #isAwaitingRoom = false
  #stopping: Promise<void> | null = null
  readonly #closing = new AbortController()
  /** Called when a job is over, or its end is stored. */
  #onChange: (() => void) | null = null

  constructor(options: AnyWorkOptions<T>, concurrency: number, port: RunnerPort<T>) {
    this.#options = options
    this.#concurrency = concurrency
    this.#port = port
    this.#line = port.open(
      (jobs) => {
        for (const job of jobs) this.#ahead.add(job)
        this.#fill()
      },
      (error) => (error.code === 'CLIENT_CLOSED' ? this.#over.resolve() : this.#over.reject(error)),
    )
    this.#ahead = new JobsAhead(this.#line, WANT_MAX - concurrency)
  }

  async run(): Promise<void> {
    const { signal, transactions } = this.#options
    const onAbort = (): void => void this.stop()
    if (signal?.aborted) return
    signal?.addEventListener('abort', onAbort, { once: true })
    const checks = setInterval(() => this.#ahead.giveBackIfStuck(), STUCK_MS).unref()
    try {
      if (transactions !== undefined) {
        const onFailed = (error: StratalogError): void => this.#over.reject(error)
        this.#series = await openJobSeries({ transactions, onFailed, signal: this.#closing.signal })
      }
      this.#fill()
      await this.#over.promise
    } finally {
      // Others get what this worker still has.
      this.#line.close()
      this.#closing.abort()
      clearInterval(checks)
      signal?.removeEventListener('abort', onAbort)
    }
  }

  /** Finishes the jobs under way; those that have not begun go to others. */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop()
    return this.#stopping
  }

  async #stop(): Promise<void> {
    await this.#line.stop()
    await this.#ahead.giveBack()
    while (this.#runningCount > 0) await this.#changed()
    await this.#series?.end(this.#port.endTimeoutMs)
    while (this.#endingCount > 0) await this.#changed()
    this.#line.close()
  }

  #changed(): Promise<void> {
    return new Promise((resolve) => {
      this.#onChange = resolve
    })
  }

  /** Begins jobs for which there is room, and asks for more. */
  #fill(): void {
    if (this.#stopping !== null || this.#isAwaitingRoom) return
    const room = this.#series?.room() ?? null
    if (room !== null) {
      this.#isAwaitingRoom = true
      void room.then(() => {
        this.#isAwaitingRoom = false
        this.#fill()
      })
      return
    }
    const endingMax = Math.max(ENDING.count, ENDING.factor * this.#concurrency)
    while (this.#runningCount < this.#concurrency && this.#endingCount < endingMax) {
      const message = this.#ahead.take()
      if (message === null) break
      void this.#work(this.#port.job(message, this.#line))
    }
    if (this.#endingCount >= endingMax) return
    const { wantCount, wantAheadCount } = this.#line
    const count = this.#concurrency - this.#runningCount - wantCount
    const aheadCount = this.#ahead.missingCount - wantAheadCount
    if (count > 0 || aheadCount > 0) this.#line.want(Math.max(0, count), Math.max(0, aheadCount))
  }

  /** Never rejects. */
  async #work(job: Job<T>): Promise<void> {
    this.#runningCount++
    const outputs = this.#series?.begin(job) ?? null
    const startMs = performance.now()
    let end: () => Promise<void>
    try {
      const answer = await this.#handle(job, outputs)
      end = () => this.#done(job, answer, outputs)
    } catch (error) {
      outputs?.drop()
      end = () => this.#failed(job, error)
    }
    this.#ahead.handled(startMs, performance.now())
    this.#runningCount--
    this.#endingCount++
    this.#onChange?.()
    if (job.isEnded) outputs?.drop()
    const stored = job.isEnded ? null : this.#stored(job, end)
    this.#fill()
    // There is nothing to gather for the next transaction.
    if (this.#runningCount === 0) outputs?.hurry()
    await stored
    this.#endingCount--
    this.#onChange?.()
    this.#fill()
  }

  async #handle(job: Job<T>, outputs: JobOutputs | null): Promise<unknown> {
    const { handler } = this.#options
    if (outputs === null) return await (handler as WorkOptions<T>['handler'])(job, job)
    const answer = await handler(job, outputs)
    await outputs.tx.end()
    return answer
  }

  async #done(job: Job<T>, answer: unknown, outputs: JobOutputs | null): Promise<void> {
    // Who waits for an answer says so in a header.
    const mayBeAwaited = job.headers.length > 0
    if (outputs === null) {
      if (mayBeAwaited) await this.#port.answer(job, answer)
      await job.done()
      return
    }
    if (mayBeAwaited) outputs.hurry()
    try {
      if (!(await outputs.commit())) return
    } catch (error) {
      await this.#failed(job, error)
      return
    }
    if (mayBeAwaited) await this.#port.answer(job, answer)
  }

  async #stored(job: Job<T>, end: () => Promise<void>): Promise<void> {
    try {
      await end()
    } catch (error) {
      if (!isStratalogError(error)) {
        this.#over.reject(error)
        return
      }
      const facts = { queue: this.#port.queue, job: job.id, err: error }
      this.#port.logger.warn(facts, 'the end of a job was not stored: it may come again')
    }
  }

  async #failed(job: Job<T>, error: unknown): Promise<void> {
    const { onError = 'retry' } = this.#options
    const decision: FailureDecision = typeof onError === 'function' ? await onError(error, job) : onError
    const { logger, queue } = this.#port
    logger.warn({ queue, job: job.id, attempt: job.attempt, err: error }, 'the handler of a job has failed')
    if (decision === 'fail') await job.fail(error)
    else await job.retry(decision === 'retry' ? {} : { delayMs: decision.retryAfterMs })
  }
}
