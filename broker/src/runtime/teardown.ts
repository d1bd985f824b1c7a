/** Cleanup steps that undo startup, run in reverse order. A failed step is logged and the others still run. */
import type { EventLog } from './event-log.ts'

export class Teardown {
  readonly #logger: EventLog
  readonly #steps: Array<{ readonly what: string; readonly undo: () => void | Promise<void> }> = []

  constructor(logger: EventLog) {
    this.#logger = logger
  }

  /**
   * Adds a step, which runs before all steps that were added earlier.
   * @param what names the step in the log.
   */
  add(what: string, undo: () => void | Promise<void>): void {
    this.#steps.push({ what, undo })
  }

  /** Each step runs once, however often this is called. */
  async run(): Promise<void> {
    for (const { what, undo } of this.#steps.splice(0).reverse()) {
      try {
        await undo()
      } catch (error) {
        this.#logger.error({ err: error }, `could not stop cleanly: ${what}`)
      }
    }
  }
}
