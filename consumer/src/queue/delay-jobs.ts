/**
 * Sends delayed jobs, schedules and jobs with an id to the queue's coordinator. The coordinator recognizes a
 * repeated request by its id, so a retry cannot duplicate a job.
 */
import { randomUUID } from 'node:crypto'
import { isStratalogError, QueuesService, StratalogError, type stratalog } from '@stratalog/proto'
import { retrying } from '@stratalog/proto/waiting'
import { bytesOf, headerMessages } from './job-messages.ts'
import type { JobRecord } from './job-tracing.ts'
import type { JobTiming } from './put-options.ts'
import type { QueueCalls } from './queue-calls.ts'

type DelayedJob = stratalog.v1.DelayedJob.$Properties

export interface DelayRequest {
  readonly queue: string
  readonly records: readonly JobRecord[]
  readonly timing: JobTiming
  /** 0 = normal, 1 = high, 2 = low. */
  readonly priority: number
  readonly signal: AbortSignal | undefined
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

/**
 * Stores the jobs and returns their ids. A long list is sent in several requests. If a later request fails, the error's
 * `metadata.storedCount` is the number of jobs already stored.
 */
export async function delayJobs(calls: QueueCalls, request: DelayRequest): Promise<string[]> {
  const { records, timing, priority } = request
  const jobs = records.map(({ key, value, headers }) => {
    return { ...timing, priority, key: bytesOf(key), value: bytesOf(value), headers: headerMessages(headers) }
  })
  const ids: string[] = []
  try {
    for (const part of splitIntoRequests(jobs)) {
      ids.push(...(await calls.abortable(request.signal, (signal) => send(calls, request, part, signal))))
    }
    return ids
  } catch (error) {
    if (ids.length === 0 || !isStratalogError(error)) throw error
    const text = `the first ${ids.length} of ${jobs.length} jobs were stored; then: ${error.message}`
    const metadata = { ...error.metadata, storedCount: String(ids.length) }
    throw new StratalogError(error.code, text, { cause: error, hint: error.hint, metadata })
  }
}

export function isSchedule({ everyMs, cron }: JobTiming): boolean {
  return everyMs > 0 || cron !== ''
}

async function send(
  { client }: QueueCalls,
  { queue }: DelayRequest,
  jobs: DelayedJob[],
  signal: AbortSignal,
): Promise<string[]> {
  const request = { queue, jobs, requestId: randomUUID() }
  const retryTimeoutMs = Math.min(client.options.requestTimeoutMs, RETRY_TIMEOUT_MS_MAX)
  const untilMs = performance.now() + PENDING_MS_MAX
  for (;;) {
    const call = () => client.call(QueuesService.delayJobs, request, { signal })
    const { ids, pending } = await retrying(retryTimeoutMs, signal, call)
    // Repeat the request until a due job is in the log. Otherwise a later put with the same key would overtake it.
    if (!pending || performance.now() >= untilMs) return ids
  }
}

function* splitIntoRequests(jobs: readonly DelayedJob[]): Generator<DelayedJob[]> {
  let part: DelayedJob[] = []
  let partBytes = 0
  for (const job of jobs) {
    const bytes = sizeOf(job)
    if (part.length === REQUEST_MAX.count || (part.length > 0 && partBytes + bytes > REQUEST_MAX.bytes)) {
      yield part
      part = []
      partBytes = 0
    }
    part.push(job)
    partBytes += bytes
  }
  yield part
}

function sizeOf({ key, value, headers }: DelayedJob): number {
  let bytes = JOB_OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0)
  for (const header of headers ?? []) bytes += Buffer.byteLength(header.key ?? '') + (header.value?.length ?? 0)
  return bytes
}
