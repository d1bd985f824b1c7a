/**
 * Combines everything that is sent to a worker in one event loop turn into one message, because the fixed cost of a
 * message is as high as the cost of dozens of jobs.
 */
import type { StratalogError, stratalog } from '@stratalog/proto'
import { type Delivery, type JobResult, jobMessage, rejectionMessages } from '../../service/queues/queue-messages.ts'
import type { OutboundStream } from '../stream-call.ts'

type WorkResponse = stratalog.v1.WorkResponse.$Properties

/** The estimated size of each entry in a message, not counting a job's key, value and headers. */
const OVERHEAD_BYTES = 60
/** A message larger than this is sent immediately. */
const MESSAGE_BYTES_MAX = 512 * 1024

export class WorkOutbox {
  readonly #call: Pick<OutboundStream<WorkResponse>, 'write'>
  #jobs: stratalog.v1.Job.$Properties[] = []
  #takeResponses: stratalog.v1.JobsTaken.$Properties[] = []
  #rejections: stratalog.v1.JobRefusal.$Properties[] = []
  #prefetchedCount = 0
  /** The number of job results that the pending message acknowledges, including rejected ones. */
  #settledCount = 0
  /** The estimated size of the pending message; 0 when there is nothing to send. */
  #bytes = 0
  #isFlushScheduled = false

  constructor(call: Pick<OutboundStream<WorkResponse>, 'write'>) {
    this.#call = call
  }

  /** @param isPrefetched whether the jobs are prefetched, ahead of the worker's current capacity. */
  addJobs(deliveries: readonly Delivery[], isPrefetched: boolean): void {
    for (const delivery of deliveries) this.#jobs.push(jobMessage(delivery))
    if (isPrefetched) this.#prefetchedCount += deliveries.length
    this.#addBytesAndScheduleFlush(estimateJobBytes(deliveries))
  }

  /** Adds the response to a take, which is a one-time request for jobs. */
  addTakeResponse(id: number, deliveries: readonly Delivery[]): void {
    this.#takeResponses.push({ id, jobs: deliveries.map(jobMessage) })
    this.#addBytesAndScheduleFlush(estimateJobBytes(deliveries))
  }

  /**
   * Adds the acknowledgement of job results that the worker reported.
   * @param errors one entry per result, in the order received: why it was rejected, or null if it was accepted.
   */
  addResultAcks(errors: readonly (StratalogError | null)[]): void {
    for (const { index, error } of rejectionMessages(errors)) {
      this.#rejections.push({ index: this.#settledCount + (index ?? 0), ...(error && { error }) })
      this.#addBytesAndScheduleFlush(OVERHEAD_BYTES)
    }
    this.#settledCount += errors.length
    this.#addBytesAndScheduleFlush(0)
  }

  /**
   * Removes the unsent jobs from the pending message.
   * @returns their delivery ids, so that the caller can release the jobs.
   */
  withdrawJobs(): readonly JobResult['delivery'][] {
    const jobs = [...this.#jobs, ...this.#takeResponses.flatMap(({ jobs }) => jobs ?? [])]
    this.#jobs = []
    this.#prefetchedCount = 0
    this.#takeResponses = []
    return jobs.map(({ delivery }) => delivery as JobResult['delivery'])
  }

  /** Flushes the pending message, and then sends `message`. */
  sendNow(message: WorkResponse, bytes: number): void {
    this.flush()
    this.#call.write(message, OVERHEAD_BYTES + bytes)
  }

  flush(): void {
    const bytes = this.#bytes
    if (bytes === 0) return
    const message = {
      jobs: this.#jobs,
      aheadCount: this.#prefetchedCount,
      taken: this.#takeResponses,
      settledCount: this.#settledCount,
      refusals: this.#rejections,
    }
    this.#jobs = []
    this.#prefetchedCount = 0
    this.#takeResponses = []
    this.#rejections = []
    this.#settledCount = 0
    this.#bytes = 0
    this.#call.write(message, bytes)
  }

  #addBytesAndScheduleFlush(bytes: number): void {
    this.#bytes += OVERHEAD_BYTES + bytes
    if (this.#bytes >= MESSAGE_BYTES_MAX) this.flush()
    else if (!this.#isFlushScheduled) {
      this.#isFlushScheduled = true
      setImmediate(() => {
        this.#isFlushScheduled = false
        this.flush()
      })
    }
  }
}

/** The approximate size of these jobs in a message. */
export function estimateJobBytes(deliveries: readonly Delivery[]): number {
  let bytes = 0
  for (const { content } of deliveries) {
    bytes += OVERHEAD_BYTES + (content.key?.length ?? 0) + (content.value?.length ?? 0)
    for (const { key, value } of content.headers) bytes += key.length + (value?.length ?? 0)
  }
  return bytes
}
