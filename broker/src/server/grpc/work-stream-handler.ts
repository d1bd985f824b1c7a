/** Handles one worker's stream: the worker sends its capacity and job results, and receives jobs. */

import type { StratalogError, stratalog } from '@stratalog/proto'
import { isStratalogError } from '@stratalog/proto'
import { invalidField } from '../../service/invalid-field.ts'
import { checkTakeLimits, type QueueApi, type WorkSession } from '../../service/queues/queue-api.ts'
import {
  type Delivery,
  type JobResult,
  jobMessage,
  jobResultOf,
  rejectionMessages,
} from '../../service/queues/queue-messages.ts'
import type { OutboundStream, StreamCall } from '../stream-call.ts'
import { chargeWrites } from './charged-writes.ts'

type WorkResponse = stratalog.v1.WorkResponse.$Properties

/** The estimated size of each entry in a message, not counting a job's key, value and headers. */
const OVERHEAD_BYTES = 60
/** A message larger than this is sent immediately. */
const MESSAGE_BYTES_MAX = 512 * 1024

/**
 * Combines everything that is sent to a worker in one event loop turn into one message, because the fixed cost of a
 * message is as high as the cost of dozens of jobs.
 */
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

type WorkRequest = stratalog.v1.WorkRequest

/** Maximum capacity that one worker can announce, in jobs. */
const CREDIT_MAX = 10_000
/** Estimated size of one entry in a response's `lost` list, which reports deliveries whose locks have expired. */
const LOST_ENTRY_BYTES = 40

export class WorkStreamHandler {
  readonly #call: StreamCall<WorkRequest, WorkResponse>
  readonly #queues: QueueApi
  readonly #toClientError: (error: unknown) => StratalogError
  /** Null until the queue is open. */
  #session: WorkSession | null = null
  /** Requests received while the queue is being opened; null before and after. */
  #earlyRequests: WorkRequest[] | null = null
  /** Number of jobs that the worker has requested and not yet received. */
  #creditCount = 0
  #isAccessRevoked = false
  /** Cancel functions of the pending takes (one-time requests for jobs), by id. */
  readonly #takes = new Map<number, () => void>()
  readonly #outbox: WorkOutbox
  /** Resolves when the latest job results are acknowledged. Chaining on it keeps responses in request order. */
  #lastResponse: Promise<void> = Promise.resolve()

  constructor(
    call: StreamCall<WorkRequest, WorkResponse>,
    queues: QueueApi,
    toClientError: (error: unknown) => StratalogError,
  ) {
    this.#call = call
    this.#queues = queues
    this.#toClientError = toClientError
    this.#outbox = new WorkOutbox(chargeWrites(call))
    call.onMessage((request) => this.#onRequest(request))
    call.onHalfClose(() => {
      void this.#lastResponse.then(() => {
        this.#outbox.flush()
        call.end()
      })
    })
    call.onClose(() => this.#leaveQueue())
    call.context.authorization?.onRevoked(() => this.#onRevoked())
  }

  #onRequest(request: WorkRequest): void {
    const session = this.#session
    if (session !== null) session.queue.withDeferredDispatch(() => this.#handle(request, session))
    else if (this.#earlyRequests !== null) this.#earlyRequests.push(request)
    else {
      if (!request.start) throw invalidField('start', 'the first message has no `start`: it names the queue')
      this.#earlyRequests = [request]
      this.#joinQueue(request.start).catch((error: unknown) => this.#fail(this.#toClientError(error)))
    }
  }

  async #joinQueue(start: stratalog.v1.WorkStart): Promise<void> {
    const { queue, group, lockMs, exclusive, existingOnly } = start
    const session = await this.#queues.join(
      this.#call.context,
      { queue, group, lockMs, existingOnly },
      {
        isExclusive: exclusive,
        deliver: (deliveries) => this.#deliver(deliveries, false),
        deliverPrefetched: (deliveries) => this.#deliver(deliveries, true),
        onLost: (lost) => this.#outbox.sendNow({ lost: [...lost] }, lost.length * LOST_ENTRY_BYTES),
        onEnd: (error) => this.#fail(error),
      },
    )
    this.#session = session
    // The client may have disconnected or lost its access in the meantime.
    if (this.#call.context.signal.aborted || this.#isAccessRevoked) {
      this.#leaveQueue()
      return
    }
    const early = this.#earlyRequests ?? []
    this.#earlyRequests = null
    for (const request of early) this.#handle(request, session)
  }

  #deliver(deliveries: readonly Delivery[], isPrefetched: boolean): void {
    this.#creditCount -= deliveries.length
    this.#outbox.addJobs(deliveries, isPrefetched)
  }

  #handle(request: WorkRequest, { queue, worker }: WorkSession): void {
    // `want` is additional credit for jobs, and `wantAhead` for prefetched jobs. `extend` renews the worker's locks.
    const { want, wantAhead, stop, results, extend, takes, cancelledTakes } = request
    if (results.length > 0) this.#submitResults(results.map(jobResultOf), queue)
    if (extend) queue.renewLocks(worker)
    if (want + wantAhead > 0) {
      this.#creditCount += want + wantAhead
      if (this.#creditCount > CREDIT_MAX) {
        throw invalidField('want', `the worker requested ${this.#creditCount} jobs; the limit is ${CREDIT_MAX}`)
      }
      queue.grantCredit(worker, want, wantAhead)
    }
    for (const take of takes) {
      if (this.#takes.size >= CREDIT_MAX)
        throw invalidField('takes', `${CREDIT_MAX} takes are open, which is the limit`)
      this.#take(take as stratalog.v1.JobTake, { queue, worker })
    }
    for (const id of cancelledTakes) this.#takes.get(id)?.()
    if (stop) {
      queue.stopDeliveryTo(worker)
      this.#creditCount = 0
      this.#outbox.sendNow({ idle: true }, 0)
    }
  }

  #take({ id, count, waitMs }: stratalog.v1.JobTake, { queue, worker }: WorkSession): void {
    checkTakeLimits(count, waitMs)
    let hasResponded = false
    const cancel = queue.request(worker, { count: count || 1, waitMs }, (deliveries) => {
      hasResponded = true
      this.#takes.delete(id)
      this.#outbox.addTakeResponse(id, deliveries)
    })
    if (!hasResponded) this.#takes.set(id, cancel)
  }

  #submitResults(results: Parameters<WorkSession['queue']['applyResults']>[0], queue: WorkSession['queue']): void {
    const resultsApplied = queue.applyResults(results, this.#session!.worker.options.mayDeadLetter)
    const hasFailed = results.some(({ outcome }) => outcome.kind === 'fail' || outcome.kind === 'retry')
    // A rejection means that the queue has closed. The queue then fails this call itself, with the same error.
    resultsApplied.catch(() => undefined)
    this.#lastResponse = this.#lastResponse.then(async () => {
      try {
        const errors = await resultsApplied
        // A failed job may become a dead letter. Respond only once it is written, so that a later lookup finds it.
        if (hasFailed) await queue.whenDeadLettered()
        this.#outbox.addResultAcks(errors)
      } catch (error) {
        if (!isStratalogError(error)) this.#fail(this.#toClientError(error))
      }
    })
  }

  #fail(error: StratalogError): void {
    this.#outbox.flush()
    this.#call.fail(error)
  }

  /** Removes the worker without waiting for the call to close, because a client can delay that by not reading. */
  #onRevoked(): void {
    this.#isAccessRevoked = true
    this.#leaveQueue()
    this.#outbox.flush()
  }

  /** Removes the worker from the queue. Its unsent jobs are released without counting as a delivery attempt. */
  #leaveQueue(): void {
    if (this.#session === null) return
    const { queue, worker } = this.#session
    queue.withDeferredDispatch(() => {
      for (const cancel of [...this.#takes.values()]) cancel()
      const results = this.#outbox
        .withdrawJobs()
        .map((delivery) => ({ delivery, outcome: { kind: 'give-back' } }) as const)
      // The error is ignored: if the queue closes meanwhile, these jobs are redelivered anyway.
      if (results.length > 0) queue.applyResults(results, () => false).catch(() => undefined)
      queue.leave(worker)
    })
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
