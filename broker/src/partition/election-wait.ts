/**
 * Holds produced batches while their partition elects a leader.
 *
 * A broker with very many partitions elects the leader of an idle partition only on demand (dormant-groups.ts).
 * Rejecting the batch that triggers the election would cost the producer a leader lookup and a retry, for each of
 * thousands of partitions.
 * Invariant: batches leave in arrival order. The queue is bounded because waiting batches still count against the
 * limits of their connection.
 */
import type { Listeners } from '../runtime/listeners.ts'
import type { ReplicaParts } from './partition-types.ts'

/** The longest time that a batch is held. It allows for the election itself being queued; see election-limiter.ts. */
export const ELECTION_WAIT_MS = 1000

export class ElectionWait<Batch> {
  readonly #parts: ReplicaParts
  readonly #changes: Listeners
  readonly #proceed: (batch: Batch) => void
  /** The waiting batches; null while no election is awaited. */
  #waiting: Batch[] | null = null

  /**
   * @param changes the replica's change notifications.
   * @param proceed called for each batch when the wait ends: this replica serves as the leader, another live leader is
   * known, the replica has stopped, or the wait has timed out.
   */
  constructor(parts: ReplicaParts, changes: Listeners, proceed: (batch: Batch) => void) {
    this.#parts = parts
    this.#changes = changes
    this.#proceed = proceed
  }

  /**
   * Whether a batch must be passed to {@link add}. Always true while other batches are waiting, to preserve the order.
   * @param mayWait whether the request allows waiting for an election, and its timeout is long enough for that.
   */
  mustWait(mayWait: boolean): boolean {
    return (this.#waiting !== null && this.#waiting.length > 0) || (mayWait && this.#mayBecomeLeader())
  }

  add(batch: Batch): void {
    if (this.#waiting !== null) {
      this.#waiting.push(batch)
      return
    }
    this.#waiting = [batch]
    const { group, context } = this.#parts
    const end = (): void => {
      stopListening()
      cancel()
      // Deferred, because the replica may be in the middle of applying a commit.
      queueMicrotask(() => this.#release())
    }
    const cancel = context.ticks.clock.schedule(ELECTION_WAIT_MS, end)
    const stopListening = this.#changes.add(() => {
      if (!this.#mayBecomeLeader()) end()
    })
    group.wakeOnDemand()
  }

  /** Offers the batches to `accept` in order until it declines one. Accepted batches leave the queue. */
  offer(accept: (batch: Batch) => boolean): void {
    const waiting = this.#waiting ?? []
    while (waiting.length > 0 && accept(waiting[0]!)) waiting.shift()
  }

  #release(): void {
    // The loop also covers batches that are added while it runs.
    for (const batch of this.#waiting ?? []) this.#proceed(batch)
    this.#waiting = null
  }

  /** Whether this replica may still become the serving leader. */
  #mayBecomeLeader(): boolean {
    const { group, errors, context } = this.#parts
    if (group.isServing || errors.terminalError !== null || context.dormant?.isEnabled !== true) return false
    const { leaderId } = group
    return leaderId === null || leaderId === context.brokerId || !context.groups.isUp(leaderId)
  }
}
