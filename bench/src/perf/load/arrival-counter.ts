/** Counts how often each numbered record arrived, to detect lost and duplicated records. */

export interface Audit {
  readonly lostCount: number
  readonly repeatedCount: number
}

export class ArrivalCounter {
  readonly #arrivalsBySequence: Uint8Array
  /** Number of records that arrived, including duplicates. */
  count = 0

  constructor(recordCount: number) {
    this.#arrivalsBySequence = new Uint8Array(recordCount)
  }

  recordArrival(sequence: number): void {
    if (sequence >= this.#arrivalsBySequence.length) throw new Error(`record ${sequence} was never written`)
    this.count++
    if (this.#arrivalsBySequence[sequence]! < 2) this.#arrivalsBySequence[sequence]!++
  }

  audit(): Audit {
    let [lostCount, repeatedCount] = [0, 0]
    for (const arrivalCount of this.#arrivalsBySequence) {
      if (arrivalCount === 0) lostCount++
      if (arrivalCount > 1) repeatedCount++
    }
    return { lostCount, repeatedCount }
  }
}
