/**
 * Sends jobs with a delay, a schedule or an id to their queue's coordinator. The coordinator recognizes a repeated
 * request by its id, so a retry cannot duplicate a job.
 */
import { randomUUID } from 'node:crypto'
import { asStratalogError, isStratalogError, QueuesService, StratalogError, type stratalog } from '@stratalog/proto'
import { retrying } from '@stratalog/proto/waiting'
import type { QueueCalls } from './queue-calls.ts'

type DelayedJob = stratalog.v1.DelayedJob.$Properties

/** A job's id; null if it was dropped as a duplicate. */
export type PutResult = string | null

interface WaitingPut {
  readonly job: DelayedJob
  readonly resolve: (result: PutResult) => void
  readonly reject: (error: unknown) => void
}

/** Limits of one request; the broker accepts 4 MiB. */
const REQUEST_MAX = { count: 1000, bytes: 3 * 1024 * 1024 }
const JOB_OVERHEAD_BYTES = 200
/**
 * Maximum time that `put` waits for a job that is already due to be enqueued, for example while the queue is full. The
 * job is durable even if the wait times out.
 */
const PENDING_MS_MAX = 120_000
/** Maximum time for retries. It must stay below the five minutes for which the broker deduplicates a request. */
const RETRY_TIMEOUT_MS_MAX = 120_000

/** Merges the puts of one tick, and those made during a request. One request is in flight, so they keep their order. */
export class MergedPuts {
  readonly #calls: QueueCalls
  readonly #queue: string
  readonly #waiting: WaitingPut[] = []
  #isSending = false

  constructor(calls: QueueCalls, queue: string) {
    this.#calls = calls
    this.#queue = queue
  }

  put(job: DelayedJob): Promise<PutResult> {
    if (!this.#isSending) setImmediate(() => void this.#sendNext())
    this.#isSending = true
    return new Promise((resolve, reject) => this.#waiting.push({ job, resolve, reject }))
  }

  async #sendNext(): Promise<void> {
    const jobs = this.#waiting.slice(0, REQUEST_MAX.count).map(({ job }) => job)
    await this.#send(this.#waiting.splice(0, requestLength(jobs, 0)))
    // The callers that were just answered may put again.
    if (this.#waiting.length > 0) setImmediate(() => void this.#sendNext())
    else this.#isSending = false
  }

  async #send(puts: WaitingPut[]): Promise<void> {
    try {
      const jobs = puts.map(({ job }) => job)
      const results = await send(this.#calls, this.#queue, jobs, this.#calls.ended)
      for (const [index, { resolve }] of puts.entries()) resolve(results[index]!)
    } catch (error) {
      // The retries are exhausted, and would be for the waiting puts too.
      if (asStratalogError(error).retriable)
        for (const { reject } of [...puts, ...this.#waiting.splice(0)]) reject(error)
      else if (puts.length === 1) puts[0]!.reject(error)
      // One invalid job fails its whole request, of which nothing is stored.
      else for (const half of [puts.splice(0, puts.length / 2), puts]) await this.#send(half)
    }
  }
}

/**
 * Stores the jobs. A long list is sent in several requests. If a later request fails, the error's
 * `metadata.storedCount` is the number of jobs already stored.
 */
export async function putDelayed(
  calls: QueueCalls,
  queue: string,
  jobs: readonly DelayedJob[],
  callerSignal: AbortSignal | undefined,
): Promise<PutResult[]> {
  const results: PutResult[] = []
  try {
    while (results.length < jobs.length) {
      const part = jobs.slice(results.length, results.length + requestLength(jobs, results.length))
      results.push(...(await calls.abortable(callerSignal, (signal) => send(calls, queue, part, signal))))
    }
    return results
  } catch (error) {
    if (results.length === 0 || !isStratalogError(error)) throw error
    const text = `the first ${results.length} of ${jobs.length} jobs were stored; then: ${error.message}`
    const metadata = { ...error.metadata, storedCount: String(results.length) }
    throw new StratalogError(error.code, text, { cause: error, hint: error.hint, metadata })
  }
}

async function send(
  { client }: QueueCalls,
  queue: string,
  jobs: DelayedJob[],
  signal: AbortSignal,
): Promise<PutResult[]> {
  const request = { queue, jobs, requestId: randomUUID() }
  const retryTimeoutMs = Math.min(client.options.requestTimeoutMs, RETRY_TIMEOUT_MS_MAX)
  const untilMs = performance.now() + PENDING_MS_MAX
  for (;;) {
    const call = () => client.call(QueuesService.delayJobs, request, { signal })
    const { ids, pending, duplicates } = await retrying(retryTimeoutMs, signal, call)
    // Repeat the request until a due job is in the log. Otherwise a later put with the same key would overtake it.
    if (pending && performance.now() < untilMs) continue
    const results: PutResult[] = ids
    for (const index of duplicates) results[index] = null
    return results
  }
}

/** The number of jobs from `start` on that fit into one request; at least 1. */
function requestLength(jobs: readonly DelayedJob[], start: number): number {
  let [count, bytes] = [1, sizeOf(jobs[start]!)]
  for (; count < REQUEST_MAX.count && start + count < jobs.length; count++) {
    bytes += sizeOf(jobs[start + count]!)
    if (bytes > REQUEST_MAX.bytes) break
  }
  return count
}

function sizeOf({ key, value, headers }: DelayedJob): number {
  let bytes = JOB_OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0)
  for (const header of headers ?? []) bytes += Buffer.byteLength(header.key ?? '') + (header.value?.length ?? 0)
  return bytes
}
