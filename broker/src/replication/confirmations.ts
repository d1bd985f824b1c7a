/** Callers waiting for a majority to confirm leadership. Bounded by the Raft node's limit on pending reads. */
import type { RawNode } from 'raft-ts'

export class Confirmations {
  readonly #waiting = new Map<number, () => void>()
  #nextContext = 0

  request(node: Pick<RawNode<Buffer>, 'readIndex'>, confirmed: () => void): void {
    const context = this.#nextContext++
    if (node.readIndex(context).kind === 'pending') this.#waiting.set(context, confirmed)
  }

  /**
   * Calls the waiter of a completed ReadIndex request.
   * @param context the id in the node's read state.
   */
  confirm(context: number): void {
    const confirmed = this.#waiting.get(context)
    this.#waiting.delete(context)
    confirmed?.()
  }

  /** Drops all waiters without calling them, because leadership was lost. */
  abandon(): void {
    this.#waiting.clear()
  }
}
