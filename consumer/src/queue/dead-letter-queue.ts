/**
 * The dead letters of a queue: jobs that failed permanently or expired. They are stored as the jobs of a second queue,
 * `NAME.dead`.
 */
import { BYTES_SERDE } from '@stratalog/client'
import {
  checkOptions,
  DEAD_LETTER_HEADERS,
  DEAD_LETTER_STACK_HEADER,
  DEAD_SUFFIX,
  deadLetterRef,
  type OptionNames,
  QueueAdminService,
} from '@stratalog/proto'
import type { JobError } from '../handler-error.ts'
import type { PeekedJob } from './job-info.ts'
import { headerText } from './job-messages.ts'
import { JobValues } from './job-values.ts'
import { checkedSignal, invalidValue, type QueueCallOptions, signalOf } from './option-checks.ts'
import { QueueBacklog } from './queue-backlog.ts'
import type { QueueCalls } from './queue-calls.ts'

/** A failed or expired job. Its headers also record where and when it failed; see DEAD_LETTER_HEADERS. */
export interface DeadLetter extends PeekedJob<Buffer> {
  /**
   * The last error that the handler threw. If no error was thrown, `message` gives the reason for the failure and the
   * other fields are empty.
   */
  readonly error: JobError
  /** The group in which it failed. */
  readonly group: string
  /** The number of attempts in that group. */
  readonly attempts: number
}

export interface RedriveOptions extends QueueCallOptions {
  /** Ids of dead letters, as `peek` or `put` returns them. Unknown ids are skipped. Default: all current dead letters. */
  readonly ids?: readonly string[] | undefined
}

const REDRIVE_OPTIONS: OptionNames<RedriveOptions> = { ids: 'list', signal: true }
/** Maximum dead letters per redrive request. */
const REDRIVE_COUNT_MAX = 1000

export class DeadLetterQueue<_Value = unknown> {
  readonly #calls: QueueCalls
  readonly #sourceQueue: string
  readonly #letters: QueueBacklog<Buffer>

  constructor(calls: QueueCalls, source: string) {
    this.#calls = calls
    this.#sourceQueue = source
    const name = source + DEAD_SUFFIX
    this.#letters = new QueueBacklog(calls, name, name, new JobValues(calls, name, BYTES_SERDE))
  }

  /**
   * Returns the oldest dead letters.
   * @param count default 10; at most 1,000.
   */
  peek(count?: number, options: QueueCallOptions = {}): Promise<DeadLetter[]> {
    return this.#calls.track(async () => (await this.#letters.peek(count, options)).map(toDeadLetter))
  }

  /** Iterates over all dead letters, oldest first. */
  async *jobs(options: QueueCallOptions = {}): AsyncGenerator<DeadLetter> {
    for await (const job of this.#letters.jobs({ signal: signalOf('jobs', options) })) yield toDeadLetter(job)
  }

  /** Returns the dead letter with this id; null if it does not exist. */
  getJob(id: string, options: QueueCallOptions = {}): Promise<DeadLetter | null> {
    return this.#calls.track(async () => {
      const job = await this.#letters.getJob(id, options)
      return job === null || job.state === 'scheduled' ? null : toDeadLetter(job)
    })
  }

  count(options: QueueCallOptions = {}): Promise<number> {
    return this.#calls.track(() => this.#count(signalOf('count', options)))
  }

  /**
   * Redrives dead letters: moves them back to their queue. Each keeps its original priority, and is delivered only to
   * the group in which it failed.
   * @returns the number of redriven jobs.
   */
  retry(options: RedriveOptions = {}): Promise<number> {
    return this.#calls.track(async () => {
      checkOptions('retry', options, REDRIVE_OPTIONS)
      const signal = checkedSignal(options.signal)
      const ids = options.ids === undefined ? null : checkedIds(options.ids)
      // Count first, so that jobs that fail again during this call are not redriven a second time.
      const count = ids?.length === 0 ? 0 : await this.#count(signal)
      if (count === 0) return 0
      return await (ids === null ? this.#redriveOldest(count, signal) : this.#redriveIds(ids, signal))
    })
  }

  /**
   * Drops one dead letter.
   * @returns false if it does not exist.
   */
  removeJob(id: string, options: QueueCallOptions = {}): Promise<boolean> {
    return this.#calls.track(() => this.#letters.removeJob(id, options))
  }

  purge(options: QueueCallOptions = {}): Promise<void> {
    return this.#calls.track(() => this.#letters.purge(options))
  }

  async #count(signal: AbortSignal | undefined): Promise<number> {
    const { ready, taken, delayed } = await this.#letters.stats({ signal })
    return ready + taken + delayed
  }

  async #redriveOldest(total: number, signal: AbortSignal | undefined): Promise<number> {
    let doneCount = 0
    while (doneCount < total) {
      const request = { queue: this.#sourceQueue, count: Math.min(REDRIVE_COUNT_MAX, total - doneCount) }
      const { redrivenCount } = await this.#calls.call(QueueAdminService.redriveJobs, request, signal)
      if (redrivenCount === 0) break
      doneCount += redrivenCount
    }
    return doneCount
  }

  async #redriveIds(ids: readonly string[], signal: AbortSignal | undefined): Promise<number> {
    let doneCount = 0
    for (let start = 0; start < ids.length; start += REDRIVE_COUNT_MAX) {
      const request = { queue: this.#sourceQueue, ids: ids.slice(start, start + REDRIVE_COUNT_MAX) }
      doneCount += (await this.#calls.call(QueueAdminService.redriveJobs, request, signal)).redrivenCount
    }
    return doneCount
  }
}

function checkedIds(ids: readonly string[]): string[] {
  if (ids === null) throw invalidValue('ids', ids, 'a list of ids of dead letters')
  return Array.from(new Set(ids), (id) => {
    if (typeof id === 'string' && id !== '') return deadLetterRef(id)
    throw invalidValue('ids', id, "a list of ids of dead letters, such as '0@12'")
  })
}

function toDeadLetter({ id, putId, key, value, headers, attempt, putAt }: PeekedJob<Buffer>): DeadLetter {
  const text = (name: string): string => headerText(headers, name) ?? ''
  return {
    id,
    putId,
    key,
    value,
    headers,
    attempt,
    putAt,
    error: {
      name: text(DEAD_LETTER_HEADERS.error),
      message: text(DEAD_LETTER_HEADERS.message),
      stack: text(DEAD_LETTER_STACK_HEADER),
    },
    group: text(DEAD_LETTER_HEADERS.group),
    attempts: Number(text(DEAD_LETTER_HEADERS.attempts)),
  }
}
