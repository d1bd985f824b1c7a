/**
 * Distributes file tasks over worker threads. A thread runs a few tasks concurrently, so that a task which waits for a
 * broker or a bucket does not hold up the other tables.
 */

import { throwIfAborted } from '@stratalog/client'
import type { DataFile, SmallFile } from '@stratalog/iceberg/write'
import { StratalogError } from '@stratalog/proto'
import { TaskThread, workerEntry } from '@stratalog/proto/threads'
import type { SchemaRegistryOptions } from '@stratalog/registry/client'
import type { ReplaySource } from '../../replay/source.ts'
import type { EncodeRequest, EncodeResult } from './encode-splits.ts'
import {
  type FileTarget,
  type FileTask,
  type FileTaskResult,
  FileTaskRunner,
  type FileWorkerSetup,
} from './file-tasks.ts'
import type { RewriteRequest, RewriteResult } from './rewrite-files.ts'
import type { RowTask, RowTaskResult } from './row-tasks.ts'

export interface FilePoolOptions {
  readonly source: ReplaySource
  /** With 0, the tasks run in the current thread. */
  readonly threadCount: number
  /** Replaces the source's own schemas. */
  readonly schemaRegistry?: string | SchemaRegistryOptions | undefined
}

type OnRead = (bytes: number) => void
type Runner = Pick<FileTaskRunner, 'run' | 'close'> & { readonly start?: () => void }

interface Slot {
  readonly runner: Runner
  taskCount: number
}

const TASKS_PER_THREAD_MAX = 4
/**
 * Half of V8's default, to which a busy thread grows within a minute although its live heap stays near 20 MiB. Dead
 * buffers also accumulate longer in a larger young generation.
 */
const RESOURCE_LIMITS = { maxYoungGenerationSizeMb: 96 }

export class FilePool implements AsyncDisposable {
  readonly #slots: readonly Slot[]
  /** Tasks that wait for a slot, oldest first. */
  readonly #waiting: ((slot: Slot) => void)[] = []

  /** With an in-process broker, or in a bundle without the worker's file, the tasks run in the current thread. */
  constructor({ source, threadCount, schemaRegistry }: FilePoolOptions) {
    const setup = { source: source.spec, access: source.access?.(), schemaRegistry }
    const entry = setup.access?.transport === undefined ? workerEntry(import.meta.url, 'file-worker') : null
    const runners =
      entry === null || threadCount === 0
        ? [new FileTaskRunner(setup)]
        : Array.from({ length: threadCount }, () => threadRunner(entry, setup))
    this.#slots = runners.map((runner) => ({ runner, taskCount: 0 }))
  }

  /** Starts one thread now, so that the first task does not wait for its code to load. */
  warmUp(): void {
    this.#slots[0]!.runner.start?.()
  }

  /** @param onRead receives the sizes of the batches that were read, in steps of about 1 MiB. */
  encode(target: FileTarget, request: EncodeRequest, signal: AbortSignal, onRead?: OnRead): Promise<EncodeResult> {
    return this.#run({ ...target, encode: request }, signal, onRead)
  }

  merge(target: FileTarget, files: readonly SmallFile[], signal: AbortSignal): Promise<DataFile> {
    return this.#run({ ...target, merge: files }, signal)
  }

  rewrite(target: FileTarget, request: RewriteRequest, signal: AbortSignal): Promise<RewriteResult> {
    return this.#run({ ...target, rewrite: request }, signal)
  }

  runRowTask<Task extends RowTask>(target: FileTarget, task: Task, signal: AbortSignal): Promise<RowTaskResult<Task>> {
    return this.#run({ ...target, rows: task }, signal)
  }

  /** The signals of all tasks must have been aborted. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#slots.map(({ runner }) => runner.close()))
  }

  async #run<Result>(task: FileTask, signal: AbortSignal, onRead: OnRead = () => {}): Promise<Result> {
    const slot = await this.#acquire()
    try {
      throwIfAborted(signal)
      return (await slot.runner.run(task, signal, onRead)) as Result
    } finally {
      const next = this.#waiting.shift()
      if (next === undefined) slot.taskCount--
      else next(slot)
    }
  }

  #acquire(): Slot | Promise<Slot> {
    const slot = this.#slots.reduce((best, other) => (other.taskCount < best.taskCount ? other : best))
    if (slot.taskCount >= TASKS_PER_THREAD_MAX) return new Promise((resolve) => this.#waiting.push(resolve))
    slot.taskCount++
    return slot
  }
}

function threadRunner(entry: URL, workerData: FileWorkerSetup): Runner {
  const crashError = (cause: Error): Error =>
    new StratalogError('WORKER_FAILED', `a worker thread has exited: ${cause.message}`, { cause })
  const options = { name: 'stratalog-table', workerData, resourceLimits: RESOURCE_LIMITS, crashError }
  const thread = new TaskThread<FileTask, FileTaskResult, number>(entry, options)
  return {
    start: () => thread.start(),
    run: (task, signal, onProgress) => thread.run(task, { signal, onProgress }),
    // The files of running tasks are never committed, so the thread need not stop in order.
    close: () => thread.close(crashError(new Error('it was stopped'))),
  }
}
