/** Defers actions until the next save, which commits the queue's pending state changes to the coordinator's log. */
export class AfterSave {
  #next: Array<() => void> = []
  /** The actions of each save in flight. */
  readonly #inFlight: Array<Array<() => void>> = []

  add(step: () => void): void {
    this.#next.push(step)
  }

  /** Starts a save, which covers all changes made so far. */
  begin(): void {
    this.#inFlight.push(this.#next)
    this.#next = []
  }

  /**
   * Completes the oldest save in flight and runs its actions.
   * @returns whether it had any.
   */
  end(): boolean {
    const steps = this.#inFlight.shift() ?? []
    for (const step of steps) step()
    return steps.length > 0
  }
}
