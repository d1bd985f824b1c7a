/**
 * Enqueues jobs (`queue.put`). A job takes one of three routes:
 * - A job with a delay, a schedule or an id goes to the queue's coordinator.
 * - A job with `timeoutMs`, which limits the wait while the queue is full, is sent in its own produce request.
 * - Any other job goes through the producer.
 */

import {
  type AsyncSerializer,
  invalidOption,
  isPendingBytes,
  type PendingBytes,
  type Serialize,
  waitForSerde,
  withAbort,
} from '@stratalog/client'
import { createProducer, type Producer, SendBatchError } from '@stratalog/producer'
import { isStratalogError, JOB_HEADERS, jobPlacement, messageOf, StratalogError } from '@stratalog/proto'
import type { RecordBytes } from '@stratalog/proto/records'
import { MergedPuts, type PutResult, putDelayed } from './delayed-puts.ts'
import { bytesOf, headerMessages, idOf } from './job-messages.ts'
import { type JobRecord, tracePut } from './job-tracing.ts'
import { KeyOrder, waitForTurn } from './key-order.ts'
import { isBytes, type JobHeaders } from './option-checks.ts'
import {
  type JobTiming,
  PRIORITIES,
  type PutOptions,
  type ResolvedPutOptions,
  resolvePutOptions,
} from './put-options.ts'
import { putWithBackpressure } from './put-with-backpressure.ts'
import { isQueueMissing, type QueueCalls } from './queue-calls.ts'
import type { QueueSetup, SetupRequest } from './queue-setup.ts'
import { type RequestOptions, requestJob, resolveRequestOptions } from './request.ts'

/** Serializes the values of jobs. Calls that wait for an asynchronous serializer complete in call order. */
class JobSerializer<T> {
  readonly #calls: QueueCalls
  readonly #queue: string
  readonly #serializer: AsyncSerializer<T>
  /** Resolves when all waiting calls have completed; null if none is waiting. */
  #last: Promise<void> | null = null

  constructor(calls: QueueCalls, queue: string, serde: Serialize<T>) {
    this.#calls = calls
    this.#queue = queue
    this.#serializer = serde.bindSerializer?.({ client: calls.client, part: 'value', signal: calls.ended }) ?? serde
  }

  /** Removes a forwarded header that does not describe the serialized value. */
  withoutObsoleteHeader(headers: JobHeaders): JobHeaders {
    const { obsoleteHeader } = this.#serializer
    if (obsoleteHeader === undefined || !Object.hasOwn(headers, obsoleteHeader)) return headers
    return Object.fromEntries(Object.entries(headers).filter(([name]) => name !== obsoleteHeader))
  }

  /**
   * Returns a promise only if it must wait. Errors, thrown or as a rejection: SERIALIZATION_FAILED; permanent errors of
   * the registry; REQUEST_TIMED_OUT; CANCELLED; CLIENT_CLOSED.
   */
  serialize(
    values: readonly T[],
    signal: AbortSignal | undefined,
    timeoutMs: number = this.#calls.client.options.requestTimeoutMs,
  ): RecordBytes[] | Promise<RecordBytes[]> {
    const results = Array.from(values, (value) => this.#start(value))
    const earlier = this.#last
    if (earlier === null && results.every(isBytes)) return results
    const done = waitForSerde(
      {
        topic: this.#queue,
        timeoutMs,
        timeoutCode: 'REQUEST_TIMED_OUT',
        signal,
        outage: () => this.#serializer.outage,
      },
      async (waitSignal) => {
        await earlier
        return await withAbort(this.#finish(results, waitSignal), this.#calls.ended)
      },
    )
    const last = Promise.allSettled([earlier, done]).then(() => {
      if (this.#last === last) this.#last = null
    })
    this.#last = last
    return done
  }

  #start(value: T): RecordBytes | PendingBytes {
    try {
      const result = this.#serializer.serialize(value, this.#queue)
      return isPendingBytes(result) ? result : checkedBytes(result)
    } catch (cause) {
      throw this.#serializationError(cause)
    }
  }

  async #finish(results: readonly (RecordBytes | PendingBytes)[], signal: AbortSignal): Promise<RecordBytes[]> {
    const finished: RecordBytes[] = []
    try {
      for (const result of results) {
        finished.push(isPendingBytes(result) ? checkedBytes(await result.finish(signal)) : result)
      }
    } catch (cause) {
      throw isStratalogError(cause) ? cause : this.#serializationError(cause)
    }
    return finished
  }

  #serializationError(cause: unknown): StratalogError {
    const text = `a job for ${this.#queue} cannot be serialized: ${messageOf(cause)}`
    return new StratalogError('SERIALIZATION_FAILED', text, { cause, topic: this.#queue })
  }
}

/** Maximum retries of a put whose queue is deleted or re-created while the put is in flight. */
const RECREATIONS_MAX = 3
const NORMAL_PARTITION = PRIORITIES.indexOf('normal')
const DEFAULT_PUT_OPTIONS = resolvePutOptions({}, 1)

export class JobWriter<T> {
  readonly #calls: QueueCalls
  readonly #setup: QueueSetup
  readonly #queue: string
  readonly #serializer: JobSerializer<T>
  readonly #order = new KeyOrder()
  /** By route. */
  readonly #merged: Readonly<Record<string, MergedPuts | undefined>>
  #producer: Producer | null = null

  constructor(calls: QueueCalls, setup: QueueSetup, queue: string, serde: Serialize<T>) {
    this.#calls = calls
    this.#setup = setup
    this.#queue = queue
    this.#serializer = new JobSerializer(calls, queue, serde)
    this.#merged = { due: new MergedPuts(calls, queue), delayed: new MergedPuts(calls, queue) }
  }

  async put(values: readonly T[], rawOptions: PutOptions | undefined): Promise<PutResult[]> {
    const options = rawOptions === undefined ? DEFAULT_PUT_OPTIONS : resolvePutOptions(rawOptions, values.length)
    const { key, signal } = options
    const serialized = this.#serializer.serialize(values, signal)
    const records = this.#recordsOf(serialized instanceof Promise ? await serialized : serialized, options)
    const route = routeOf(options, values.length)
    const turn = key === null ? null : this.#order.registerPut(String(key), route)
    try {
      if (turn?.start) await waitForTurn(turn.start, signal)
      for (let attempt = 0; ; attempt++) {
        await this.#setup.ensure(this.#setupRequest(options, attempt > 0))
        this.#checkSupport(options)
        try {
          const ids = await this.#send(records, options, route)
          // The producer may have written to a re-created topic, which is not configured as a queue yet.
          if (!this.#setup.isCurrent) await this.#setup.ensure({ signal }).catch(() => undefined)
          return ids
        } catch (error) {
          if (attempt === RECREATIONS_MAX || !wasQueueMissing(error)) throw error
        }
      }
    } finally {
      turn?.end()
    }
  }

  /**
   * Enqueues a job and returns its worker's response. The job is sent after the earlier puts of its key. Later puts of
   * that key do not wait for the response, because the job's handler may itself make such a put, and would deadlock.
   */
  async request(value: T, rawOptions: RequestOptions): Promise<unknown> {
    const { put, timeoutMs } = resolveRequestOptions(rawOptions)
    const deadlineMs = performance.now() + timeoutMs
    this.#calls.checkOpen()
    const serialized = this.#serializer.serialize([value], put.signal, timeoutMs)
    const hasWaited = serialized instanceof Promise
    const records = this.#recordsOf(hasWaited ? await serialized : serialized, put)
    const remainingMs = hasWaited ? Math.max(1, Math.ceil(deadlineMs - performance.now())) : timeoutMs
    const earlierPuts = put.key === null ? null : this.#order.whenPutsEnded(String(put.key))
    if (earlierPuts !== null) await waitForTurn(earlierPuts, put.signal)
    return await tracePut(records, async ([traced]) => {
      for (let attempt = 0; ; attempt++) {
        const retryTimeoutMs = deadlineMs - performance.now()
        await this.#setup.ensure({ ...this.#setupRequest(put, attempt > 0), retryTimeoutMs })
        this.#checkSupport(put)
        try {
          return await requestJob(this.#calls.client, traced!, {
            timeoutMs: remainingMs,
            deadlineMs,
            signal: put.signal,
          })
        } catch (error) {
          if (attempt === RECREATIONS_MAX || !isQueueMissing(error)) throw error
        }
      }
    })
  }

  /** Fails the jobs that are not acknowledged yet. */
  async close(): Promise<void> {
    await this.#producer?.close({ timeoutMs: 0 })
  }

  #recordsOf(values: readonly RecordBytes[], options: ResolvedPutOptions): JobRecord[] {
    const headers = this.#serializer.withoutObsoleteHeader(options.headers)
    return values.map((value) => ({ topic: this.#queue, key: options.key, value, headers }))
  }

  /**
   * Assigns the partition for a high or low priority. Jobs of normal priority are assigned their partition later, by
   * `#normalPartition`.
   */
  #withPriorityPartition(
    records: readonly JobRecord[],
    { key, priority = 'normal' }: ResolvedPutOptions,
  ): readonly JobRecord[] {
    if (priority === 'normal') return records
    const { partition, priorityHeader } = jobPlacement(
      PRIORITIES.indexOf(priority),
      key !== null && this.#setup.isOrderedByKey,
    )
    const added = priorityHeader === null ? {} : { [JOB_HEADERS.priority]: priorityHeader }
    return records.map((record) => ({ ...record, partition, headers: { ...record.headers, ...added } }))
  }

  #setupRequest({ priority, signal }: ResolvedPutOptions, wasMissing: boolean): SetupRequest {
    return {
      signal,
      priorities: priority === undefined ? undefined : priority === 'normal' ? 'preferred' : 'required',
      forceRefresh: wasMissing,
    }
  }

  #checkSupport({ priority = 'normal' }: ResolvedPutOptions): void {
    if (this.#calls.ended.aborted) throw this.#calls.ended.reason
    if (priority !== 'normal' && !this.#setup.hasPriorities) {
      throw invalidOption('priority', priority, `normal, as the queue '${this.#queue}' was created without priorities`)
    }
  }

  async #send(records: readonly JobRecord[], options: ResolvedPutOptions, route: string | null): Promise<PutResult[]> {
    const { timing, queueFullTimeoutMs, signal } = options
    const { client } = this.#calls
    if (records.length === 0) return []
    if (timing !== null) {
      const priority = PRIORITIES.indexOf(options.priority ?? 'normal')
      const send = async (traced: readonly JobRecord[]): Promise<PutResult[]> => {
        const jobs = traced.map(({ key, value, headers }) => {
          return { ...timing, priority, key: bytesOf(key), value: bytesOf(value), headers: headerMessages(headers) }
        })
        const merged = this.#merged[route ?? '']
        return merged ? [await merged.put(jobs[0]!)] : await putDelayed(this.#calls, this.#queue, jobs, signal)
      }
      return await tracePut(records, send, isSchedule(timing))
    }
    const partitioned = this.#withPriorityPartition(records, options)
    if (queueFullTimeoutMs !== null) {
      return await tracePut(partitioned, async ([traced]) => {
        const record = { ...traced!, partition: traced!.partition ?? this.#normalPartition() ?? undefined }
        const ack = await this.#calls.abortable(signal, (combinedSignal) =>
          putWithBackpressure(client, record, queueFullTimeoutMs, combinedSignal),
        )
        return [idOf(ack)]
      })
    }
    // The producer calls the partitioner once it has the topic's current metadata.
    this.#producer ??= createProducer(client, { partitioner: () => this.#normalPartition() })
    const acks = await (signal
      ? this.#producer.sendBatch(partitioned, { signal })
      : this.#producer.sendBatch(partitioned))
    return acks.map(idOf)
  }

  /** The partition for jobs of normal priority; null = by key, or any partition. */
  #normalPartition(): number | null {
    return this.#setup.hasPriorities ? NORMAL_PARTITION : null
  }
}

/**
 * Returns the put's route for KeyOrder: concurrent puts with the same non-null route keep their order. The producer keeps
 * it within a partition, which the priority selects. Single jobs for the coordinator keep it in MergedPuts, where those
 * that are due, and may have to wait for a full queue, are apart from the others.
 */
function routeOf(options: ResolvedPutOptions, jobCount: number): string | null {
  const { timing, queueFullTimeoutMs, priority = 'normal', signal } = options
  if (timing === null) return queueFullTimeoutMs === null ? priority : null
  if (jobCount !== 1 || signal !== undefined || isSchedule(timing)) return null
  return timing.delayMs === 0 && timing.atMs <= Date.now() ? 'due' : 'delayed'
}

/** Whether all jobs of a put failed because their topic or partition is gone. */
function wasQueueMissing(error: unknown): boolean {
  const results: readonly unknown[] = error instanceof SendBatchError ? error.results : [error]
  return results.every(isQueueMissing)
}

function isSchedule({ everyMs, cron }: JobTiming): boolean {
  return everyMs > 0 || cron !== ''
}

function checkedBytes(bytes: RecordBytes): RecordBytes {
  if (isBytes(bytes)) return bytes
  throw new TypeError(`the serializer returned ${typeof bytes} instead of a string, a Uint8Array or null`)
}
