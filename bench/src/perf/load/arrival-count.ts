/** How often each numbered record arrived: which are lost, and which arrived more than once. */

export interface Audit {
  readonly lostCount: number
  readonly repeatedCount: number
}

export class ArrivalCount {
  readonly #seen: Uint8Array
  /** Number of records that arrived, including duplicates. */
  count = 0

  constructor(recordCount: number) {
    this.#seen = new Uint8Array(recordCount)
  }

  take(sequence: number): void {
    if (sequence >= this.#seen.length) throw new Error(`record ${sequence} was never written`)
    this.count++
    if (this.#seen[sequence]! < 2) this.#seen[sequence]!++
  }

  audit(): Audit {
    let [lostCount, repeatedCount] = [0, 0]
    for (const times of this.#seen) {
      if (times === 0) lostCount++
      if (times > 1) repeatedCount++
    }
    return { lostCount, repeatedCount }
  }
}
