/**
 * A work queue: clients enqueue jobs with `put`, and each job is processed by one of the workers that share the queue.
 *
 * A queue consists of a topic and a group. The topic stores the jobs, which are as durable as any records. The group's
 * coordinator delivers them. The first put or take creates the queue, along with a second topic for dead letters.
 * During an outage, calls are retried for the client's `requestTimeoutMs`.
 */
import {
  Client,
  type ClientOptions,
  type CloseOptions,
  checkClientOptions,
  closeTimeoutOf,
  createClient,
} from '@stratalog/client'
import { SendBatchError } from '@stratalog/producer'
import { isStratalogError } from '@stratalog/proto'
import { isCalledWithin } from '../call-scope.ts'
import { RECEIVE_CHANNEL, traceTake } from '../receive-tracing.ts'
import { CloseDeadline } from './close-deadline.ts'
import {
  type Binding,
  bindingsChange,
  type ControlChange,
  controlsOf,
  type QueueControls,
  type RateLimit,
  rateLimitChange,
} from './control-options.ts'
import { DeadLetterQueue } from './dead-letter-queue.ts'
import { type Job, onLoopLeft } from './job.ts'
import type { JobInfo, PeekedJob, ScheduledJob } from './job-info.ts'
import { JobValues } from './job-values.ts'
import { JobWriter } from './job-writer.ts'
import { invalidValue, type QueueCallOptions, signalOf } from './option-checks.ts'
import { checkPutIfAbsent, type PutIfAbsentOptions, type PutOptions } from './put-options.ts'
import { type ListJobsOptions, QueueBacklog, type QueueStats } from './queue-backlog.ts'
import { QueueCalls, queueClosed } from './queue-calls.ts'
import { type QueueOptions, type ResolvedQueueOptions, resolveQueueOptions, type TakeOptions } from './queue-options.ts'
import { QueueSetup } from './queue-setup.ts'
import { QueueWorkers } from './queue-workers.ts'
import type { RequestOptions } from './request.ts'
import type { AnyWorkOptions, TransactionalWorkOptions, WorkOptions } from './work-options.ts'

/**
 * Creates a queue object. Errors: INVALID_CONFIG.
 * @param client a shared client, which stays open when the queue is closed, or options for a client that the queue
 * owns.
 */
export function createQueue<T = unknown>(
  client: Client | ClientOptions,
  name: string,
  options: QueueOptions<T> = {},
): Queue<T> {
  const resolved = resolveQueueOptions(name, options)
  if (client instanceof Client) return new Queue(client, name, resolved, false)
  checkClientOptions('createQueue', client, {})
  return new Queue(createClient(client), name, resolved, true)
}

export class Queue<T = unknown> implements AsyncIterable<Job<T>>, AsyncDisposable {
  readonly name: string
  readonly client: Client
  readonly #dead: DeadLetterQueue<T>
  readonly #options: ResolvedQueueOptions<T>
  readonly #ownsClient: boolean
  readonly #calls: QueueCalls
  readonly #setup: QueueSetup
  readonly #writer: JobWriter<T>
  readonly #workers: QueueWorkers<T>
  readonly #backlog: QueueBacklog<T>
  #closing: Promise<void> | null = null
  #closeDeadline: CloseDeadline | null = null

  constructor(client: Client, name: string, options: ResolvedQueueOptions<T>, ownsClient: boolean) {
    const calls = new QueueCalls(client)
    const setup = new QueueSetup(calls, name, options.layout)
    const values = new JobValues(calls, name, options.serde)
    this.name = name
    this.client = client
    this.#dead = new DeadLetterQueue(calls, name)
    this.#options = options
    this.#ownsClient = ownsClient
    this.#calls = calls
    this.#setup = setup
    this.#writer = new JobWriter(calls, setup, name, options.serde)
    this.#workers = new QueueWorkers(calls, setup, name, options, values)
    this.#backlog = new QueueBacklog(calls, name, options.group, values)
  }

  /** Jobs that failed permanently or expired. */
  get dead(): DeadLetterQueue<T> {
    return this.#dead
  }

  /**
   * Puts a job. Resolves with its id when a majority of the replicas has it on disk.
   * Errors: QUEUE_FULL, which means that the job was not enqueued; any error of Producer.send, such as
   * DELIVERY_TIMED_OUT, in which case the job may have been enqueued.
   */
  async put(value: T, options?: PutOptions): Promise<string> {
    try {
      return (await this.#calls.track(() => this.#writer.put([value], options)))[0] ?? options!.id!
    } catch (error) {
      throw error instanceof SendBatchError ? error.errors[0] : error
    }
  }

  /**
   * Like {@link put} with an id, and tells whether the job was enqueued.
   * @returns false if it was dropped as a duplicate.
   */
  async putIfAbsent(value: T, options: PutIfAbsentOptions): Promise<boolean> {
    checkPutIfAbsent(options)
    return (await this.#calls.track(() => this.#writer.put([value], options)))[0] !== null
  }

  /** Puts jobs in this order. Errors: SendBatchError, with the outcome of each job. */
  async putMany(values: readonly T[], options?: PutOptions): Promise<string[]> {
    if (!Array.isArray(values)) throw invalidValue('values', values, 'a list of jobs')
    return (await this.#calls.track(() => this.#writer.put(values, options))).map((id) => id ?? options!.id!)
  }

  /**
   * Puts a job and resolves with its handler's return value, which is transferred as JSON.
   * Errors: JOB_FAILED with the reason if the job fails permanently; REQUEST_TIMED_OUT, after which the job may still
   * be processed.
   */
  request<Answer = unknown>(value: T, options: RequestOptions = {}): Promise<Answer> {
    return this.#writer.request(value, options) as Promise<Answer>
  }

  /**
   * Removes a delayed job or a schedule.
   * @param id the id that `put` returned.
   * @returns false if the job is already enqueued, or is unknown.
   */
  cancel(id: string, options: QueueCallOptions = {}): Promise<boolean> {
    return this.#calls.track(() => this.#backlog.cancel(id, options))
  }

  take(options: TakeOptions & { readonly count: number }): Promise<Job<T>[]>
  take(options: TakeOptions & { readonly waitMs: number }): Promise<Job<T> | null>
  take(options?: TakeOptions): Promise<Job<T>>
  /**
   * Takes one job, or a list of jobs with `count`. Returns null if no job arrives within `waitMs` and `count` is not
   * set. Errors: CANCELLED, CLIENT_CLOSED; authorization errors.
   */
  async take(options: TakeOptions = {}): Promise<Job<T>[] | Job<T> | null> {
    const taking = this.#workers.take(options)
    if (RECEIVE_CHANNEL.hasSubscribers) {
      traceTake({ group: this.#options.group, queue: this.name }, taking, options?.count !== undefined)
    }
    const jobs = await taking
    return options.count === undefined ? (jobs[0] ?? null) : jobs
  }

  /**
   * Yields jobs one at a time until the queue is closed. Each must be ended with `done`, `retry` or `fail`. If the loop
   * exits and its last job is not ended within `lockMs`, that job is retried.
   */
  async *[Symbol.asyncIterator](): AsyncGenerator<Job<T>> {
    if (this.#workers.isStopped) throw queueClosed()
    for (;;) {
      const job = await this.take().catch((error: unknown) => {
        if (this.#workers.isStopped && isStratalogError(error, 'CLIENT_CLOSED')) return null
        throw error
      })
      if (job === null) return
      let hasContinued = false
      try {
        yield job
        hasContinued = true
      } finally {
        if (!hasContinued) onLoopLeft(job)
      }
    }
  }

  run<OutKey, OutValue>(options: TransactionalWorkOptions<T, OutKey, OutValue>): Promise<void>
  run(options: WorkOptions<T>): Promise<void>
  /**
   * Processes jobs until the signal aborts or the queue is closed.
   * Errors: permanent ones, such as missing permissions.
   */
  run(options: AnyWorkOptions<T>): Promise<void> {
    return this.#workers.run(options)
  }

  /**
   * Returns the job counts. Unlike the other read-only calls, it creates a missing queue if the user has permission.
   */
  stats(options: QueueCallOptions = {}): Promise<QueueStats> {
    return this.#calls.track(() => this.#backlog.stats(options, (signal) => this.#setup.createIfAllowed(signal)))
  }

  /**
   * The next jobs, without taking them.
   * @param count default 10; at most 1,000.
   */
  peek(count?: number, options: QueueCallOptions = {}): Promise<PeekedJob<T>[]> {
    return this.#calls.track(() => this.#backlog.peek(count, options))
  }

  /** Lists the group's unfinished jobs by partition and offset. The list is read in pages, so it is not a snapshot. */
  jobs(options: ListJobsOptions = {}): AsyncGenerator<JobInfo<T>> {
    return this.#backlog.jobs(options)
  }

  /** Lists the schedules (recurring jobs, put with `everyMs` or `cron`), ordered by id. */
  schedules(options: QueueCallOptions = {}): AsyncGenerator<ScheduledJob<T>> {
    return this.#backlog.scheduled('schedules', options)
  }

  /** Lists the delayed jobs (put with `delayMs` or `at`) that are not due yet, ordered by id. */
  delayedJobs(options: QueueCallOptions = {}): AsyncGenerator<ScheduledJob<T>> {
    return this.#backlog.scheduled('delayedJobs', options)
  }

  /**
   * Looks up an unfinished job, a delayed job or a schedule.
   * @param id `job.id`, or the id that `put` returned.
   * @returns null if the job is finished or unknown.
   */
  getJob(id: string, options: QueueCallOptions = {}): Promise<JobInfo<T> | ScheduledJob<T> | null> {
    return this.#calls.track(() => this.#backlog.getJob(id, options))
  }

  /**
   * Removes a job from the group without creating a dead letter. A worker that holds the job loses its lock. Also
   * cancels a delayed job or a schedule.
   * @param id as for {@link getJob}.
   * @returns false if the job is finished or unknown.
   */
  removeJob(id: string, options: QueueCallOptions = {}): Promise<boolean> {
    return this.#calls.track(() => this.#backlog.removeJob(id, options))
  }

  /** Resolves when all jobs that are in the queue now are done or dead-lettered. Errors: CANCELLED, CLIENT_CLOSED. */
  join(options: QueueCallOptions = {}): Promise<void> {
    return this.#backlog.join(options)
  }

  /** Drops all jobs that are in the queue now, including those that workers hold. */
  purge(options: QueueCallOptions = {}): Promise<void> {
    return this.#calls.track(() => this.#backlog.purge(options))
  }

  /** Stops deliveries to all workers of the group; they can finish the jobs that they hold. */
  pause(options: QueueCallOptions = {}): Promise<QueueControls> {
    return this.#changeControls('pause', { paused: true }, options)
  }

  resume(options: QueueCallOptions = {}): Promise<QueueControls> {
    return this.#changeControls('resume', { paused: false }, options)
  }

  /** Limits the deliveries to all workers of the group together; null removes the limit. */
  async setRateLimit(limit: RateLimit | null, options: QueueCallOptions = {}): Promise<QueueControls> {
    return await this.#changeControls('setRateLimit', rateLimitChange(limit), options)
  }

  /**
   * Sets the group's bindings (job filters). The group receives only jobs that match at least one binding; an empty
   * list matches all jobs.
   */
  async setBindings(bindings: readonly Binding[], options: QueueCallOptions = {}): Promise<QueueControls> {
    return await this.#changeControls('setBindings', bindingsChange(bindings), options)
  }

  /** Returns the group's controls: whether it is paused, its rate limit and its bindings. */
  controls(options: QueueCallOptions = {}): Promise<QueueControls> {
    return this.#calls.track(async () =>
      controlsOf((await this.#backlog.describe(signalOf('controls', options)))?.controls),
    )
  }

  /**
   * Stops taking jobs and returns the prefetched jobs to the broker. Then waits for running handlers, their results,
   * and calls in flight. Handlers may still put jobs meanwhile; later calls fail with CLIENT_CLOSED. When called from a
   * handler or `onError`, it resolves immediately, and the queue closes afterwards.
   *
   * @param options the timeout; a later call may shorten it. Default: 30 s while the cluster responds, 3 s while it
   * does not. At the timeout, the signals of unfinished jobs abort, those jobs are redelivered, and `run` resolves
   * without waiting for their handlers.
   * Errors: INVALID_CONFIG.
   */
  async close(options: CloseOptions = {}): Promise<void> {
    const timeoutMs = closeTimeoutOf(options)
    this.#closeDeadline?.shorten(timeoutMs)
    this.#closing ??= this.#close(timeoutMs ?? this.#options.closeTimeoutMs ?? this.client.options.closeTimeoutMs)
    if (!isCalledWithin(this.#workers)) await this.#closing
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #changeControls(method: string, change: ControlChange, options: QueueCallOptions): Promise<QueueControls> {
    return this.#calls.track(() => this.#workers.controls.change(change, signalOf(method, options)))
  }

  async #close(timeoutMs: number | undefined): Promise<void> {
    this.#closeDeadline = new CloseDeadline(timeoutMs, (signal) => this.#workers.probeCluster(signal))
    await this.#closeDeadline.waitFor(this.#drain())
    this.#workers.abort()
    this.#calls.end()
    await this.#writer.close()
    if (this.#ownsClient) await this.client.close()
  }

  async #drain(): Promise<void> {
    const hasHandlers = this.#workers.isRunning
    const stopped = this.#workers.stop()
    if (hasHandlers) await stopped
    await this.#calls.drain()
    await this.#workers.drained()
  }
}
