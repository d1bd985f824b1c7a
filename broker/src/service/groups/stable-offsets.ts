/**
 * Reads a group's offsets for clients that resume from them. If an open transaction may still change an offset, the
 * response waits for the outcome. Otherwise the client could process the transaction's input records a second time.
 */
import { StratalogError } from '@stratalog/proto'
import { whenAborted } from '@stratalog/proto/waiting'
import type { CommittedOffset } from '../../coordinator/consumer-groups/group-types.ts'
import type { ShardCommand } from '../../coordinator/group-host/active-coordinator.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { RequestContext } from '../request-context.ts'

type Offsets = readonly CommittedOffset[]

/** The fraction of the time until the client's deadline that may be spent waiting. The rest is left for responding. */
const MAX_WAIT_FRACTION = 0.9
const WAIT_MS_MAX = 60_000
/** Polling interval, because there is no notification when this broker stops being the coordinator. */
const POLL_INTERVAL_MS = 1000

export class StableOffsets {
  readonly #clock: Pick<Clock, 'nowMs' | 'monotonicMs' | 'schedule'>
  readonly #wakeCallbacks = new Set<() => void>()
  #isShuttingDown = false

  constructor(clock: Pick<Clock, 'nowMs' | 'monotonicMs' | 'schedule'>) {
    this.#clock = clock
  }

  /**
   * Reads the offsets once they are stable, which means that no open transaction can change them. Offsets that do not
   * become stable in time get the error UNSTABLE_OFFSET_COMMIT. Errors: any error from `run`.
   *
   * @param fetch the command that reads the offsets and marks unstable ones with that error.
   * @param run executes a command on the coordinator.
   */
  async fetch(
    context: Pick<RequestContext, 'deadlineMs' | 'signal'>,
    groupId: string,
    fetch: ShardCommand<Offsets>,
    run: (command: ShardCommand<Offsets>) => Promise<Offsets>,
  ): Promise<Offsets> {
    const { deadlineMs } = context
    const requestedMs = deadlineMs === null ? WAIT_MS_MAX : (deadlineMs - this.#clock.nowMs()) * MAX_WAIT_FRACTION
    const endMs = this.#clock.monotonicMs() + Math.min(WAIT_MS_MAX, requestedMs)
    for (;;) {
      const transactionEnded = Promise.withResolvers<void>()
      let stopListening = (): void => undefined
      const offsets = await run((shard, nowMs) => {
        const fetched = fetch(shard, nowMs)
        if (!(fetched instanceof StratalogError) && fetched.response.some(isUnstable)) {
          stopListening = shard.offsets.onStagedEnd(groupId, transactionEnded.resolve)
        }
        return fetched
      })
      const remainingMs = endMs - this.#clock.monotonicMs()
      const isDone = !offsets.some(isUnstable) || remainingMs <= 0 || this.#isShuttingDown || context.signal.aborted
      if (!isDone)
        await this.#pause(transactionEnded.promise, Math.ceil(Math.min(remainingMs, POLL_INTERVAL_MS)), context.signal)
      stopListening()
      if (isDone) return offsets
    }
  }

  /** Called before the broker stops. Completes waiting requests, and lets no new ones wait. */
  endWaits(): void {
    this.#isShuttingDown = true
    for (const end of [...this.#wakeCallbacks]) end()
  }

  /** Waits until the promise settles, the timeout elapses, the client disconnects or the broker stops. */
  #pause(until: Promise<void>, ms: number, signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        cancelTimer()
        stopListening()
        this.#wakeCallbacks.delete(end)
        resolve()
      }
      const cancelTimer = this.#clock.schedule(ms, end)
      const stopListening = whenAborted(signal, end)
      this.#wakeCallbacks.add(end)
      until.then(end, end)
    })
  }
}

function isUnstable({ error }: CommittedOffset): boolean {
  return error?.code === 'UNSTABLE_OFFSET_COMMIT'
}
