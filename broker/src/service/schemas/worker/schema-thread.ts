/**
 * Runs work on users' schemas in a worker thread, with limits on time and memory, so that no schema or record can block
 * the broker's event loop. The thread starts with the first task, runs one task at a time, and exits when idle.
 */
import { existsSync } from 'node:fs'
import { Worker } from 'node:worker_threads'
import { StratalogError } from '@stratalog/proto'
import { invalidSchema } from '@stratalog/registry'
import { SerialQueue } from '../../../runtime/semaphore.ts'
import type { KeyedSource } from './keyed-source.ts'
import type { SchemaTasks } from './schema-tasks.ts'
import type { TaskReply, TaskRequest, TaskRunner } from './task-runner.ts'

type FinalReply = Exclude<TaskReply, { kind: 'started' }>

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
  readonly #name: string
  readonly #timeoutMs: number
  readonly #heapMibMax: number
  readonly #queue = new SerialQueue()
  /** The keys of the schemas that the worker has. */
  readonly #cachedKeys = new Set<string>()
  #cachedChars = 0
  #queuedChars = 0
  #worker: Worker | null = null
  /** Runs the tasks in a bundled program, which lacks the worker's file. The limits do not apply there. */
  #localRunner: TaskRunner | null = null
  #idleTimer: NodeJS.Timeout | undefined
  #isClosed = false

  constructor(name: string, timeoutMs: number = TASK_TIMEOUT_MS, heapMibMax: number = HEAP_MIB_MAX) {
    this.#name = name
    this.#timeoutMs = timeoutMs
    this.#heapMibMax = heapMibMax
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
      throw new StratalogError('OVERLOADED', 'too many schemas are waiting to be processed')
    this.#queuedChars += chars
    try {
      const reply = await this.#queue.run(() => this.#send({ name, input, ...this.#updateCache(sources) }))
      if (reply.kind === 'done') return reply.output as ReturnType<SchemaTasks[Name]>
      const { code, message, metadata } = reply
      throw code === null
        ? new Error(`the schema task ${name} failed: ${message}`)
        : new StratalogError(code, message, { metadata })
    } finally {
      this.#queuedChars -= chars
    }
  }

  close(): void {
    this.#isClosed = true
    this.#terminate()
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

  async #send(request: TaskRequest): Promise<FinalReply> {
    if (this.#isClosed) throw new StratalogError('SHUTTING_DOWN')
    if (this.#localRunner === null) this.#worker ??= this.#start()
    const worker = this.#worker
    if (worker === null) return await this.#runLocally(request)
    clearTimeout(this.#idleTimer)
    worker.ref()
    try {
      const reply = await this.#exchange(worker, request)
      this.#idleTimer = setTimeout(() => this.#terminate(), IDLE_MS).unref()
      return reply
    } catch (error) {
      this.#terminate()
      throw error
    } finally {
      worker.unref()
    }
  }

  #exchange(worker: Worker, request: TaskRequest): Promise<FinalReply> {
    return new Promise<FinalReply>((resolve, reject) => {
      let timer: NodeJS.Timeout | undefined
      const settle = (outcome: FinalReply | Error): void => {
        clearTimeout(timer)
        worker.off('message', onMessage).off('error', onError).off('exit', onExit)
        if (outcome instanceof Error) reject(outcome)
        else resolve(outcome)
      }
      // The reply of a task that finished while this thread was stalled is delivered before `setImmediate` runs.
      const onTimeout = (): void =>
        void setImmediate(settle, invalidSchema(`processing it takes more than ${this.#timeoutMs} ms`))
      const onMessage = (reply: TaskReply): void => {
        if (reply.kind === 'started') timer = setTimeout(onTimeout, this.#timeoutMs)
        else settle(reply)
      }
      const onError = (error: NodeJS.ErrnoException): void => {
        const isOutOfMemory = error.code === 'ERR_WORKER_OUT_OF_MEMORY'
        settle(isOutOfMemory ? invalidSchema(`processing it needs more than ${this.#heapMibMax} MiB of memory`) : error)
      }
      const onExit = (): void =>
        settle(this.#isClosed ? new StratalogError('SHUTTING_DOWN') : new Error('the schema thread has exited'))
      worker.on('message', onMessage).on('error', onError).on('exit', onExit).postMessage(request)
    })
  }

  async #runLocally(request: TaskRequest): Promise<FinalReply> {
    this.#localRunner ??= new (await import('./task-runner.ts')).TaskRunner()
    const replies: TaskReply[] = []
    await this.#localRunner.run(request, (reply) => replies.push(reply))
    return replies.at(-1) as FinalReply
  }

  /** Returns null if the worker's file is missing. */
  #start(): Worker | null {
    // Code that is bundled as CommonJS has no URL.
    const moduleUrl: string | undefined = import.meta.url
    const entry = moduleUrl === undefined ? null : new URL(`./schema-worker${moduleUrl.slice(-3)}`, moduleUrl)
    if (entry === null || !existsSync(entry)) return null
    const worker = new Worker(entry, { name: this.#name, resourceLimits: { maxOldGenerationSizeMb: this.#heapMibMax } })
    // An error between tasks has no caller. The next task starts a new thread.
    return worker.on('error', () => {
      if (this.#worker === worker) this.#terminate()
    })
  }

  #terminate(): void {
    clearTimeout(this.#idleTimer)
    void this.#worker?.terminate()
    this.#worker = null
    this.#forgetSchemas()
  }

  #forgetSchemas(): void {
    this.#cachedKeys.clear()
    this.#cachedChars = 0
  }
}

function charCountOf(sources: readonly KeyedSource[]): number {
  return sources.reduce((sum, { charCount }) => sum + charCount + CACHED_OVERHEAD_CHARS, 0)
}
