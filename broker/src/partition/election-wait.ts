/**
 * Lets the batches of clients wait for the election of their partition's leader.
 *
 * A broker with very many partitions elects the leader of an idle one only when it is asked (dormant-groups.ts). To refuse the batch that
 * asks would cost a look-up of the leader and a second message, for each of thousands of partitions.
 */
import type { Listeners } from '../runtime/listeners.ts'
import type { ReplicaParts } from './partition-types.ts'

/** Elections wait for each other, see election-limiter.ts. */
export const ELECTION_WAIT_MS = 1000

export class ElectionWait {
  readonly #parts: ReplicaParts
  readonly #changes: Listeners
  #over: Promise<void> | null = null

  /** @param changes of the replica. */
  constructor(parts: ReplicaParts, changes: Listeners) {
    this.#parts = parts
    this.#changes = changes
  }

  /** Resolves when a leader serves or is known, the replica has stopped, or the time is over. Null = there is nothing to wait for. */
  over(): Promise<void> | null {
    if (this.#over !== null || !this.#isOpen()) return this.#over
    const { group, context } = this.#parts
    this.#over = new Promise((resolve) => {
      const end = (): void => {
        stopListening()
        cancel()
        this.#over = null
        resolve()
      }
      const cancel = context.ticks.clock.schedule(ELECTION_WAIT_MS, end)
      const stopListening = this.#changes.add(() => {
        if (!this.#isOpen()) end()
      })
    })
    group.wanted()
    return this.#over
  }

  /** Whether this replica may yet be the one that serves. */
  #isOpen(): boolean {
    const { group, errors, context } = this.#parts
    if (group.isServing || errors.final !== null || context.dormant?.isUsed !== true) return false
    const { leaderId } = group
    return leaderId === null || leaderId === context.brokerId || !context.groups.isUp(leaderId)
  }
}
