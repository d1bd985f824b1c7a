/** Computes each record's time from its acknowledgement to the first query result that includes it. */

export class FreshnessTracker {
  /** By partition and offset. */
  readonly #acknowledgedAtMs: number[][] = []
  readonly #visibleAtMs: number[][] = []

  get visibleCount(): number {
    return this.#visibleAtMs.reduce((sum, times) => sum + times.length, 0)
  }

  onAcknowledged(partition: number, offset: number, nowMs: number): void {
    this.#acknowledgedAtMs[partition] ??= []
    this.#acknowledgedAtMs[partition][offset] = nowMs
  }

  /** Throws unless the query has found as many rows as there are offsets below `endOffset`, and no fewer than before. */
  onVisible(partition: number, endOffset: number, rowCount: number, nowMs: number): void {
    this.#visibleAtMs[partition] ??= []
    const times = this.#visibleAtMs[partition]
    if (rowCount !== endOffset || endOffset < times.length) {
      const found = `${rowCount} rows of partition ${partition} below offset ${endOffset}`
      throw new Error(`a query found ${found}; the previous one found ${times.length} rows`)
    }
    while (times.length < endOffset) times.push(nowMs)
  }

  /** All visible records must have been acknowledged. */
  delaysMs(): number[] {
    return this.#visibleAtMs.flatMap((times, partition) =>
      times.map((visibleAtMs, offset) => visibleAtMs - this.#acknowledgedAtMs[partition]![offset]!),
    )
  }
}
