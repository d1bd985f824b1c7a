/**
 * A condition variable: wakes all current waiters. Notifications are not stored, so waiters must check the state again.
 */
export class ChangeSignal {
  #waiters: (() => void)[] = []

  wait(): Promise<void> {
    return new Promise((resolve) => this.#waiters.push(resolve))
  }

  notify(): void {
    if (this.#waiters.length === 0) return
    const waiters = this.#waiters
    this.#waiters = []
    for (const wake of waiters) wake()
  }
}

/** A one-time event: `done` resolves at the first call of `finish`. */
export class Latch {
  readonly done: Promise<void>
  finish: () => void = () => {}

  constructor() {
    this.done = new Promise((resolve) => {
      this.finish = resolve
    })
  }
}
