/**
 * `--wait`: waits until the cluster has completed a change, and reports what is pending on standard error.
 *
 * The cluster completes the change independently of this command, so a briefly unresponsive broker is not a failure.
 */

import { delay, isStratalogError, type StratalogError } from '@stratalog/client'
import { joinFirst } from '@stratalog/proto'
import { escapeLine } from '@stratalog/proto/terminal-text'
import { CommandError } from '../../diagnostics/command-error.ts'
import { writeDiagnostic } from './standard-streams.ts'

/** Why a change is not complete yet. */
export interface Obstacle {
  /** The reason as a clause without a full stop, for use inside a message. */
  readonly reason: string
  /** The action that an operator must take; `null` if the cluster completes the change automatically. */
  readonly hint: string | null
}

export interface PendingChange<Result> {
  /** Returns the result, or `null` while the change is not complete. */
  poll(): Promise<Result | null>
  /** Reports why the change is not complete. It is called less often than `poll`, so it may be more expensive. */
  explain(): Promise<Obstacle>
}

/** The timing of a wait. Tests use shorter values. */
export interface WaitTimes {
  readonly pollIntervalMs: number
  /** Delay before the first call of `explain`, and between calls. */
  readonly explainIntervalMs: number
  /**
   * The command fails if no broker responds for this long, or if an obstacle that needs an operator lasts this long. It
   * must be longer than a leader election.
   */
  readonly blockedTimeoutMs: number
}

const DEFAULT_TIMES: WaitTimes = { pollIntervalMs: 200, explainIntervalMs: 2_000, blockedTimeoutMs: 15_000 }

/**
 * Polls until the change is complete.
 * Errors: `BLOCKED` if an obstacle needs an operator; errors of `poll` and `explain`. A retriable error is thrown only
 * if it persists.
 */
export async function waitUntilDone<Result extends object>(
  change: PendingChange<Result>,
  log: (line: string) => void = (line) => writeDiagnostic(`${escapeLine(line)}\n`),
  times: WaitTimes = DEFAULT_TIMES,
): Promise<Result> {
  let explainAtMs = performance.now() + times.explainIntervalMs
  let stuckSinceMs: number | null = null
  let lastReason = ''
  for (;;) {
    const pollResult = await change.poll().catch(asNoResponse)
    if (pollResult !== null && !(pollResult instanceof NoResponse)) return pollResult
    const nowMs = performance.now()
    if (nowMs >= explainAtMs || pollResult !== null) {
      const obstacle = pollResult ?? (await change.explain().catch(asNoResponse))
      if (obstacle.hint === null) stuckSinceMs = null
      else stuckSinceMs ??= nowMs
      if (stuckSinceMs !== null && nowMs - stuckSinceMs >= times.blockedTimeoutMs) throw errorOf(obstacle)
      if (nowMs >= explainAtMs && obstacle.reason !== lastReason) log(`waiting: ${obstacle.reason}`)
      if (nowMs >= explainAtMs) {
        lastReason = obstacle.reason
        explainAtMs = nowMs + times.explainIntervalMs
      }
    }
    await delay(times.pollIntervalMs)
  }
}

/** The obstacle when no broker responds. */
class NoResponse implements Obstacle {
  readonly reason: string
  readonly hint = 'check that a broker is up; the change continues without this command'
  readonly error: StratalogError

  constructor(error: StratalogError) {
    this.error = error
    this.reason = `no broker responds: ${error.message}`
  }
}

function asNoResponse(error: unknown): NoResponse {
  if (isStratalogError(error) && error.retriable) return new NoResponse(error)
  throw error
}

function errorOf(obstacle: Obstacle): Error {
  if (obstacle instanceof NoResponse) return obstacle.error
  return new CommandError('BLOCKED', obstacle.reason, obstacle.hint ?? '')
}

const LISTED_NAMES_MAX = 5

/** Lists the first names, followed by the number of remaining ones. */
export function formatNameList(names: readonly string[]): string {
  return joinFirst(names, LISTED_NAMES_MAX)
}
