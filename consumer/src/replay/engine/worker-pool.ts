/**
 * The worker threads of a replay. A thread that becomes idle takes the next split (an offset range of a partition), so
 * a slow split does not delay other threads.
 *
 * The first failure ends the run, because `readSplit` has already retried transient errors. Splits in progress are
 * stopped and discarded.
 */

import type { Worker } from 'node:worker_threads'
import { bufferOf, StratalogError } from '@stratalog/proto'
import { fromPlainError, startWorker, type WorkerListeners, workerEntry } from '@stratalog/proto/threads'
import type { ReplaySplit } from '../manifest.ts'
import type { SplitWorker } from './split-worker.ts'
import type { FromWorker, SplitCounts, SplitResult, ToWorker, WorkerSetup } from './thread-messages.ts'

/** A thread that does not stop within this time is terminated. */
const STOP_TIMEOUT_MS = 10_000

export interface SplitThread {
  send(message: ToWorker): void
  /** Stops the current split; resolves when the thread has ended. */
  end(): Promise<void>
}

class WorkerThread implements SplitThread {
  readonly #worker: Worker

  constructor(entry: URL, setup: WorkerSetup, listeners: WorkerListeners<FromWorker>) {
    this.#worker = startWorker(entry, { workerData: setup, name: 'stratalog-replay' }, listeners)
  }

  send(message: ToWorker): void {
    this.#worker.postMessage(message)
  }

  async end(): Promise<void> {
    const exited = new Promise<void>((resolve) => this.#worker.once('exit', () => resolve()))
    this.send({ type: 'stop' })
    const timer = setTimeout(() => void this.#worker.terminate(), STOP_TIMEOUT_MS)
    await exited
    clearTimeout(timer)
  }
}

/** Runs a worker in the main thread. Messages arrive in order and asynchronously, as from a worker thread. */
class MainThread implements SplitThread {
  readonly #worker: Promise<SplitWorker | null>

  constructor(setup: WorkerSetup, listeners: WorkerListeners<FromWorker>) {
    const send = (message: FromWorker): void => queueMicrotask(() => listeners.message(message))
    this.#worker = import('./split-worker.ts').then(({ startSplitWorker }) => startSplitWorker(setup, send))
  }

  send(message: ToWorker): void {
    void this.#worker.then((worker) => worker?.receive(message))
  }

  async end(): Promise<void> {
    await (await this.#worker)?.stop()
  }
}

let hasWarned = false

export interface PoolListeners {
  progress(splitId: string, counts: SplitCounts, position: number): void
  /**
   * Receives a split's bytes in order. `onProcessed` must be called once they are processed, which grants the worker
   * credit to send more.
   */
  chunk(splitId: string, bytes: Buffer, onProcessed: () => void): void
  done(result: SplitResult): void
}

interface Thread {
  readonly worker: SplitThread
  split: ReplaySplit | null
}

export class WorkerPool {
  readonly #setup: WorkerSetup
  readonly #unassignedSplits: ReplaySplit[]
  readonly #listeners: PoolListeners
  readonly #threads = new Set<Thread>()
  /** Resolves when every split is finished. Rejects with the first failure. */
  readonly finished: Promise<void>
  /** Never resolves; rejects with the first failure, even one that occurs after the last split has finished. */
  readonly failed: Promise<never>
  readonly #done = Promise.withResolvers<void>()
  readonly #failure = Promise.withResolvers<never>()
  #remainingCount: number
  /** Whether the output of the next split begins with a header. */
  #withHeader: boolean
  #isClosing = false

  /** @param withHeader whether the first split needs a header. False if a resumed run continues an existing stream. */
  constructor(
    setup: WorkerSetup,
    splits: readonly ReplaySplit[],
    threadCountMax: number,
    withHeader: boolean,
    listeners: PoolListeners,
  ) {
    this.#setup = setup
    this.#listeners = listeners
    this.#unassignedSplits = [...splits]
    this.#remainingCount = splits.length
    this.#withHeader = withHeader
    this.failed = this.#failure.promise
    this.finished = Promise.race([this.#done.promise, this.failed])
    this.failed.catch(() => {})
    this.finished.catch(() => {})
    if (splits.length === 0) this.#done.resolve()
    for (let index = 0; index < Math.min(threadCountMax, splits.length); index++) this.#startThread()
  }

  /** Ends the run with an error that occurred in the main thread. */
  fail(error: unknown): void {
    this.#failure.reject(error)
  }

  async close(): Promise<void> {
    this.#isClosing = true
    await Promise.all([...this.#threads].map(({ worker }) => worker.end()))
  }

  #startThread(): void {
    const worker = startSplitThread(this.#setup, {
      message: (message) => this.#receive(thread, message),
      ended: (cause) => {
        this.#threads.delete(thread)
        if (!this.#isClosing) this.#onThreadEnded(thread, cause)
      },
    })
    const thread: Thread = { worker, split: null }
    this.#threads.add(thread)
  }

  #receive(thread: Thread, message: FromWorker): void {
    if (this.#isClosing) return
    switch (message.type) {
      case 'ready':
        this.#assignNext(thread)
        break
      case 'progress':
        this.#listeners.progress(message.splitId, message.counts, message.position)
        break
      case 'chunk': {
        const onProcessed = (): void => thread.worker.send({ type: 'credit', bytes: message.bytes.length })
        this.#listeners.chunk(message.splitId, bufferOf(message.bytes), onProcessed)
        break
      }
      case 'done':
        this.#onSplitDone(thread, message.result)
        break
      case 'failed':
        thread.split = null
        this.fail(fromPlainError(message.error))
    }
  }

  #onSplitDone(thread: Thread, result: SplitResult): void {
    thread.split = null
    try {
      this.#listeners.done(result)
    } catch (error) {
      this.fail(error)
      return
    }
    this.#remainingCount--
    if (this.#remainingCount === 0) this.#done.resolve()
    this.#assignNext(thread)
  }

  #assignNext(thread: Thread): void {
    const split = this.#unassignedSplits.shift()
    if (split === undefined) return
    thread.split = split
    thread.worker.send({ type: 'split', split, withHeader: this.#withHeader })
    this.#withHeader = false
  }

  #onThreadEnded({ split }: Thread, cause: unknown): void {
    const during = split === null ? '' : ` while it read ${split.id}`
    const why = cause instanceof Error ? `: ${cause.message}` : ''
    this.fail(new StratalogError('WORKER_FAILED', `a worker thread ended${during}${why}`, { cause }))
  }
}

/**
 * A worker in the main thread gives the same result, but uses only one core. It is needed if a bundler has merged all
 * code into one file, or if the source is an in-process broker, which other threads cannot reach.
 * @param entry the worker's entry file; null runs the worker in the main thread.
 */
export function startSplitThread(
  setup: WorkerSetup,
  listeners: WorkerListeners<FromWorker>,
  entry: URL | null = workerEntry(import.meta.url, 'worker-main'),
): SplitThread {
  if (setup.access?.transport !== undefined) return new MainThread(setup, listeners)
  if (entry !== null) return new WorkerThread(entry, setup, listeners)
  warnOnceAboutBundling()
  return new MainThread(setup, listeners)
}

function warnOnceAboutBundling(): void {
  if (hasWarned) return
  hasWarned = true
  process.emitWarning(
    'the code of @stratalog/consumer is bundled: replay finds no file for its worker threads and reads in the main thread. ' +
      'Leave the package out of the bundle (esbuild: --external:@stratalog/consumer) to use all cores.',
    { type: 'StratalogWarning', code: 'REPLAY_IN_MAIN_THREAD' },
  )
}
