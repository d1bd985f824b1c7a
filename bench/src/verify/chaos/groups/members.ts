/**
 * A client of a fault-injection run: a group member, a queue worker, a service or a transactional client. It keeps its
 * name while its process is killed, paused, stopped and restarted.
 */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { ClientProcess } from '../workload/client-process.ts'
import type {
  CopyRecordsWorkload,
  GroupMemberWorkload,
  QueueWorkerWorkload,
  SendTransactionsWorkload,
  ServeOrdersWorkload,
} from '../workload/job.ts'
import type { ProcessChange } from './group-event.ts'

type PerProcessFields = 'historyPath' | 'startCount'

export interface GroupMemberOptions {
  /** Directory for the member's files: one history per process start, and one shared log. */
  readonly directory: string
  readonly job:
    | Omit<GroupMemberWorkload, PerProcessFields>
    | Omit<QueueWorkerWorkload, PerProcessFields>
    | Omit<SendTransactionsWorkload, PerProcessFields>
    | Omit<CopyRecordsWorkload, PerProcessFields>
    | Omit<ServeOrdersWorkload, PerProcessFields>
  readonly history: {
    append(event: { readonly kind: 'process'; readonly source: string; readonly what: ProcessChange }): unknown
  }
  readonly onUnexpectedExit: (message: string) => void
  /** Additional environment variables for its processes. Default: none. */
  readonly environment?: Readonly<Record<string, string>>
}

export class GroupMember {
  readonly #options: GroupMemberOptions
  #process: ClientProcess | null = null
  #startCount = 0
  #isStopping = false
  #isPaused = false

  constructor(options: GroupMemberOptions) {
    this.#options = options
  }

  get name(): string {
    return this.#options.job.name
  }

  /** Resolves when the process begins to join the group. Does nothing if it is already running. */
  async start(): Promise<void> {
    if (this.#process !== null) return
    this.#startCount++
    this.#isStopping = false
    const { directory, job, onUnexpectedExit, environment } = this.#options
    this.#record('started')
    const fullJob = { ...job, historyPath: this.#historyPath, startCount: this.#startCount }
    const logPath = join(directory, 'logs', `${job.name}.log`)
    const started = await ClientProcess.start(this.#source, fullJob, logPath, environment)
    this.#process = started
    started.done.catch((error: unknown) => {
      if (this.#process === started && !this.#isStopping) onUnexpectedExit(String(error))
    })
  }

  /** Resolves when the process has received its first record. Only `ServeOrdersWorkload` processes report this. */
  async waitForFirstRecord(): Promise<void> {
    await this.#process?.firstRecordReceived
  }

  async kill(): Promise<void> {
    const running = this.#detach()
    if (running === null) return
    await running.kill()
    this.#record('killed')
  }

  /** Stops the process and returns its counters. Throws if it crashed or could not close its client. */
  async stop(): Promise<Readonly<Record<string, number>>> {
    this.resume()
    const running = this.#detach()
    if (running === null) return {}
    const counts = await running.stop()
    this.#record('stopped')
    return counts
  }

  pause(): void {
    if (this.#process === null || this.#isPaused) return
    this.#process.pause()
    this.#isPaused = true
    this.#record('paused')
  }

  /** Pauses the process while it commits a transaction. Throws if it commits none in time. */
  async pauseAtCommit(): Promise<void> {
    if (this.#process === null || this.#isPaused) return
    await this.#process.pauseAtCommit()
    this.#isPaused = true
    this.#record('paused')
  }

  resume(): void {
    if (this.#process === null || !this.#isPaused) return
    this.#record('resumed')
    this.#isPaused = false
    this.#process.resume()
  }

  /** Size of the process's unbuffered history file; null if the process is paused or not running. */
  get historyBytes(): number | null {
    if (this.#process === null || this.#isPaused) return null
    return statSync(this.#historyPath, { throwIfNoEntry: false })?.size ?? 0
  }

  get #historyPath(): string {
    return join(this.#options.directory, 'history', `${this.#source}.ndjson`)
  }

  /** The name of the current process in the history: the member's name and its start count. */
  get #source(): string {
    return `${this.name}.${this.#startCount}`
  }

  #detach(): ClientProcess | null {
    const running = this.#process
    this.#process = null
    this.#isStopping = true
    this.#isPaused = false
    return running
  }

  #record(what: ProcessChange): void {
    this.#options.history.append({ kind: 'process', source: this.#source, what })
  }
}
