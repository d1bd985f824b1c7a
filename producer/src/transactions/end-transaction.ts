/**
 * Commits or aborts transactions, retrying until a broker responds. Retries are safe because a transaction has a single
 * outcome, which every response reports.
 *
 * There is one queue of requests per coordinator. The requests of one event loop turn are sent in a single End call,
 * and each gets its own result. While `CALLS_IN_FLIGHT_MAX` calls are in flight, new requests wait for the next
 * call. A request without a definite result is queued again after a backoff.
 */
import { type BackoffOptions, backoffDelayMs } from '@stratalog/client'
import { asStratalogError, type ErrorName, type StratalogError } from '@stratalog/proto'
import type { SenderEnvironment } from '../sender-environment.ts'
import type { CoordinatorCalls, EndRequest, EndResult } from './coordinator-calls.ts'

export interface EndOutcome extends EndResult {
  /** Whether the transaction may have ended as requested despite the error. */
  readonly isUncertain: boolean
}

interface PendingEnd {
  readonly request: EndRequest
  /** The time at which `end` was called. */
  readonly sinceMs: number
  readonly deadlineMs: number
  failureCount: number
  isUncertain: boolean
  /** Whether this request is sent in a separate call, because a broker rejected a combined call that contained it. */
  needsOwnCall: boolean
  readonly settle: (ended: EndOutcome) => void
}

interface CoordinatorQueue {
  /** `null` = send to any broker. */
  readonly coordinatorId: number | null
  waiting: PendingEnd[]
  inFlightCallCount: number
  isFlushScheduled: boolean
}

const CALLS_IN_FLIGHT_MAX = 4
const REQUESTS_PER_CALL_MAX = 1_000
/** Maximum partitions per call, to bound the message size. */
const PARTITIONS_MAX = 10_000
/** A coordinator that does not respond within this time may have been replaced, so the retry goes to any broker. */
const COORDINATOR_TIMEOUT_MS = 2_000
const ANY_BROKER_TIMEOUT_MS = 10_000
/**
 * The first delay is short, because a retry usually waits only for the previous transaction's markers to be written.
 */
const BACKOFF: BackoffOptions = { initialMs: 5, maxMs: 1_000 }

/** Errors that mean that the request reached the correct coordinator, but was not applied. */
const NOT_APPLIED_ERRORS: ReadonlySet<ErrorName> = new Set([
  'CONCURRENT_TRANSACTIONS',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'OVERLOADED',
] as const)
/** Errors that report the final outcome of the transaction. */
const FINAL_OUTCOME_ERRORS: ReadonlySet<ErrorName> = new Set(['PRODUCER_FENCED', 'TRANSACTION_ABORTED'] as const)

export interface EndRequestsOptions {
  readonly calls: Pick<CoordinatorCalls, 'end'>
  readonly environment: Pick<SenderEnvironment, 'now' | 'soon' | 'after' | 'random'>
}

export class EndRequests {
  readonly #options: EndRequestsOptions
  readonly #queues = new Map<number | null, CoordinatorQueue>()
  readonly #pending = new Set<PendingEnd>()
  #lastResponseMs = 0
  #closedError: StratalogError | null = null

  constructor(options: EndRequestsOptions) {
    this.#options = options
  }

  /** How long pending requests have been waiting without any response from a broker, in ms; 0 if none is pending. */
  unresponsiveMs(): number {
    const [oldest] = this.#pending
    return oldest === undefined ? 0 : this.#options.environment.now() - Math.max(oldest.sinceMs, this.#lastResponseMs)
  }

  /**
   * Ends a transaction. Never rejects. After `close`, aborts are skipped. Commits are still sent, because a caller
   * waits for their outcome.
   */
  end(request: EndRequest, timeoutMs: number): Promise<EndOutcome> {
    if (this.#closedError !== null && !request.commit) {
      return Promise.resolve({ error: this.#closedError, next: null, isUncertain: true })
    }
    return new Promise((resolve) => {
      const sinceMs = this.#options.environment.now()
      const pending: PendingEnd = {
        request,
        sinceMs,
        deadlineMs: sinceMs + timeoutMs,
        failureCount: 0,
        isUncertain: false,
        needsOwnCall: false,
        settle: (ended) => {
          this.#pending.delete(pending)
          resolve(ended)
        },
      }
      this.#pending.add(pending)
      this.#enqueue(pending, request.identity.coordinatorId)
    })
  }

  /** Settles all pending requests with `error`, as uncertain. */
  close(error: StratalogError): void {
    this.#closedError = error
    for (const { settle } of [...this.#pending]) settle({ error, next: null, isUncertain: true })
  }

  #enqueue(pending: PendingEnd, coordinatorId: number | null): void {
    if (!this.#pending.has(pending)) return
    const queue = this.#queues.getOrInsertComputed(coordinatorId, () => {
      return { coordinatorId, waiting: [], inFlightCallCount: 0, isFlushScheduled: false }
    })
    queue.waiting.push(pending)
    this.#scheduleFlush(queue)
  }

  #scheduleFlush(queue: CoordinatorQueue): void {
    if (queue.isFlushScheduled || queue.inFlightCallCount >= CALLS_IN_FLIGHT_MAX) return
    if (queue.waiting.length === 0) {
      if (queue.inFlightCallCount === 0) this.#queues.delete(queue.coordinatorId)
      return
    }
    queue.isFlushScheduled = true
    this.#options.environment.soon(() => {
      queue.isFlushScheduled = false
      queue.waiting = queue.waiting.filter((each) => this.#pending.has(each))
      const requestsInCall = takeNextRequests(queue)
      if (requestsInCall.length > 0) void this.#send(queue, requestsInCall)
      this.#scheduleFlush(queue)
    })
  }

  async #send(queue: CoordinatorQueue, requestsInCall: readonly PendingEnd[]): Promise<void> {
    const { calls, environment } = this.#options
    const { coordinatorId } = queue
    const remainingMs = Math.max(...requestsInCall.map(({ deadlineMs }) => deadlineMs)) - environment.now()
    const timeoutMs = Math.min(coordinatorId === null ? ANY_BROKER_TIMEOUT_MS : COORDINATOR_TIMEOUT_MS, remainingMs)
    const requests = requestsInCall.map(({ request }) => request)
    queue.inFlightCallCount++
    try {
      const results = await calls.end(requests, coordinatorId, Math.max(1, Math.ceil(timeoutMs)))
      this.#lastResponseMs = environment.now()
      for (const [index, pending] of requestsInCall.entries()) this.#onResult(pending, results[index]!, coordinatorId)
    } catch (thrown) {
      this.#onCallFailed(requestsInCall, asStratalogError(thrown))
    } finally {
      queue.inFlightCallCount--
      this.#scheduleFlush(queue)
    }
  }

  #onResult(pending: PendingEnd, { error, next }: EndResult, coordinatorId: number | null): void {
    if (error !== null && isTransient(error)) {
      const wasNotApplied = NOT_APPLIED_ERRORS.has(error.code)
      if (!wasNotApplied) pending.isUncertain = true
      this.#retry(pending, error, wasNotApplied ? coordinatorId : null)
      return
    }
    const isOutcomeKnown = error === null || FINAL_OUTCOME_ERRORS.has(error.code)
    pending.settle({ error, next, isUncertain: !isOutcomeKnown && pending.isUncertain })
  }

  #onCallFailed(requestsInCall: readonly PendingEnd[], error: StratalogError): void {
    if (isTransient(error)) {
      for (const pending of requestsInCall) {
        // Uncertain even if the last broker was unreachable, because another one may have received an earlier attempt.
        pending.isUncertain = true
        this.#retry(pending, error, null)
      }
    } else if (requestsInCall.length > 1 && error.code !== 'CLIENT_CLOSED') {
      for (const pending of requestsInCall) {
        pending.needsOwnCall = true
        this.#enqueue(pending, null)
      }
    } else {
      const isUncertain = error.code === 'CLIENT_CLOSED'
      for (const each of requestsInCall)
        each.settle({ error, next: null, isUncertain: isUncertain || each.isUncertain })
    }
  }

  #retry(pending: PendingEnd, error: StratalogError, coordinatorId: number | null): void {
    const { environment } = this.#options
    pending.failureCount++
    const waitMs = backoffDelayMs(pending.failureCount, BACKOFF, environment.random)
    if (environment.now() + waitMs >= pending.deadlineMs) {
      pending.settle({ error, next: null, isUncertain: pending.isUncertain })
    } else environment.after(waitMs, () => this.#enqueue(pending, coordinatorId))
  }
}

/** Whether the error is transient, so that a retry may get a different response. */
function isTransient(error: StratalogError): boolean {
  return error.retriable || error.code === 'UNKNOWN_SERVER_ERROR'
}

/** Removes and returns the requests for the next call; at least one if any is waiting. */
function takeNextRequests(queue: CoordinatorQueue): PendingEnd[] {
  let count = 0
  let partitionCount = 0
  for (const { request, needsOwnCall } of queue.waiting) {
    partitionCount += request.partitions.length
    if (count > 0 && (needsOwnCall || count >= REQUESTS_PER_CALL_MAX || partitionCount > PARTITIONS_MAX)) break
    count++
    if (needsOwnCall) break
  }
  return queue.waiting.splice(0, count)
}
