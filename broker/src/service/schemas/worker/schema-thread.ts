/**
 * Runs work on users' schemas in a worker thread, with limits on time and memory, so that no schema or record can block
 * the broker's event loop. The thread starts with the first task, runs one task at a time, and exits when idle.
 */
import { StratalogError } from '@stratalog/proto'
import { TaskThread, workerEntry } from '@stratalog/proto/threads'
import { invalidSchema } from '@stratalog/registry'
import { atCapacity } from '../../../runtime/capacities.ts'
import { loadModule } from '../../../runtime/load-module.ts'
import { SerialQueue } from '../../../runtime/semaphore.ts'
import type { KeyedSource } from './keyed-source.ts'
import type { SchemaTasks } from './schema-tasks.ts'
import type { TaskRequest, TaskRunner } from './task-runner.ts'

const TASK_TIMEOUT_MS = 5000
const HEAP_MIB_MAX = 256
const IDLE_MS = 30_000
/** The worker forgets its schemas when their texts would exceed this length. Parsed, they are ten times as large. */
const CACHED_CHARS_MAX = 6 * 1024 * 1024
const CACHED_OVERHEAD_CHARS = 2048
/** Limits the tasks that wait. Each counts the length of its schemas plus the overhead; callers bound their records. */
const QUEUED_CHARS_MAX = 64 * 1024 * 1024

export type SchemaTaskRunner = Pick<SchemaThread, 'run' | 'close'>

export class SchemaThread {
  /** Null in a bundled program, which lacks the worker's file. */
  readonly #thread: TaskThread<TaskRequest, unknown, 'started'> | null
  readonly #timeoutMs: number
  readonly #queue = new SerialQueue()
  /** The keys of the schemas that the worker has. */
  readonly #cachedKeys = new Set<string>()
  #cachedChars = 0
  #queuedChars = 0
  /** Runs the tasks if there is no thread. The limits do not apply there. */
  #localRunner: TaskRunner | null = null
  #isClosed = false

  constructor(name: string, timeoutMs: number = TASK_TIMEOUT_MS, heapMibMax: number = HEAP_MIB_MAX) {
    this.#timeoutMs = timeoutMs
    const entry = workerEntry(import.meta.url, 'schema-worker')
    this.#thread =
      entry &&
      new TaskThread(entry, {
        name,
        resourceLimits: { maxOldGenerationSizeMb: heapMibMax },
        crashError: (cause) =>
          cause.code === 'ERR_WORKER_OUT_OF_MEMORY'
            ? invalidSchema(`processing it needs more than ${heapMibMax} MiB of memory`)
            : cause,
        onStopped: () => this.#forgetSchemas(),
      })
  }

  /**
   * Errors: the task's; INVALID_SCHEMA if it exceeds a limit; OVERLOADED; SHUTTING_DOWN.
   * @param sources all schemas that the task uses.
   */
  async run<Name extends keyof SchemaTasks>(
    name: Name,
    input: Parameters<SchemaTasks[Name]>[1],
    sources: readonly KeyedSource[],
  ): Promise<ReturnType<SchemaTasks[Name]>> {
    const chars = charCountOf(sources.filter(({ key }) => !this.#cachedKeys.has(key))) + CACHED_OVERHEAD_CHARS
    if (this.#queuedChars > QUEUED_CHARS_MAX)
      throw atCapacity(
        'schema-requests',
        new StratalogError('OVERLOADED', 'too many schemas are waiting to be processed'),
      )
    this.#queuedChars += chars
    try {
      const output = await this.#queue.run(() => this.#send({ name, input, ...this.#updateCache(sources) }))
      return output as ReturnType<SchemaTasks[Name]>
    } finally {
      this.#queuedChars -= chars
    }
  }

  close(): void {
    this.#isClosed = true
    void this.#thread?.stop(new StratalogError('SHUTTING_DOWN'))
  }

  #updateCache(sources: readonly KeyedSource[]): Pick<TaskRequest, 'clearsSchemas' | 'sources'> {
    const uncached = sources.filter(({ key }) => !this.#cachedKeys.has(key))
    const clearsSchemas = uncached.length > 0 && this.#cachedChars + charCountOf(uncached) > CACHED_CHARS_MAX
    if (clearsSchemas) this.#forgetSchemas()
    const added = clearsSchemas ? sources : uncached
    for (const { key } of added) this.#cachedKeys.add(key)
    this.#cachedChars += charCountOf(added)
    return { clearsSchemas, sources: added }
  }

  async #send(request: TaskRequest): Promise<unknown> {
    if (this.#isClosed) throw new StratalogError('SHUTTING_DOWN')
    const thread = this.#thread
    if (thread === null) {
      this.#localRunner ??= new (await loadModule(() => import('./task-runner.ts'))).TaskRunner()
      return await this.#localRunner.run(request)
    }
    let timer: NodeJS.Timeout | undefined
    let immediate: NodeJS.Immediate | undefined
    // The result of a task that finished while this thread was stalled is delivered before `setImmediate` runs.
    const onTimeout = (): void => {
      immediate = setImmediate(() => thread.stop(invalidSchema(`processing it takes more than ${this.#timeoutMs} ms`)))
    }
    const onProgress = (): void => {
      timer = setTimeout(onTimeout, this.#timeoutMs)
    }
    try {
      return await thread.run(request, { onProgress })
    } finally {
      clearTimeout(timer)
      clearImmediate(immediate)
      thread.stopIfIdleFor(IDLE_MS)
    }
  }

  #forgetSchemas(): void {
    this.#cachedKeys.clear()
    this.#cachedChars = 0
  }
}

function charCountOf(sources: readonly KeyedSource[]): number {
  return sources.reduce((sum, { charCount }) => sum + charCount + CACHED_OVERHEAD_CHARS, 0)
}
