/**
 * Creates a queue on first use, and again after its topic was deleted or replaced.
 *
 * The topic's state is read from the client's metadata cache, which the producer updates too. There is no second cache
 * that could become stale.
 * Invariant: callers of {@link QueueSetup.ensure} resume in call order, which preserves the order of their jobs.
 */

import {
  abortError,
  backoffDelayMs,
  delay,
  type Notice,
  onAbort,
  RETRY_BACKOFF,
  type TopicMetadata,
} from '@stratalog/client'
import { asStratalogError, fallbackOn, QueuesService, StratalogError, type stratalog } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import { isQueueMissing, type QueueCalls } from './queue-calls.ts'
import type { QueueLayout } from './queue-options.ts'

export interface SetupRequest {
  readonly signal: AbortSignal | undefined
  /** How long to retry; default: the client's `requestTimeoutMs`. */
  readonly retryTimeoutMs?: number
  /** `required` enables job priorities even if the queue already exists; `preferred` only if it is being created. */
  readonly priorities?: 'required' | 'preferred' | undefined
  /** Whether to query the broker even if the queue is known to exist. */
  readonly forceRefresh?: boolean
}

interface Waiter {
  readonly request: SetupRequest
  readonly deadlineMs: number
  readonly complete: (error: StratalogError | null) => void
}

/** The lowest feature level that this release supports. Below it, brokers ignore some options of a queue or a job. */
const FEATURE_LEVEL_MIN = 6
/** A queue that is in use notices new partitions and settings after about this time. */
const REFRESH_INTERVAL_MS = 1000
/** If a refresh is overdue by this long, enqueuing a high- or low-priority job first queries the queue's settings. */
const REFRESH_OVERDUE_MS_MAX = 4000
const READY = Promise.resolve()

export class QueueSetup {
  readonly #calls: QueueCalls
  readonly #name: string
  readonly #layout: QueueLayout
  readonly #waiters = new Set<Waiter>()
  #isRunning = false
  /** The topic's metadata as of the last successful setup. */
  #topic: TopicMetadata | null = null
  #nextRefreshMs = 0

  constructor(calls: QueueCalls, name: string, layout: QueueLayout) {
    this.#calls = calls
    this.#name = name
    this.#layout = layout
  }

  /** Whether the setup was done for the topic that currently has this name in the client's metadata. */
  get isCurrent(): boolean {
    const topic = this.#cachedTopic()
    if (topic === this.#topic) return true
    if (topic === undefined || !this.#topic?.topicId.equals(topic.topicId)) return false
    this.#topic = topic
    return true
  }

  get hasPriorities(): boolean {
    return this.#cachedTopic()?.configs['queue.priorities'] === 'yes'
  }

  get isOrderedByKey(): boolean {
    return this.#cachedTopic()?.configs['queue.order'] === 'key'
  }

  /** Resolves when the queue exists. Errors: CANCELLED, CLIENT_CLOSED; any error of the CreateQueue RPC. */
  ensure(request: SetupRequest): Promise<void> {
    const { signal, retryTimeoutMs = this.#calls.client.options.requestTimeoutMs } = request
    if (signal?.aborted) return Promise.reject(abortError(signal))
    if (this.#waiters.size === 0 && this.#isSatisfied(request)) {
      this.#refreshIfDue()
      return READY
    }
    return new Promise((resolve, reject) => {
      const complete = (error: StratalogError | null): void => {
        this.#waiters.delete(waiter)
        stopListening()
        if (error === null) resolve()
        else reject(error)
      }
      const waiter = { request, deadlineMs: performance.now() + retryTimeoutMs, complete }
      const stopListening = onAbort(signal, complete)
      this.#waiters.add(waiter)
      if (!this.#isRunning) void this.#run()
    })
  }

  /** As {@link ensure}, but does nothing for a user that may not create the queue. */
  async createIfAllowed(signal: AbortSignal | undefined): Promise<void> {
    await this.ensure({ signal, forceRefresh: true }).catch(fallbackOn('TOPIC_AUTHORIZATION_FAILED', null))
  }

  /** Queries the topic without creating it; null if it does not exist. Errors: any error of the metadata request. */
  async lookUp(signal: AbortSignal): Promise<TopicMetadata | null> {
    const { metadata } = this.#calls.client
    await metadata.refresh([this.#name], { signal })
    const error = metadata.peekError(this.#name)
    if (error !== null && !isQueueMissing(error)) throw error
    return this.#cachedTopic() ?? null
  }

  #cachedTopic(): TopicMetadata | undefined {
    return this.#calls.client.metadata.peek(this.#name)
  }

  #isSatisfied({ forceRefresh, priorities }: SetupRequest): boolean {
    if (forceRefresh) return false
    // The placement of a job with a priority depends on settings, which may have changed while this object was idle.
    if (
      priorities === 'required' &&
      (!this.hasPriorities || performance.now() > this.#nextRefreshMs + REFRESH_OVERDUE_MS_MAX)
    )
      return false
    return this.isCurrent
  }

  /** Refreshes the metadata in the background, so that puts continue while it is unavailable. */
  #refreshIfDue(): void {
    const nowMs = performance.now()
    if (nowMs < this.#nextRefreshMs) return
    this.#nextRefreshMs = nowMs + REFRESH_INTERVAL_MS
    this.#calls.client.metadata.refresh([this.#name]).catch(() => undefined)
  }

  /** Makes setup attempts, with backoff, until no waiter is left. Never rejects. */
  async #run(): Promise<void> {
    this.#isRunning = true
    for (let failureCount = 0; this.#waiters.size > 0;) {
      try {
        if (failureCount > 0) await delay(backoffDelayMs(failureCount, RETRY_BACKOFF, Math.random), this.#calls.ended)
        const includedWaiters = await this.#attempt(this.#calls.ended)
        failureCount = 0
        for (const waiter of this.#waiters) {
          if (!includedWaiters.has(waiter) && !this.#isSatisfied(waiter.request)) break
          waiter.complete(null)
        }
      } catch (thrown) {
        failureCount++
        const error = asStratalogError(thrown)
        const nowMs = performance.now()
        for (const waiter of this.#waiters) if (!error.retriable || nowMs >= waiter.deadlineMs) waiter.complete(error)
      }
    }
    this.#isRunning = false
  }

  /**
   * Makes one attempt to create the queue.
   * @returns the waiters whose requests the attempt included.
   */
  async #attempt(signal: AbortSignal): Promise<ReadonlySet<Waiter>> {
    const { client } = this.#calls
    const queue = this.#name
    const isNew = (await this.lookUp(signal)) === null
    const includedWaiters = new Set(this.#waiters)
    if (includedWaiters.size === 0) return includedWaiters
    const { partitionCount = 0, order, perKey, priorities: declaresPriorities } = this.#layout
    const wantsPriorities = ({ request }: Waiter): boolean =>
      request.priorities === 'required' || (isNew && request.priorities === 'preferred')
    const priorities = declaresPriorities || [...includedWaiters].some(wantsPriorities)
    const request = { queue, partitionCount, byKey: order === 'key', fair: order === 'fair', perKey, priorities }
    const response = await client.call(QueuesService.createQueue, request, { signal })
    if (response.featureLevel < FEATURE_LEVEL_MIN) {
      const message = `queues require feature level ${FEATURE_LEVEL_MIN}; the cluster is at level ${response.featureLevel}`
      throw new StratalogError('INVALID_REQUEST', message, { hint: 'Run `stratalog cluster upgrade`.' })
    }
    const topic = await this.lookUp(signal)
    if (topic === null || this.hasPriorities !== response.priorities) {
      throw new StratalogError('LEADER_NOT_AVAILABLE', `the metadata of queue ${queue} is not current yet`)
    }
    this.#topic = topic
    this.#nextRefreshMs = performance.now() + REFRESH_INTERVAL_MS
    client.followBrokers(queue)
    for (const notice of layoutWarnings(this.#layout, response, topic))
      client.notices.reportOnce(notice.message, notice)
    return includedWaiters
  }
}

/**
 * Warnings about an existing queue whose settings differ from the options of `createQueue`, or whose retention may
 * delete unfinished jobs.
 */
function layoutWarnings(
  requested: QueueLayout,
  { warnings }: stratalog.v1.CreateQueueResponse,
  { name, configs }: TopicMetadata,
): Notice[] {
  const messages = [...warnings]
  const warnIfDifferent = (option: keyof QueueLayout, actual: string | boolean): void => {
    if (requested[option] === actual) return
    messages.push(
      `option ${option} is ${requested[option]}, but the existing queue ${name} has ${actual}, which applies`,
    )
  }
  // The broker applies the requested settings or warns about them, but the request cannot express these two values.
  if (requested.order === 'fifo') warnIfDifferent('order', configs['queue.order']?.replace('put', 'fifo') ?? 'fifo')
  if (requested.priorities === false) warnIfDifferent('priorities', configs['queue.priorities'] === 'yes')
  const hint = `See \`${cli`topic describe ${name}`}\`; \`stratalog topic alter\` changes the settings of a queue.`
  return messages.map((message) => ({ code: 'QUEUE_SETTINGS', message, hint, details: { queue: name } }))
}
