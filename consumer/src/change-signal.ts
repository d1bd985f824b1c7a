/**
 * A condition variable: wakes all current waiters. Notifications are not stored, so waiters must check the state again.
 */
export class ChangeSignal {
  readonly #waiters: (() => void)[] = []

  wait(): Promise<void> {
    return new Promise((resolve) => this.#waiters.push(resolve))
  }

  notify(): void {
    if (this.#waiters.length === 0) return
    for (const wake of this.#waiters.splice(0)) wake()
  }
}
