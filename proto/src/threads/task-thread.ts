/**
 * A worker thread that runs tasks, whose entry file calls `serveTasks`. It starts with its first task, and again after
 * it has stopped or crashed. It keeps the process alive only while it has tasks.
 */
import type { Worker, WorkerOptions } from 'node:worker_threads'
import { whenAborted } from '../waiting/abort.ts'
import { fromPlainError } from './plain-error.ts'
import type { EventMessage, FromTaskWorker, ToTaskWorker } from './serve-tasks.ts'
import { startWorker } from './start-worker.ts'

export interface TaskThreadOptions extends Pick<WorkerOptions, 'workerData' | 'resourceLimits'> {
  readonly name: string
  /** Passes `process.env` explicitly, as it is when the thread starts. Default false. */
  readonly copiesEnv?: boolean
  /** Converts the cause of a crash, such as ERR_WORKER_OUT_OF_MEMORY, to the error of the running tasks. */
  readonly crashError?: (cause: NodeJS.ErrnoException) => Error
  /** Receives the values that the thread passes to `sendEvent`. */
  readonly onEvent?: ((event: never) => void) | undefined
  /** Called when the thread has stopped or crashed, so that its state is lost. */
  readonly onStopped?: () => void
}

export interface TaskOptions<Progress> {
  /** Aborts the task's signal in the thread. The task still decides how it ends. */
  readonly signal?: AbortSignal | undefined
  /** The buffers of the request that are moved instead of copied. */
  readonly transfer?: ArrayBuffer[]
  readonly onProgress?: ((progress: Progress) => void) | undefined
}

export class TaskThread<Request extends object, Result, Progress = never> {
  readonly #entry: URL
  readonly #options: TaskThreadOptions
  readonly #tasks = new Map<number, PromiseWithResolvers<Result> & Pick<TaskOptions<Progress>, 'onProgress'>>()
  #worker: Worker | null = null
  #nextId = 0
  #idleTimer: NodeJS.Timeout | undefined
  #closeError: Error | null = null

  constructor(entry: URL, options: TaskThreadOptions) {
    this.#entry = entry
    this.#options = options
  }

  get isRunning(): boolean {
    return this.#worker !== null
  }

  /** Errors: the task's, with all fields of a StratalogError; the error of a crash, {@link stop} or {@link close}. */
  async run(request: Request, { signal, transfer = [], onProgress }: TaskOptions<Progress> = {}): Promise<Result> {
    if (this.#closeError !== null) throw this.#closeError
    clearTimeout(this.#idleTimer)
    const worker = this.start()
    const id = this.#nextId++
    worker.postMessage({ id, request } satisfies ToTaskWorker<Request>, transfer)
    const task = { ...Promise.withResolvers<Result>(), onProgress }
    this.#tasks.set(id, task)
    worker.ref()
    const stopListening = whenAborted(signal, () => worker.postMessage({ id } satisfies ToTaskWorker<Request>))
    try {
      return await task.promise
    } finally {
      stopListening()
      this.#tasks.delete(id)
      // Only the current thread is released: one that is terminating keeps the process alive until `stop` resolves.
      if (this.#tasks.size === 0) this.#worker?.unref()
    }
  }

  /** Starts the thread unless it is running, so that a task need not wait for its code to load. */
  start(): Worker {
    if (this.#worker !== null) return this.#worker
    const { crashError = (cause) => cause, onEvent, copiesEnv, name, workerData, resourceLimits } = this.#options
    const options = { name, workerData, resourceLimits, env: copiesEnv ? process.env : undefined }
    const worker = startWorker<FromTaskWorker<Result, Progress> | EventMessage>(this.#entry, options, {
      message: (message) => {
        if ('event' in message) return onEvent?.(message.event as never)
        const task = this.#tasks.get(message.id)
        if ('progress' in message) task?.onProgress?.(message.progress)
        else if ('result' in message) task?.resolve(message.result)
        else task?.reject(fromPlainError(message.error))
      },
      ended: (cause) => {
        if (this.#worker === worker) void this.stop(crashError(cause ?? new Error(`thread ${name} has exited`)))
      },
    })
    worker.unref()
    this.#worker = worker
    return worker
  }

  /** Stops the thread unless another task starts within this time. No task may be running. */
  stopIfIdleFor(idleMs: number): void {
    clearTimeout(this.#idleTimer)
    if (this.#worker !== null) this.#idleTimer = setTimeout(() => void this.stop(), idleMs).unref()
  }

  /** Terminates the thread, and fails its tasks with `error`. */
  async stop(error: Error = new Error(`thread ${this.#options.name} was stopped`)): Promise<void> {
    clearTimeout(this.#idleTimer)
    const worker = this.#worker
    this.#worker = null
    for (const { reject } of this.#tasks.values()) reject(error)
    this.#options.onStopped?.()
    await worker?.terminate()
  }

  /** Like {@link stop}, but later tasks fail too. */
  close(error: Error): Promise<void> {
    this.#closeError = error
    return this.stop(error)
  }
}
