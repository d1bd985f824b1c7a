/**
 * The API of work queues. A queue is a topic whose records are jobs. The workers of a group share those jobs.
 *
 * A streaming worker connects directly to the group's coordinator. Other requests are forwarded to the coordinator.
 */

import { randomUUID } from 'node:crypto'
import { DEAD_SUFFIX, isStratalogError, StratalogError } from '@stratalog/proto'
import { PRIORITIES } from '../../coordinator/queues/priorities.ts'
import type { Delivery, DeliveryBudget, JobResult, WorkerOptions } from '../../coordinator/queues/queue-types.ts'
import type { Worker } from '../../coordinator/queues/waiting-workers.ts'
import type { PeerRequestType } from '../../peer/peer-requests.ts'
import { whileAuthorized } from '../../security/call-authorization.ts'
import { ReadLimit } from '../fetch/read-limit.ts'
import { assertAtMost, invalidField } from '../invalid-field.ts'
import { recordBytes, totalRecordBytes } from '../record-bytes.ts'
import type { RequestContext } from '../request-context.ts'
import { unfinishedCount } from './backlog.ts'
import { isDeadLetterQueue } from './dead-letter-format.ts'
import type { DelayedJobApi } from './delayed-job-api.ts'
import type { AddedJobs, NewDelayedJob } from './delayed-job-intake.ts'
import type { JobRequest, JobResponses } from './job-responses.ts'
import { pollJobs } from './polled-takes.ts'
import type { Queue } from './queue.ts'
import type { NamedQueue } from './queue-checks.ts'
import { authorizeQueue, takeUpToBytes } from './queue-checks.ts'
import type { QueueContext } from './queue-context.ts'
import type { QueueHost } from './queue-host.ts'
import {
  COUNT_DELAYED_JOBS,
  DESCRIBE_QUEUE,
  PEEK_JOBS,
  PURGE_QUEUE,
  type QueueName,
  type QueueState,
  SETTLE_JOBS,
} from './queue-messages.ts'
import type { QueueTopics } from './queue-topics.ts'

export interface QueueApiOptions extends QueueContext {
  readonly host: QueueHost
  readonly delayedJobs: DelayedJobApi
}

/** The partition of each priority, in queues that have priorities. */
export { PRIORITIES } from '../../coordinator/queues/priorities.ts'

/** The options with which a worker starts. A `lockMs` of 0 selects the default. */
export interface WorkStart extends NamedQueue {
  /** How long a delivered job stays locked to the worker. */
  readonly lockMs: number
  /** Whether a queue that does not exist is an error instead of being created. */
  readonly existingOnly?: boolean
}

export interface QueueDescription extends QueueState {
  /** The number of delayed jobs. */
  readonly scheduled: number
  /** The number of dead letters; null for a queue that has no dead-letter topic. */
  readonly dead: number | null
}

export interface TakenJobs {
  readonly deliveries: readonly Delivery[]
  /** Warnings about guarantees that the queue cannot give. */
  readonly warnings: string[]
}

/** A connected worker's session. */
export interface WorkSession {
  readonly queue: Queue
  readonly worker: Worker
}

const LOCK_MS = { default: 30_000, min: 1000, max: 12 * 3_600_000 }
const COUNT_MAX = 1000
const DEFAULT_PEEK_COUNT = 10
const WAIT_MS_MAX = 300_000

export class QueueApi {
  readonly #options: QueueApiOptions
  /** Request-reply for jobs whose callers wait for a response. */
  readonly jobResponses: JobResponses
  readonly topics: QueueTopics

  constructor(options: QueueApiOptions) {
    this.#options = options
    this.jobResponses = options.jobResponses
    this.topics = options.queueTopics
  }

  /** The current time, from which delays count. */
  nowMs(): number {
    return this.#options.clock.nowMs()
  }

  /**
   * Enqueues a job and resolves with the worker's response.
   * Errors: UNKNOWN_TOPIC_OR_PARTITION; any error from {@link JobResponses.request}.
   */
  async request(context: RequestContext, request: JobRequest): Promise<Buffer | null> {
    const { access, quotas } = this.#options
    access.assert(context, 'write', 'topic', request.queue)
    const topic = await this.topics.find(request.queue)
    const partition = topic?.configs.get('queue.priorities') === 'yes' ? PRIORITIES.normal : null
    const call = (): Promise<Buffer | null> =>
      whileAuthorized(context, this.jobResponses.request(context, request, partition)).catch(markInFlight)
    return await quotas.meterRead(context, call, (response) => response?.length ?? 0)
  }

  /**
   * Adds a streaming worker. Must be called on the group's coordinator. Errors: NOT_COORDINATOR with its address;
   * INVALID_REQUEST; any error from {@link QueueTopics.ensureExistsForWorker} and {@link QueueHost.open}.
   */
  async join(
    context: RequestContext,
    start: WorkStart,
    handlers: Omit<WorkerOptions, 'lockMs' | 'releasesOnDisconnect' | 'mayDeadLetter' | 'budget'>,
  ): Promise<WorkSession> {
    const name = authorizeQueue(this.#options.access, context, start)
    const lockMs = lockMsOf(start)
    await this.topics.ensureExistsForWorker(context, name.queue, start.existingOnly)
    const { groups, host } = this.#options
    const queue = await groups.withCoordinatorHint(context, name.groupId, host.openForWorkers(name))
    const mayDeadLetter = (): boolean => this.#options.deadLetterAccess.authorize(context, name.queue)
    const budget = this.#readBudget(context, queue)
    return { queue, worker: queue.join({ lockMs, releasesOnDisconnect: true, mayDeadLetter, budget, ...handlers }) }
  }

  /** Creates a delivery budget that holds back jobs while the worker is over its read quota. */
  #readBudget(context: RequestContext, queue: Queue): DeliveryBudget {
    const { quotas, clock } = this.#options
    const limit = new ReadLimit(context, quotas.readMeters, clock)
    const resume = (): void => queue.resume()
    return {
      hasCapacity: () => limit.mayRead(resume),
      charge: (content) => {
        if (quotas.readMeters.hasQuotas) limit.spend(recordBytes(content))
      },
    }
  }

  /**
   * Long-polls for jobs.
   * Errors: INVALID_REQUEST; any error from {@link QueueTopics.ensureExistsForWorker} and {@link QueueHost.open}.
   */
  async take(context: RequestContext, start: WorkStart, count: number, waitMs: number): Promise<TakenJobs> {
    const name = authorizeQueue(this.#options.access, context, start)
    checkTakeLimits(count, waitMs)
    const { deadLetterAccess, quotas } = this.#options
    const lockMs = lockMsOf(start)
    const { warnings } = await this.topics.ensureExistsForWorker(context, name.queue, start.existingOnly)
    const take = (bytesMax: number): Promise<readonly Delivery[]> => {
      const mayDeadLetter = deadLetterAccess.allows(context, name.queue)
      const request = { ...name, lockMs, count: count || 1, waitMs, mayDeadLetter, bytesMax }
      return pollJobs(this.#options, context, request)
    }
    return { deliveries: await quotas.meterRead(context, take, sizeOf), warnings }
  }

  /** Applies a worker's job results. Returns for each result null (success), LOCK_LOST or INVALID_REQUEST. */
  async applyResults(
    context: RequestContext,
    queue: string,
    group: string,
    results: readonly JobResult[],
  ): Promise<readonly (StratalogError | null)[]> {
    const name = authorizeQueue(this.#options.access, context, { queue, group })
    const mayDeadLetter = this.#options.deadLetterAccess.allowsResults(context, queue, results)
    return await this.#forward(SETTLE_JOBS, { ...name, results, mayDeadLetter })
  }

  /** See {@link DelayedJobApi.put}. */
  delay(
    context: RequestContext,
    queue: string,
    jobs: readonly NewDelayedJob[],
    requestId: string = randomUUID(),
  ): Promise<AddedJobs> {
    return this.#options.delayedJobs.put(context, { queue, jobs, requestId })
  }

  /** See {@link DelayedJobApi.cancel}. */
  cancel(context: RequestContext, queue: string, jobId: string): Promise<boolean> {
    return this.#options.delayedJobs.cancel(context, queue, jobId)
  }

  async describe(context: RequestContext, queue: string, group: string): Promise<QueueDescription> {
    const name = authorizeQueue(this.#options.access, context, { queue, group }, 'describe')
    await this.#options.lookup.topic(queue)
    // Count the stages in the order in which jobs pass through them. A job that moves during the count may be counted
    // twice, but is never missed.
    const scheduled = await this.#forward(COUNT_DELAYED_JOBS, { queue, groupId: queue })
    const stats = await this.#forward(DESCRIBE_QUEUE, name)
    // Keys are record contents.
    const largestKeys =
      stats.largestKeys && this.#options.access.allows(context, 'read', 'topic', queue) ? stats.largestKeys : undefined
    return { ...stats, largestKeys, scheduled, dead: await this.#deadCount(context, queue) }
  }

  async #deadCount(context: RequestContext, queue: string): Promise<number | null> {
    const name = queue + DEAD_SUFFIX
    const { access, deadLetterAccess } = this.#options
    if (!deadLetterAccess.isQueue(queue) && !access.allows(context, 'describe', 'topic', name)) return null
    if (isDeadLetterQueue(queue) || (await this.topics.find(name)) === null) return null
    return unfinishedCount(await this.#forward(DESCRIBE_QUEUE, { queue: name, groupId: name }))
  }

  /** Returns the first unfinished jobs without taking them. A `count` of 0 selects the default of 10. */
  async peek(context: RequestContext, queue: string, group: string, count: number): Promise<readonly Delivery[]> {
    checkTakeLimits(count, 0)
    const request = {
      ...authorizeQueue(this.#options.access, context, { queue, group }),
      count: count || DEFAULT_PEEK_COUNT,
    }
    const peek = async (bytesMax: number): Promise<readonly Delivery[]> =>
      takeUpToBytes(await this.#forward(PEEK_JOBS, request), bytesMax, ({ content }) => content)
    return await this.#options.quotas.meterRead(context, peek, sizeOf)
  }

  async purge(context: RequestContext, queue: string, group: string): Promise<void> {
    this.#options.access.assert(context, 'delete', 'topic', queue)
    await this.#forward(PURGE_QUEUE, authorizeQueue(this.#options.access, context, { queue, group }))
  }

  /** Called when the broker stops. Workers receive SHUTTING_DOWN and reconnect to the next coordinator. */
  disconnectWorkers(): void {
    this.#options.host.close()
  }

  async #forward<Request extends QueueName, Result>(
    type: PeerRequestType<Request, Result>,
    request: Request,
  ): Promise<Result> {
    return await this.#options.coordinators.send(request.groupId, type, request)
  }
}

/** Errors: INVALID_REQUEST. */
export function checkTakeLimits(count: number, waitMs: number): void {
  assertAtMost('count', count, COUNT_MAX)
  assertAtMost('wait_ms', waitMs, WAIT_MS_MAX)
}

/**
 * Rethrows an error, adding `inFlight` metadata to SESSION_ENDED. Without it, clients would retry the call and enqueue
 * the job twice.
 */
function markInFlight(error: unknown): never {
  if (!isStratalogError(error, 'SESSION_ENDED')) throw error
  const hint = 'The job may still be processed, but its response is lost. Authenticate again for further requests.'
  throw new StratalogError(error.code, error.message, { hint, metadata: { inFlight: 'true' } })
}

function sizeOf(deliveries: readonly Delivery[]): number {
  return totalRecordBytes(deliveries.map(({ content }) => content))
}

function lockMsOf({ lockMs }: WorkStart): number {
  if (lockMs === 0) return LOCK_MS.default
  if (lockMs >= LOCK_MS.min && lockMs <= LOCK_MS.max) return lockMs
  throw invalidField(
    'lock_ms',
    `lock_ms is ${lockMs}; it must be ${LOCK_MS.min} to ${LOCK_MS.max}, or 0 for ${LOCK_MS.default}`,
  )
}
