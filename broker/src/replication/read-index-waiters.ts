/**
 * Tracks the callers that wait for a majority to confirm this node's leadership (ReadIndex). Their number is bounded by
 * the Raft node's limit on pending reads.
 */
import type { RawNode } from 'raft-ts'

export class ReadIndexWaiters {
  readonly #waiting = new Map<number, () => void>()
  #nextContext = 0

  request(node: Pick<RawNode<Buffer>, 'readIndex'>, onConfirmed: () => void): void {
    const context = this.#nextContext++
    if (node.readIndex(context).kind === 'pending') this.#waiting.set(context, onConfirmed)
  }

  /**
   * Calls the waiter of a completed ReadIndex request.
   * @param context the id in the node's read state.
   */
  confirm(context: number): void {
    const onConfirmed = this.#waiting.get(context)
    this.#waiting.delete(context)
    onConfirmed?.()
  }

  /** Drops all waiters without calling them, because leadership was lost. */
  abandon(): void {
    this.#waiting.clear()
  }
}
