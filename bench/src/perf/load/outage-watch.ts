/**
 * Measures write outages: the longest time without an acknowledged write on each partition. Times are in nanoseconds on
 * the machine's monotonic clock.
 */

export interface Outage {
  /** Longest time between two acknowledgements of a partition. */
  readonly longestNs: number
  /** The latest time at which any partition's longest gap ended. */
  readonly endedAtNs: number
}

export class OutageWatch {
  readonly #lastAckNs: Float64Array
  readonly #longestNs: Float64Array
  readonly #endedAtNs: Float64Array

  constructor(partitionCount: number) {
    this.#lastAckNs = new Float64Array(partitionCount)
    this.#longestNs = new Float64Array(partitionCount)
    this.#endedAtNs = new Float64Array(partitionCount)
  }

  /** Records an acknowledgement. Calls must be made in chronological order. */
  recordAck(partition: number, atNs: number): void {
    const gapNs = atNs - (this.#lastAckNs[partition] || atNs)
    this.#lastAckNs[partition] = atNs
    if (gapNs <= this.#longestNs[partition]!) return
    this.#longestNs[partition] = gapNs
    this.#endedAtNs[partition] = atNs
  }

  outage(): Outage {
    return { longestNs: Math.max(...this.#longestNs), endedAtNs: Math.max(...this.#endedAtNs) }
  }
}
