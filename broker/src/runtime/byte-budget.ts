/**
 * A shared limit on the bytes held for clients.
 *
 * Acquiring bytes never fails. Instead, a stream that finds the budget exhausted stops reading or sending and waits.
 * All waiters are woken together when usage falls to half of the limit, so that an idle waiter cannot block the others.
 * Each waiter may then add one more message, so memory is bounded by the limit plus one message per waiter.
 */
import { invariant } from '@stratalog/proto'
import { current, type Live } from './live.ts'

export class ByteBudget {
  readonly #limitBytes: Live<number>
  readonly #parent: ByteBudget | null
  #usedBytes = 0
  #waiters: Array<() => void> = []

  /**
   * @param limitBytes a constant, or a function that returns the current limit.
   * @param parent a budget that is shared with other budgets. Acquired bytes count against its limit too.
   */
  constructor(limitBytes: Live<number>, parent: ByteBudget | null = null) {
    this.#limitBytes = limitBytes
    this.#parent = parent
  }

  get limitBytes(): number {
    return current(this.#limitBytes)
  }

  get usedBytes(): number {
    return this.#usedBytes
  }

  /** Whether this budget or its parent has reached its limit. */
  get isExhausted(): boolean {
    return this.#isFull || (this.#parent?.isExhausted ?? false)
  }

  /** Like {@link isExhausted}, without the caller's own bytes. A request that is larger than the limit thus fits alone. */
  isExhaustedWithout(ownBytes: number): boolean {
    return this.#usedBytes - ownBytes >= this.limitBytes || (this.#parent?.isExhaustedWithout(ownBytes) ?? false)
  }

  acquire(bytes: number): void {
    this.#usedBytes += bytes
    this.#parent?.acquire(bytes)
  }

  release(bytes: number): void {
    this.#usedBytes -= bytes
    invariant(this.#usedBytes >= 0, () => `${-this.#usedBytes} bytes were released twice`)
    if (this.#usedBytes <= this.limitBytes / 2 && this.#waiters.length > 0) {
      const woken = this.#waiters
      this.#waiters = []
      for (const wake of woken) wake()
    }
    this.#parent?.release(bytes)
  }

  /**
   * Calls `wake` once, when the exceeded budget (this one or its parent) falls to half of its limit. Call it only while
   * {@link isExhausted}.
   */
  onHalfFree(wake: () => void): void {
    if (this.#isFull || this.#parent === null) {
      invariant(this.#isFull, 'waiting for a budget that is not exhausted')
      this.#waiters.push(wake)
    } else {
      this.#parent.onHalfFree(wake)
    }
  }

  get #isFull(): boolean {
    return this.#usedBytes >= this.limitBytes
  }
}
