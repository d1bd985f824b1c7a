/**
 * Schedules the checks with which leaders notice that the bucket has lost or changed a history, also of an idle
 * partition. A new leader checks at once. Later checks take turns, which bounds the requests of an idle broker.
 */
import { isStratalogError, mapConcurrently } from '@stratalog/proto'
import type { SharedTiering } from './shared-tiering.ts'
import type { TieredReplica } from './tiered-replica.ts'

/** The minimum time between two routine checks of the same history. */
export const CHECK_INTERVAL_MS = 300_000
/** The minimum time between two routine checks on a broker. */
const TURN_MS = 10_000
const IN_FLIGHT_MAX = 8
/** The number of histories that one request or one pass checks. */
const PASS_COUNT_MAX = 64

export class HistoryChecks {
  readonly #shared: SharedTiering
  readonly #replicas: () => Iterable<TieredReplica>
  #isPassRunning = false
  #requested: Promise<void> | null = null
  /** In monotonic time. */
  #nextTurnMs = 0

  constructor(shared: SharedTiering, replicas: () => Iterable<TieredReplica>) {
    this.#shared = shared
    this.#replicas = replicas
  }

  /** Starts the checks that are due. */
  tick(): void {
    if (this.#isPassRunning) return
    const nowMs = this.#shared.host.clock.monotonicMs()
    const due = [...this.#replicas()].filter((each) => each.isCheckable && isUrgent(each))
    if (due.length === 0 && nowMs >= this.#nextTurnMs) {
      this.#nextTurnMs = nowMs + TURN_MS
      due.push(...this.#leastRecent(1).filter(({ lastCheckMs }) => nowMs - lastCheckMs >= CHECK_INTERVAL_MS))
    }
    if (due.length === 0) return
    this.#isPassRunning = true
    void this.#check(due.slice(0, PASS_COUNT_MAX)).then(() => {
      this.#isPassRunning = false
    })
  }

  /** Checks the histories that were checked least recently. Concurrent calls share the work. */
  checkNow(): Promise<void> {
    this.#requested ??= this.#check(this.#leastRecent(PASS_COUNT_MAX)).then(() => {
      this.#requested = null
    })
    return this.#requested
  }

  #leastRecent(count: number): TieredReplica[] {
    const leaders = [...this.#replicas()].filter(({ isCheckable }) => isCheckable)
    return leaders.sort((a, b) => Math.sign(a.lastCheckMs - b.lastCheckMs) || 0).slice(0, count)
  }

  /** Never rejects, because each replica reports its own failure. */
  #check(replicas: readonly TieredReplica[]): Promise<void> {
    const { host, track } = this.#shared
    const check = (replica: TieredReplica): Promise<void> =>
      replica.check().catch((error: unknown) => {
        if (!isStratalogError(error)) host.onFatal(error)
      })
    return track(mapConcurrently(replicas, IN_FLIGHT_MAX, check).then(() => {}))
  }
}

/** A partition that has never uploaded waits for its turn, because its first round checks the bucket anyway. */
function isUrgent({ lastCheckMs, history, partition, isCheckRetryDue }: TieredReplica): boolean {
  const mayHaveHistory = history.pointer !== null || partition.recoveryEpoch > 0
  return isCheckRetryDue || (lastCheckMs === Number.NEGATIVE_INFINITY && mayHaveHistory)
}
