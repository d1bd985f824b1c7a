/** The workers of one Queue object. Each call of `run` has its own stream, and all calls of `take` share one stream. */
import { setMaxListeners } from 'node:events'
import { runInBackground } from '@stratalog/client/background'
import { MetadataService, QueueAdminService } from '@stratalog/proto'
import { type ControlChange, controlsOf, type QueueControls } from './control-options.ts'
import { Job, type JobStreamContext } from './job.ts'
import { JobRunner } from './job-runner.ts'
import type { JobValues } from './job-values.ts'
import { loadTakenJobs } from './load-taken-jobs.ts'
import { isQueueMissing, type QueueCalls, queueClosed } from './queue-calls.ts'
import { type ResolvedQueueOptions, resolveTakeOptions, type TakeOptions } from './queue-options.ts'
import type { QueueSetup } from './queue-setup.ts'
import { type AnyWorkOptions, resolveWorkOptions } from './work-options.ts'
import { WorkStream, type WorkStreamOptions } from './work-stream.ts'

/**
 * Changes the controls of a queue's worker group: pause, rate limit and bindings (job filters). Also applies the
 * declared controls, which are those passed as options to `createQueue`.
 */
class GroupControls {
  readonly #calls: QueueCalls
  readonly #setup: QueueSetup
  readonly #target: { readonly queue: string; readonly group: string }
  #declared: ControlChange
  /** The topic to which the declared controls were applied. */
  #appliedTopicId: string | null = null

  constructor(calls: QueueCalls, setup: QueueSetup, queue: string, group: string, declared: ControlChange) {
    this.#calls = calls
    this.#setup = setup
    this.#target = { queue, group }
    this.#declared = declared
  }

  /** Creates the queue if necessary, so that a group can be paused or bound before the first job. */
  async change(change: ControlChange, signal: AbortSignal | undefined): Promise<QueueControls> {
    const alter = () => this.#calls.call(QueueAdminService.alterQueue, { ...this.#target, ...change }, signal)
    await this.#setup.ensure({ signal })
    const { controls } = await alter().catch(async (error: unknown) => {
      if (!isQueueMissing(error)) throw error
      await this.#setup.ensure({ signal, forceRefresh: true })
      return await alter()
    })
    // Update the declared controls, so that applying them later does not undo this change.
    const { rateLimit, bindings } = this.#declared
    this.#declared = {
      ...(rateLimit && { rateLimit: change.rateLimit ?? rateLimit }),
      ...(bindings && { bindings: change.bindings ?? bindings }),
    }
    return controlsOf(controls)
  }

  /**
   * Applies the controls from `createQueue`. This happens only once per topic id, so that a reconnecting worker does
   * not undo an operator's change.
   */
  async applyInitialControls(topicId: string, signal: AbortSignal): Promise<void> {
    if (Object.keys(this.#declared).length === 0 || topicId === this.#appliedTopicId) return
    await this.#calls.call(QueueAdminService.alterQueue, { ...this.#target, ...this.#declared }, signal)
    this.#appliedTopicId = topicId
  }
}

export class QueueWorkers<T> {
  readonly controls: GroupControls
  readonly #calls: QueueCalls
  readonly #setup: QueueSetup
  readonly #queue: string
  readonly #options: ResolvedQueueOptions<T>
  readonly #values: JobValues<T>
  readonly #runners = new Set<JobRunner<T>>()
  /** The stream that all calls of `take` share, with the settings that its jobs need; null while none is open. */
  #takeStreamContext: JobStreamContext<T> | null = null
  readonly #stopped = new AbortController()

  constructor(
    calls: QueueCalls,
    setup: QueueSetup,
    queue: string,
    options: ResolvedQueueOptions<T>,
    values: JobValues<T>,
  ) {
    this.#calls = calls
    this.#setup = setup
    this.#queue = queue
    this.#options = options
    this.#values = values
    setMaxListeners(0, this.#stopped.signal)
    this.controls = new GroupControls(calls, setup, queue, options.group, options.controls)
  }

  get isStopped(): boolean {
    return this.#stopped.signal.aborted
  }

  get isRunning(): boolean {
    return this.#runners.size > 0
  }

  async take(options: TakeOptions): Promise<Job<T>[]> {
    const { count, waitMs } = resolveTakeOptions(options)
    const { signal } = options
    const untilMs = performance.now() + waitMs
    if (this.isStopped) throw queueClosed()
    await this.#setup.ensure({ signal, retryTimeoutMs: Math.max(waitMs, this.#calls.client.options.requestTimeoutMs) })
    if (this.isStopped) throw queueClosed()
    this.#takeStreamContext ??= this.#openStream(
      { isRun: false, isTransactional: false },
      {
        exclusive: false,
        onJobs: () => undefined,
        onEnded: () => {
          this.#takeStreamContext = null
        },
      },
    )
    const origin = this.#takeStreamContext
    for (;;) {
      const taken = await origin.stream.take({ count, untilMs, signal })
      if (!this.#values.needsLoading || taken.length === 0) return taken.map((message) => new Job(origin, message))
      const timeoutMs = Math.max(untilMs - performance.now(), this.#calls.client.options.requestTimeoutMs)
      const locked = await loadTakenJobs(origin, taken, { signals: [signal, this.#stopped.signal], timeoutMs })
      if (locked.length > 0) return locked.map((message) => new Job(origin, message))
    }
  }

  async run(rawOptions: AnyWorkOptions<T>): Promise<void> {
    const options = resolveWorkOptions(rawOptions)
    if (this.isStopped) throw queueClosed()
    const { client } = this.#calls
    const { exclusive, transactions } = options
    const runner = new JobRunner(options, {
      client,
      queue: this.#queue,
      group: this.#options.group,
      scope: this,
      probe: (signal) => this.probeCluster(signal),
      closeTimeoutMs: this.#options.closeTimeoutMs ?? client.options.closeTimeoutMs,
      createQueue: (signal) =>
        this.#setup.ensure({ signal, retryTimeoutMs: Number.POSITIVE_INFINITY, forceRefresh: true }),
      openStream: (handlers) =>
        this.#openStream({ isRun: true, isTransactional: transactions !== undefined }, { ...handlers, exclusive }),
    })
    this.#runners.add(runner)
    try {
      await runInBackground(() => runner.run())
    } finally {
      this.#runners.delete(runner)
    }
  }

  /** Takes no more jobs. Resolves when all handlers have finished and their results are stored. */
  async stop(): Promise<void> {
    this.#stopped.abort(queueClosed())
    this.#takeStreamContext?.stream.stop()
    await Promise.all(Array.from(this.#runners, (runner) => runner.stop()))
  }

  /**
   * Resolves when the reported results of taken jobs are stored. Jobs without a result are not awaited. Call it after
   * {@link stop}.
   */
  async drained(): Promise<void> {
    await this.#takeStreamContext?.stream.drained()
  }

  /**
   * Resolves if the cluster responds. The group's coordinator is queried only if this object has workers, because a
   * principal that only puts jobs may lack permission on the group.
   */
  probeCluster(signal: AbortSignal): Promise<unknown> {
    const { client } = this.#calls
    if (this.isRunning || this.#takeStreamContext !== null)
      return client.groups.findCoordinator(this.#options.group, { signal })
    return client.call(MetadataService.describeTopics, { topics: [this.#queue] }, { signal })
  }

  /** Ends all workers immediately. The jobs that they still hold are redelivered. */
  abort(): void {
    for (const runner of this.#runners) runner.abort()
    this.#takeStreamContext?.stream.close()
  }

  #openStream(
    use: Pick<JobStreamContext<T>, 'isRun' | 'isTransactional'>,
    options: Pick<WorkStreamOptions, 'exclusive' | 'onJobs' | 'onEnded'>,
  ): JobStreamContext<T> {
    const { group, lockMs } = this.#options
    const queue = this.#queue
    const prepare = (signal: AbortSignal): Promise<string | null> => this.#prepare(signal)
    return {
      queue,
      values: this.#values,
      lockMs,
      notices: this.#calls.client.notices,
      ...use,
      stream: runInBackground(
        () => new WorkStream({ ...options, client: this.#calls.client, queue, group, lockMs, prepare }),
      ),
    }
  }

  /**
   * Prepares a new stream, and returns the topic id; null if the queue was deleted. A worker does not re-create a
   * deleted queue, because operators could otherwise never delete a queue that has workers.
   */
  async #prepare(signal: AbortSignal): Promise<string | null> {
    const { notices } = this.#calls.client
    const queue = this.#queue
    const topic = await this.#setup.lookUp(signal)
    if (topic === null) {
      notices.reportOnce(`queue ${queue}`, {
        code: 'TOPIC_MISSING',
        message: `the queue ${queue} was deleted; its workers wait until it exists again`,
        hint: 'Put a job, which creates the queue, or stop the workers.',
        details: { queue },
      })
      return null
    }
    notices.settle(`queue ${queue}`, 'the queue exists again', { queue })
    const topicId = topic.topicId.toString('hex')
    await this.#setup.ensure({ signal })
    await this.controls.applyInitialControls(topicId, signal)
    return topicId
  }
}
