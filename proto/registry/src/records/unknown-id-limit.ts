/**
 * Limits the requests that binary data causes, in which each record can seem to name a different schema id. After many
 * unknown ids in a short time, only the ids that a registry is likely to have issued are still requested.
 */
import type { SchemaKey } from '../schema-types.ts'

const WINDOW_MS = 30_000
const UNKNOWN_COUNT_MAX = 100
const LIKELY_ID_MAX = 2 ** 24

export class UnknownIdLimit {
  #unknownCount = 0
  #windowEndMs = 0

  countUnknown(nowMs: number): void {
    if (nowMs >= this.#windowEndMs) {
      this.#unknownCount = 0
      this.#windowEndMs = nowMs + WINDOW_MS
    }
    this.#unknownCount++
  }

  allowsRequest(key: SchemaKey, nowMs: number): boolean {
    const isReached = this.#unknownCount >= UNKNOWN_COUNT_MAX && nowMs < this.#windowEndMs
    return !isReached || typeof key !== 'number' || key <= LIKELY_ID_MAX
  }
}
