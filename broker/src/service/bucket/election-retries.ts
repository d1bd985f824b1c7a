/** Retries requests of tiered storage while the leader, controller or coordinator that serves them changes. */
import { type ErrorName, isStratalogError } from '@stratalog/proto'
import { type Clock, sleepOn } from '../../runtime/clock.ts'

export const RETRY_DELAY_MS = 100

/** Errors of a broker that does not have the role any more, or not yet. */
export const LEADER_ERRORS: ReadonlySet<ErrorName> = new Set([
  'BROKER_NOT_AVAILABLE',
  'CANCELLED',
  'COORDINATOR_LOAD_IN_PROGRESS',
  'COORDINATOR_NOT_AVAILABLE',
  'LEADER_NOT_AVAILABLE',
  'NOT_CONTROLLER',
  'NOT_COORDINATOR',
  'NOT_LEADER_OR_FOLLOWER',
  'OFFSET_OUT_OF_RANGE',
  'REQUEST_TIMED_OUT',
  'SHUTTING_DOWN',
  'UNKNOWN_TOPIC_ID',
  'UNKNOWN_TOPIC_OR_PARTITION',
])

/** Rejects with the first error that is not one of {@link LEADER_ERRORS}, or with the last one after the timeout. */
export async function retryThroughElections<Result>(
  clock: Clock,
  timeoutMs: number,
  attempt: (remainingMs: number) => Promise<Result>,
): Promise<Result> {
  const deadlineMs = clock.monotonicMs() + timeoutMs
  for (;;) {
    try {
      return await attempt(Math.max(RETRY_DELAY_MS, Math.ceil(deadlineMs - clock.monotonicMs())))
    } catch (error) {
      if (!isStratalogError(error) || !LEADER_ERRORS.has(error.code) || clock.monotonicMs() >= deadlineMs) throw error
    }
    await sleepOn(clock, RETRY_DELAY_MS)
  }
}
