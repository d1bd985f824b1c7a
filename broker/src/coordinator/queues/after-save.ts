/** Defers actions until the next save, which commits the queue's pending state changes to the coordinator's log. */
export class AfterSave {
  #nextSaveActions: Array<() => void> = []
  /** The actions of each save in flight. */
  readonly #inFlight: Array<Array<() => void>> = []

  add(action: () => void): void {
    this.#nextSaveActions.push(action)
  }

  /** Starts a save, which covers all changes made so far. */
  beginSave(): void {
    this.#inFlight.push(this.#nextSaveActions)
    this.#nextSaveActions = []
  }

  /**
   * Completes the oldest save in flight and runs its actions.
   * @returns whether that save had any actions.
   */
  completeSave(): boolean {
    const actions = this.#inFlight.shift() ?? []
    for (const action of actions) action()
    return actions.length > 0
  }
}
