/** Counts a broker's requests to its bucket, by kind and outcome. Each attempt counts, because each is billed. */
import type { AttemptReport, RequestKind, RequestOutcome } from '@stratalog/bucket'

export interface RequestCount {
  readonly kind: RequestKind
  readonly outcome: RequestOutcome
  readonly count: number
  readonly bytes: number
}

export class BucketRequests {
  readonly #counts = new Map<string, RequestCount>()

  /** The totals since the broker started; only combinations that have occurred. */
  get counts(): readonly RequestCount[] {
    return [...this.#counts.values()]
  }

  record({ kind, outcome, bytes }: AttemptReport): void {
    const key = `${kind} ${outcome}`
    const before = this.#counts.get(key)
    this.#counts.set(key, { kind, outcome, count: (before?.count ?? 0) + 1, bytes: (before?.bytes ?? 0) + bytes })
  }
}
