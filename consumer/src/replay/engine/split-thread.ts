/**
 * Starts the worker threads of a replay. Each worker reads splits, which are offset ranges of one partition.
 *
 * In two cases the workers run in the main thread instead, which gives the same result but uses only one core:
 * - A bundler has merged all code into one file, so there is no worker entry file.
 * - The source is an in-process broker, which other threads cannot reach.
 */
import type { Worker } from 'node:worker_threads'
import { startWorker, type WorkerListeners, workerEntry } from '@stratalog/proto/threads'
import type { SplitWorker } from './split-worker.ts'
import type { FromWorker, ToWorker, WorkerSetup } from './thread-messages.ts'

/** A thread that does not stop within this time is terminated. */
const STOP_TIMEOUT_MS = 10_000

export interface SplitThread {
  send(message: ToWorker): void
  /** Stops the current split; resolves when the thread has ended. */
  end(): Promise<void>
}

/** @param entry the worker's entry file; null runs the worker in the main thread. */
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

function warnOnceAboutBundling(): void {
  if (hasWarned) return
  hasWarned = true
  process.emitWarning(
    'the code of @stratalog/consumer is bundled: replay finds no file for its worker threads and reads in the main thread. ' +
      'Leave the package out of the bundle (esbuild: --external:@stratalog/consumer) to use all cores.',
    { type: 'StratalogWarning', code: 'REPLAY_IN_MAIN_THREAD' },
  )
}
