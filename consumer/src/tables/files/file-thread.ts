/** A worker thread that runs file tasks. It starts with its first task, and again after it has crashed. */
import { Worker } from 'node:worker_threads'
import { messageOf, type Resolvers, StratalogError, withResolvers } from '@stratalog/proto'
import { fromPlainError } from '../../replay/engine/thread-messages.ts'
import type {
  FileTask,
  FileTaskResult,
  FileTaskRunner,
  FileWorkerSetup,
  FromFileWorker,
  ToFileWorker,
} from './file-tasks.ts'

interface RunningTask extends Resolvers<FileTaskResult> {
  readonly onRead: (bytes: number) => void
}

/**
 * Half of V8's default, to which a busy thread grows within a minute although its live heap stays near 20 MiB. Dead
 * buffers also accumulate longer in a larger young generation.
 */
const RESOURCE_LIMITS = { maxYoungGenerationSizeMb: 96 }

export class FileThread implements Pick<FileTaskRunner, 'run' | 'close'> {
  readonly #entry: URL
  readonly #setup: FileWorkerSetup
  readonly #tasks = new Map<number, RunningTask>()
  #worker: Worker | null = null
  #nextId = 0

  constructor(entry: URL, setup: FileWorkerSetup) {
    this.#entry = entry
    this.#setup = setup
  }

  async run(task: FileTask, signal: AbortSignal, onRead: (bytes: number) => void): Promise<FileTaskResult> {
    const worker = this.start()
    const id = this.#nextId++
    const running = { ...withResolvers<FileTaskResult>(), onRead }
    const cancel = (): void => worker.postMessage({ id } satisfies ToFileWorker)
    this.#tasks.set(id, running)
    signal.addEventListener('abort', cancel, { once: true })
    try {
      worker.postMessage({ id, task } satisfies ToFileWorker)
      return await running.promise
    } finally {
      signal.removeEventListener('abort', cancel)
      this.#tasks.delete(id)
    }
  }

  /** Running tasks fail. Their files are never committed, so the thread need not stop in order. */
  async close(): Promise<void> {
    await this.#worker?.terminate()
  }

  /** Returns the running worker if there is one. */
  start(): Worker {
    if (this.#worker !== null) return this.#worker
    const worker = new Worker(this.#entry, {
      workerData: this.#setup,
      name: 'stratalog-table',
      resourceLimits: RESOURCE_LIMITS,
    })
    let cause: unknown = 'it was stopped'
    worker.on('message', (message: FromFileWorker) => {
      const task = this.#tasks.get(message.id)
      if ('readBytes' in message) task?.onRead(message.readBytes)
      else if ('result' in message) task?.resolve(message.result)
      else task?.reject(fromPlainError(message.error))
    })
    worker.once('error', (error) => {
      cause = error
    })
    worker.once('exit', () => {
      this.#worker = null
      const error = new StratalogError('WORKER_FAILED', `a worker thread has exited: ${messageOf(cause)}`, { cause })
      for (const { reject } of this.#tasks.values()) reject(error)
    })
    this.#worker = worker
    return worker
  }
}
