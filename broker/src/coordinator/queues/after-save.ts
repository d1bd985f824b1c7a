/** Defers actions until the next save has committed the state change that justifies them. */
export class AfterSave {
  #next: Array<() => void> = []
  /** The actions of each save in flight. */
  readonly #underWay: Array<Array<() => void>> = []

  add(step: () => void): void {
    this.#next.push(step)
  }

  /** A save begins with all that has changed until now. */
  begin(): void {
    this.#underWay.push(this.#next)
    this.#next = []
  }

  /** The save that was begun first has ended. @returns whether there were steps. */
  end(): boolean {
    const steps = this.#underWay.shift() ?? []
    for (const step of steps) step()
    return steps.length > 0
  }
}
