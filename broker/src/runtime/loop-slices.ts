/** Divides work that grows with the number of partitions among the turns of the event loop. */
import { setImmediate } from 'node:timers/promises'

/** A few milliseconds of work. Less work never yields, so a small cluster's results come from one state. */
const ITEMS_PER_TURN = 2000

export class LoopSlices {
  #count = 0

  /** Counts the items that are about to be processed. Returns a promise if they must wait for the next turn. */
  take(count = 1): Promise<void> | null {
    const isFull = this.#count >= ITEMS_PER_TURN
    this.#count = count + (isFull ? 0 : this.#count)
    return isFull ? setImmediate() : null
  }
}
