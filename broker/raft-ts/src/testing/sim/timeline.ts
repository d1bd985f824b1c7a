/**
 * Virtual time: events run in time order, and simultaneous ones in the order in which they were scheduled.
 *
 * Time jumps from one event to the next. Implemented as a binary heap with one numeric key per event.
 */

interface Event {
  /** The time in milliseconds times 2^32, plus a sequence number that orders simultaneous events. */
  readonly key: number
  readonly run: () => void
}

const SEQUENCE_RANGE = 0x1_0000_0000

/** A queue of scheduled events. */
export class Timeline {
  /** Virtual milliseconds since the beginning. */
  now = 0
  /** The number of events that have run. */
  eventCount = 0
  #sequence = 0
  #heap: Event[] = []

  /** Schedules `run` for `delayMs` (an integer >= 0) from now. */
  after(delayMs: number, run: () => void): void {
    const event = { key: (this.now + delayMs) * SEQUENCE_RANGE + this.#sequence++, run }
    const heap = this.#heap
    let at = heap.length
    heap.push(event)
    while (at > 0) {
      const parent = (at - 1) >> 1
      if (heap[parent]!.key < event.key) break
      heap[at] = heap[parent]!
      at = parent
    }
    heap[at] = event
  }

  /** Runs the next event. Returns false if none is scheduled. */
  step(): boolean {
    const heap = this.#heap
    const first = heap[0]
    if (first === undefined) return false
    const last = heap.pop()!
    if (heap.length > 0) this.#siftDown(last)
    this.now = Math.floor(first.key / SEQUENCE_RANGE)
    this.eventCount++
    first.run()
    return true
  }

  #siftDown(event: Event): void {
    const heap = this.#heap
    const count = heap.length
    let at = 0
    for (;;) {
      let child = 2 * at + 1
      if (child >= count) break
      if (child + 1 < count && heap[child + 1]!.key < heap[child]!.key) child++
      if (heap[child]!.key > event.key) break
      heap[at] = heap[child]!
      at = child
    }
    heap[at] = event
  }
}
