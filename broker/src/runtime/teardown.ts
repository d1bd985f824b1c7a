/** Cleanup steps that undo startup, run in reverse order. A failed step is logged and the others still run. */
import type { EventLog } from './event-log.ts'

export class Teardown {
  readonly #logger: EventLog
  readonly #steps: Array<{ readonly description: string; readonly undo: () => void | Promise<void> }> = []

  constructor(logger: EventLog) {
    this.#logger = logger
  }

  /**
   * Adds a step, which runs before all steps that were added earlier.
   * @param description names the step in the log.
   */
  add(description: string, undo: () => void | Promise<void>): void {
    this.#steps.push({ description, undo })
  }

  /** Runs the steps. Each runs only once, however often this is called. */
  async run(): Promise<void> {
    for (const { description, undo } of this.#steps.splice(0).reverse()) {
      try {
        await undo()
      } catch (error) {
        this.#logger.error({ err: error }, `could not stop cleanly: ${description}`)
      }
    }
  }
}
