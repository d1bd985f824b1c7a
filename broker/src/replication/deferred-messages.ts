/**
 * Delays Raft messages until the batch boundaries that they refer to have been read from the log; see raft-storage.ts.
 */
import type { Message } from 'raft-ts'
import type { BoundaryLookup, RaftStorage } from './raft-storage.ts'

/** Limit on deferred messages per group. Further ones are dropped, and Raft resends them. */
const DEFERRED_COUNT_MAX = 64

export class DeferredMessages {
  readonly #storage: RaftStorage
  readonly #deliver: (message: Message<Buffer>) => void
  #count = 0

  /** @param deliver called with each message once its boundaries are known. */
  constructor(storage: RaftStorage, deliver: (message: Message<Buffer>) => void) {
    this.#storage = storage
    this.#deliver = deliver
  }

  add(message: Message<Buffer>, lookups: readonly BoundaryLookup[]): void {
    if (this.#count < DEFERRED_COUNT_MAX) void this.#deliverAfter(message, lookups)
  }

  async #deliverAfter(message: Message<Buffer>, lookups: readonly BoundaryLookup[]): Promise<void> {
    this.#count++
    try {
      for (const lookup of lookups) await this.#storage.loadBoundary(lookup)
    } catch {
      // Drop the message. If the read failed on corruption, the log has reported that. If the offset was removed by
      // truncation or retention, the message is outdated.
      return
    } finally {
      this.#count--
    }
    this.#deliver(message)
  }
}
