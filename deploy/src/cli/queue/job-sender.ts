/** Enqueues batches of jobs in input order, and tracks the input line up to which all jobs are acknowledged. */
import { isStratalogError } from '@stratalog/client'
import type { PutOptions, Queue } from '@stratalog/consumer'
import { SendBatchError } from '@stratalog/producer'
import type { InputPosition } from '../input/input-line-map.ts'
import type { InputJob } from './job-input.ts'

export class JobSender {
  /** Jobs acknowledged before the first failure. */
  acknowledgedCount = 0
  /** The input line of the last acknowledged job; null if there is none. */
  acknowledgedPosition: InputPosition | null = null
  readonly #queue: Queue<Buffer>
  readonly #options: PutOptions
  readonly #onIds: (ids: readonly string[]) => void

  /** @param onIds receives the ids of delayed jobs and schedules. */
  constructor(queue: Queue<Buffer>, options: PutOptions, onIds: (ids: readonly string[]) => void) {
    this.#queue = queue
    this.#options = options
    this.#onIds = onIds
  }

  /** Puts the jobs into the queue. Rejects with the error of the first job that failed. */
  async send(jobs: readonly InputJob[]): Promise<void> {
    const { delayMs, everyMs, cron } = this.#options
    const runs = runsOf(jobs)
    if (delayMs !== undefined || everyMs !== undefined || cron !== undefined) {
      // Delayed jobs are sent one request at a time, because concurrent requests could be reordered.
      for (const run of runs) {
        this.#onIds(await this.#put(run))
        this.#acknowledge(run)
      }
      return
    }
    // The queue's producer keeps the order of concurrent calls.
    const results = await Promise.allSettled(runs.map((run) => this.#put(run)))
    for (const [index, result] of results.entries()) {
      if (result.status === 'rejected') this.#fail(runs[index]!, result.reason)
      this.#acknowledge(runs[index]!)
    }
  }

  #put(run: readonly InputJob[]): Promise<string[]> {
    const { key, headers } = run[0]!
    return this.#queue.putMany(
      run.map(({ value }) => value),
      {
        ...this.#options,
        ...(key === null ? {} : { key }),
        headers: Object.fromEntries(headers.map((header) => [header.key, header.value!])),
      },
    )
  }

  #fail(run: readonly InputJob[], error: unknown): never {
    if (!(error instanceof SendBatchError)) throw error
    const failedIndex = error.results.findIndex((result) => isStratalogError(result))
    this.#acknowledge(run.slice(0, failedIndex))
    throw error.results[failedIndex]
  }

  #acknowledge(jobs: readonly InputJob[]): void {
    this.acknowledgedCount += jobs.length
    this.acknowledgedPosition = jobs.at(-1)?.inputPosition ?? this.acknowledgedPosition
  }
}

/** Splits jobs into runs of consecutive jobs with the same key and headers. Each run is enqueued with one call. */
function runsOf(jobs: readonly InputJob[]): InputJob[][] {
  const runs: InputJob[][] = []
  for (const job of jobs) {
    const run = runs.at(-1)
    if (run !== undefined && hasSameOptions(run[0]!, job)) run.push(job)
    else runs.push([job])
  }
  return runs
}

function hasSameOptions(a: InputJob, b: InputJob): boolean {
  if (a.key !== b.key || a.headers.length !== b.headers.length) return false
  return a.headers.every(({ key, value }, index) => {
    const other = b.headers[index]!
    return key === other.key && value!.equals(other.value!)
  })
}
