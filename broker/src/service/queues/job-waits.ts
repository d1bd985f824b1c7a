/** Serves workers' long polls for jobs. An empty response means that the queue had no job for the worker. */
import type { JobDispatch } from '../../coordinator/queues/job-dispatch.ts'
import type { Delivery } from '../../coordinator/queues/queue-types.ts'
import type { Worker } from '../../coordinator/queues/waiting-workers.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { PollRequest } from './queue-stats.ts'

export interface WaitingQueue {
  readonly dispatch: JobDispatch
  readonly clock: Pick<Clock, 'schedule'>
  /** Delivers all jobs that can be delivered now. */
  readonly run: () => void
  /** Whether the queue has considered all jobs that are in the log. */
  readonly isCaughtUp: () => boolean
  readonly isClosed: () => boolean
}

/**
 * A wait that times out is extended, by at most this time, until the queue has read the jobs in the log. This lets a
 * wait of 0 ms return the available jobs.
 */
const CATCH_UP_MS_MAX = 2000
const CATCH_UP_STEP_MS = 5
/**
 * The wait of a worker that is over its quota is extended by at most this time, because an empty response would
 * wrongly suggest that the queue is empty.
 */
const THROTTLED_MS_MAX = 30_000
const THROTTLED_STEP_MS = 250

/**
 * Starts a long poll for the worker.
 * @param respond called exactly once, and synchronously if jobs are available.
 * @returns a function that ends the wait.
 */
export function waitForJobs(
  { dispatch, clock, run, isCaughtUp, isClosed }: WaitingQueue,
  worker: Worker,
  { count, waitMs, partitions = null }: PollRequest,
  respond: (deliveries: readonly Delivery[]) => void,
): () => void {
  let hasResponded = false
  let cancelTimer: (() => void) | null = null
  const respondOnce = (deliveries: readonly Delivery[]): void => {
    if (hasResponded) return
    hasResponded = true
    cancelTimer?.()
    respond(deliveries)
  }
  // The claim is the worker's pending request. It has "unsent" jobs if they are assigned to it but not saved yet.
  const claim = dispatch.take(worker, count, respondOnce, partitions)
  const endWait = (): void => {
    if (hasResponded) return
    const releasesJobs = dispatch.hasUnsent(claim)
    dispatch.withdraw(claim)
    respondOnce([])
    if (releasesJobs) run()
  }
  const scheduleEnd = (delayMs: number, extendedMs: number): void => {
    cancelTimer = clock.schedule(delayMs, () => {
      const isThrottled = worker.options.budget?.hasCapacity() === false
      // The worker's quota may have recovered since the last dispatch.
      if (worker.options.budget !== undefined) run()
      if (hasResponded || isClosed()) endWait()
      else if (dispatch.hasUnsent(claim)) scheduleEnd(CATCH_UP_STEP_MS, extendedMs)
      else if (isThrottled && extendedMs < THROTTLED_MS_MAX)
        scheduleEnd(THROTTLED_STEP_MS, extendedMs + THROTTLED_STEP_MS)
      else if (isCaughtUp() || extendedMs >= CATCH_UP_MS_MAX) endWait()
      else scheduleEnd(CATCH_UP_STEP_MS, extendedMs + CATCH_UP_STEP_MS)
    })
  }
  run()
  if (!hasResponded) scheduleEnd(waitMs, 0)
  return endWait
}
