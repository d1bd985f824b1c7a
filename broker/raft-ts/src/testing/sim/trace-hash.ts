/**
 * A hash of all events of a simulation run. Two runs with the same seed must produce the same hash, on any machine.
 */

/** A 64-bit hash of a sequence of integers, computed as two 32-bit halves. */
export class TraceHash {
  #low = 0x811c9dc5 | 0
  #high = 0x9747b28c | 0

  /** Adds an integer; only its low 32 bits are used. */
  add(value: number): void {
    this.#low = Math.imul(this.#low ^ value, 0x01000193)
    this.#high = Math.imul((this.#high ^ value) + (this.#low >>> 15), 0x85ebca6b)
  }

  /** The hash so far, as 16 hexadecimal digits. */
  digest(): string {
    return hex(this.#high) + hex(this.#low)
  }
}

function hex(value: number): string {
  return (value >>> 0).toString(16).padStart(8, '0')
}
