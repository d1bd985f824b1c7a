/** Callers that wait for a majority to confirm a leadership. Bound: the pending reads of the Raft node. */
import type { RawNode } from 'raft-ts'

export class Confirmations {
  readonly #waiting = new Map<number, () => void>()
  #nextContext = 0

  ask(node: Pick<RawNode<Buffer>, 'readIndex'>, confirmed: () => void): void {
    const context = this.#nextContext++
    if (node.readIndex(context).kind === 'pending') this.#waiting.set(context, confirmed)
  }

  /** @param context of the node's read state. */
  confirm(context: number): void {
    const confirmed = this.#waiting.get(context)
    this.#waiting.delete(context)
    confirmed?.()
  }

  /** The leadership is over: nobody is called. */
  abandon(): void {
    this.#waiting.clear()
  }
}
