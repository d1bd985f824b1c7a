/** Logs the failures of tiered storage, and summarizes them for the cluster's health. */

import { isLostObject } from '@stratalog/bucket'
import { isStratalogError, messageOf, pluralize } from '@stratalog/proto'
import type { Clock } from '../runtime/clock.ts'
import type { EventLog } from '../runtime/event-log.ts'
import { type ReportedProblem, type ReportedProblemKind, reported } from '../runtime/reported-problem.ts'
import type { TieredReplicaStatus } from './tiering-types.ts'

/** A message is logged at most this often, and a failure that does not recur is reported for this long. */
const WINDOW_MS = 60_000
/** Uploads count as stalled after this many upload intervals, but not before the minimum. */
const STALL_INTERVAL_COUNT = 2
const STALL_MS_MIN = 60_000

/** Broker-wide work, and the problem that its failure is. */
const ACTIVITIES = {
  'reading from the bucket': 'bucket-unreadable',
  'saving the cluster manifest': 'uploads-stopped',
  'saving the schemas': 'uploads-stopped',
  'deleting the history of deleted topics': 'bucket-upkeep-failing',
} as const

type Activity = keyof typeof ACTIVITIES

export class TieringProblems {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #logger: EventLog
  readonly #loggedAtMs = new Map<string, number>()
  /** Failures that do not belong to one replica, by activity. */
  readonly #failures = new Map<Activity, { readonly problem: ReportedProblem; readonly atMs: number }>()
  /** Set if the last failed read found an object missing or corrupt. */
  #lostKey: string | null = null

  constructor(clock: Pick<Clock, 'monotonicMs'>, logger: EventLog) {
    this.#clock = clock
    this.#logger = logger
  }

  warn(fields: object, message: string, error: unknown): void {
    const nowMs = this.#clock.monotonicMs()
    if (nowMs - (this.#loggedAtMs.get(message) ?? Number.NEGATIVE_INFINITY) < WINDOW_MS) return
    this.#loggedAtMs.set(message, nowMs)
    this.#logger.warn({ ...fields, err: error, ...(isStratalogError(error) && { hint: error.hint }) }, message)
  }

  /**
   * Records the outcome of broker-wide work.
   * @param error null if it succeeded.
   */
  record(activity: Activity, error: unknown): void {
    if (error === null) this.#failures.delete(activity)
    if (error === null || isStratalogError(error, 'CANCELLED')) return
    const kind = activity === 'reading from the bucket' && isLostObject(error) ? 'objects-lost' : ACTIVITIES[activity]
    const problem = { kind, text: `${activity} fails: ${messageOf(error)}` } as const
    this.#failures.set(activity, { problem, atMs: this.#clock.monotonicMs() })
    this.warn({}, `tiered storage: ${activity} fails`, error)
  }

  /**
   * Records the outcome of a download. A success ends a reported outage, but a lost object only if it is that object.
   * @param error null if it succeeded.
   */
  recordRead(key: string, error: unknown): void {
    if (error === null && this.#lostKey !== null && this.#lostKey !== key) return
    this.#lostKey = isLostObject(error) ? key : null
    this.record('reading from the bucket', error)
  }

  /** Ends the report of a lost key in this directory, because its readers no longer need that key. */
  forgetLostKey(directoryUrl: string): void {
    if (this.#lostKey?.startsWith(`${directoryUrl}/`)) this.recordRead(this.#lostKey, null)
  }

  /** Returns a few problems, however many partitions are affected. */
  describe(replicas: readonly TieredReplicaStatus[], exchangeProblem: string | null): ReportedProblem[] {
    const nowMs = this.#clock.monotonicMs()
    const failing = replicas.filter(({ problem }) => problem !== null)
    const stalled = replicas.filter((replica) => replica.problem === null && isStalled(replica))
    const recent = [...this.#failures.values()].filter(({ atMs }) => nowMs - atMs < 2 * WINDOW_MS)
    return [
      ...[...new Set(failing.map(({ problemKind }) => problemKind))].flatMap((kind) => {
        const affected = failing.filter(({ problemKind }) => problemKind === kind)
        return summarize(kind, affected, ({ problem }) => problem!)
      }),
      ...summarize(
        'uploads-stopped',
        stalled,
        ({ pendingAgeMs }) => `records have waited ${Math.round(pendingAgeMs / 1000)} s for their upload`,
      ),
      ...(exchangeProblem === null ? [] : reported('bucket-upkeep-failing', exchangeProblem)),
      ...recent.map(({ problem }) => problem),
    ].map(({ kind, text }) => ({ kind, text: `tiered storage: ${text}` }))
  }
}

function isStalled({ isLeader, pendingAgeMs, uploadIntervalMs }: TieredReplicaStatus): boolean {
  return isLeader && pendingAgeMs > Math.max(STALL_MS_MIN, STALL_INTERVAL_COUNT * uploadIntervalMs)
}

function summarize(
  kind: ReportedProblemKind,
  replicas: readonly TieredReplicaStatus[],
  describe: (first: TieredReplicaStatus) => string,
): ReportedProblem[] {
  const [first] = replicas
  if (first === undefined) return []
  const others = replicas.length === 1 ? '' : ` and ${pluralize(replicas.length - 1, 'other partition')}`
  return reported(kind, `partition ${first.topic}-${first.partition}${others}: ${describe(first)}`)
}
