/** Inspects and removes the jobs of a queue. A queue that does not exist is treated as empty, and is not created. */
import { checkedInteger, delay, type NumberRange } from '@stratalog/client'
import {
  bufferOf,
  checkOptions,
  DEAD_SUFFIX,
  deadLetterRef,
  type OptionNames,
  QueueAdminService,
  QueuesService,
  type stratalog,
} from '@stratalog/proto'
import { exponentialDelayMs } from '@stratalog/proto/waiting'
import { JOB_STATES, JobDecoder, type JobInfo, type JobState, type PeekedJob, type ScheduledJob } from './job-info.ts'
import type { JobValues, StoredJob } from './job-values.ts'
import { checkedId, checkedSignal, invalidValue, type QueueCallOptions, signalOf } from './option-checks.ts'
import type { QueueCalls } from './queue-calls.ts'

export interface QueueStats {
  /** Jobs that wait for a worker. */
  readonly ready: number
  /** Jobs that workers hold. */
  readonly taken: number
  /** Jobs that wait for their retry backoff. */
  readonly delayed: number
  /** Schedules, and delayed jobs that are not due. */
  readonly scheduled: number
  /** Dead letters; null for a queue that has no topic for them. */
  readonly dead: number | null
  /** When the oldest unfinished job was put, ms since 1970; null if there is none. */
  readonly oldestAt: number | null
  readonly waitingWorkers: number
  /** Present if the queue has fair order, and the user may read its topic. */
  readonly largestKeys?: {
    /** The ten keys with the most ready jobs, largest first. */
    readonly keys: readonly { readonly key: string | null; readonly ready: number; readonly taken: number }[]
    /** Ready jobs whose keys the coordinator has not read yet. */
    readonly unread: number
  }
}

export interface ListJobsOptions extends QueueCallOptions {
  /** Lists only the jobs in this state. Default: all states. */
  readonly state?: JobState | undefined
}

interface Page<Item> {
  readonly jobs: readonly Item[]
  readonly nextPageToken: string
}

const LIST_JOBS_OPTION_NAMES: OptionNames<ListJobsOptions> = { state: true, signal: true }
/** The range of `peek`'s count; 0 selects the broker's default. */
const PEEK_COUNT: NumberRange = { default: 10, min: 0, max: 1000 }
const JOIN_POLL_BACKOFF = { initialMs: 20, maxMs: 1000 }
const EMPTY_STATS = { ready: 0, taken: 0, delayed: 0, scheduled: 0, oldestAt: null, waitingWorkers: 0 }

export class QueueBacklog<T> {
  readonly #calls: QueueCalls
  readonly #target: { readonly queue: string; readonly group: string }
  readonly #values: JobValues<T>
  readonly #decoder: JobDecoder<T>

  constructor(calls: QueueCalls, queue: string, group: string, values: JobValues<T>) {
    this.#calls = calls
    this.#target = { queue, group }
    this.#values = values
    this.#decoder = new JobDecoder(values)
  }

  /** Returns the broker's description of the queue; null if the queue does not exist. */
  describe(signal: AbortSignal | undefined): Promise<stratalog.v1.DescribeQueueResponse | null> {
    return this.#calls.callIfExists(QueuesService.describeQueue, this.#target, signal)
  }

  /** @param onMissing awaited if the queue does not exist. */
  async stats(
    options: QueueCallOptions,
    onMissing?: (signal: AbortSignal | undefined) => Promise<void>,
  ): Promise<QueueStats> {
    const signal = signalOf('stats', options)
    const description = await this.describe(signal)
    if (description === null) await onMissing?.(signal)
    if (description === null) return { ...EMPTY_STATS, dead: this.#target.queue.endsWith(DEAD_SUFFIX) ? null : 0 }
    const { ready, taken, delayed, scheduled, dead, oldestAtMs, waitingWorkers, largestKeys } = description
    const keys = largestKeys?.keys.map((each) => ({
      key: bufferOf(each.key)?.toString() ?? null,
      ready: each.ready,
      taken: each.taken,
    }))
    return {
      ready,
      taken,
      delayed,
      scheduled,
      waitingWorkers,
      dead: nullIfUnknown(dead),
      oldestAt: nullIfUnknown(oldestAtMs),
      ...(largestKeys && { largestKeys: { keys: keys!, unread: largestKeys.unread } }),
    }
  }

  async peek(count: number | undefined, options: QueueCallOptions): Promise<PeekedJob<T>[]> {
    const request = { ...this.#target, count: checkedInteger('count', count, PEEK_COUNT) }
    const signal = signalOf('peek', options)
    const jobs = (await this.#calls.callIfExists(QueuesService.peekJobs, request, signal))?.jobs ?? []
    await this.#values.load(jobs, signal)
    return jobs.map((message) => this.#decoder.toPeekedJob(message))
  }

  /** Resolves when all jobs that are in the queue now are done or dead-lettered. */
  async join(options: QueueCallOptions): Promise<void> {
    const callerSignal = signalOf('join', options)
    this.#calls.checkOpen()
    await this.#calls.abortable(callerSignal, async (signal) => {
      let partitions = (await this.describe(signal))?.partitions ?? []
      const initialEndOffsets = partitions.map(({ endOffset }) => endOffset)
      // Also compare with the current end offset, which is lower than the initial one if the queue was re-created.
      const hasUnfinishedJobs = ({ firstOpenOffset, endOffset }: stratalog.v1.QueuePartition, index: number): boolean =>
        firstOpenOffset < Math.min(initialEndOffsets[index] ?? 0, endOffset)
      for (let pollCount = 1; partitions.some(hasUnfinishedJobs); pollCount++) {
        await delay(exponentialDelayMs(pollCount, JOIN_POLL_BACKOFF), signal)
        partitions = (await this.describe(signal))?.partitions ?? []
      }
    })
  }

  async *jobs(options: ListJobsOptions): AsyncGenerator<JobInfo<T>> {
    checkOptions('jobs', options, LIST_JOBS_OPTION_NAMES)
    const { state: name } = options
    if (name !== undefined && !Object.hasOwn(JOB_STATES, name)) {
      throw invalidValue('state', name, "'ready', 'taken' or 'delayed'")
    }
    const signal = checkedSignal(options.signal)
    const state = name === undefined ? null : JOB_STATES[name]
    const statuses = this.#paginate(signal, (pageToken) =>
      this.#calls.callIfExists(QueueAdminService.listJobs, { ...this.#target, state, pageToken }, signal),
    )
    for await (const status of statuses) yield this.#decoder.toJobInfo(status)
  }

  async *scheduled(kind: 'schedules' | 'delayedJobs', options: QueueCallOptions): AsyncGenerator<ScheduledJob<T>> {
    const signal = signalOf(kind, options)
    const request = { queue: this.#target.queue, schedules: kind === 'schedules' }
    const statuses = this.#paginate(signal, (pageToken) =>
      this.#calls.callIfExists(QueueAdminService.listDelayedJobs, { ...request, pageToken }, signal),
    )
    for await (const status of statuses) yield this.#decoder.toScheduledJob(status)
  }

  async getJob(id: string, options: QueueCallOptions): Promise<JobInfo<T> | ScheduledJob<T> | null> {
    const request = { ...this.#target, id: this.#refOf(id) }
    const signal = signalOf('getJob', options)
    const response = await this.#calls.callIfExists(QueueAdminService.getJob, request, signal)
    await this.#values.load([response?.job?.job, response?.delayed?.job], signal)
    if (response?.job) return this.#decoder.toJobInfo(response.job)
    return response?.delayed ? this.#decoder.toScheduledJob(response.delayed) : null
  }

  async removeJob(id: string, options: QueueCallOptions): Promise<boolean> {
    const request = { ...this.#target, id: this.#refOf(id) }
    const signal = signalOf('removeJob', options)
    return (await this.#calls.callIfExists(QueueAdminService.removeJob, request, signal))?.removed ?? false
  }

  async cancel(id: string, options: QueueCallOptions): Promise<boolean> {
    const request = { queue: this.#target.queue, id: checkedId('id', id) }
    const signal = signalOf('cancel', options)
    return (await this.#calls.callIfExists(QueuesService.cancelJob, request, signal))?.cancelled ?? false
  }

  async purge(options: QueueCallOptions): Promise<void> {
    await this.#calls.callIfExists(QueuesService.purgeQueue, this.#target, signalOf('purge', options))
  }

  #refOf(id: string): string {
    return this.#target.queue.endsWith(DEAD_SUFFIX) ? deadLetterRef(checkedId('id', id)) : checkedId('id', id)
  }

  async *#paginate<Item extends { readonly job?: StoredJob | null }>(
    signal: AbortSignal | undefined,
    read: (pageToken: string) => Promise<Page<Item> | null>,
  ): AsyncGenerator<Item> {
    let pageToken = ''
    do {
      const page = await this.#calls.track(() => read(pageToken))
      const items = page?.jobs ?? []
      await this.#values.load(
        items.map(({ job }) => job),
        signal,
      )
      yield* items
      pageToken = page?.nextPageToken ?? ''
    } while (pageToken !== '')
  }
}

/** Converts the protocol's -1, for an unknown or absent number, to null. */
export function nullIfUnknown(value: number): number | null {
  return value === -1 ? null : value
}
