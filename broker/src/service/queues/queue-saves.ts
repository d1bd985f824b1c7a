/** Writes a queue's changes to its group's log. Saves may overlap, and complete in the order in which they started. */
import { CoalescedTask } from '../../runtime/coalesced-task.ts'

/** Allows a second save in flight, so that new changes need not wait for the previous write. */
const IN_FLIGHT_MAX = 2

export class QueueSaves {
  readonly #write: () => Promise<void>
  readonly #onSaved: () => void
  readonly #saveTask = new CoalescedTask(() => this.#save(), IN_FLIGHT_MAX)
  #lastSave: Promise<void> = Promise.resolve()

  /**
   * @param write writes all changes since its last call. Once a write fails, all later ones fail too.
   * @param onSaved called after each save.
   */
  constructor(write: () => Promise<void>, onSaved: () => void) {
    this.#write = write
    this.#onSaved = onSaved
  }

  get isRunning(): boolean {
    return this.#saveTask.isRunning
  }

  /** Resolves when all changes made before the call are in the log. Rejects if `write` fails. */
  run(): Promise<void> {
    return this.#saveTask.run()
  }

  async #save(): Promise<void> {
    const previousSave = this.#lastSave
    const currentSave = this.#write().then(() => previousSave)
    this.#lastSave = currentSave
    await currentSave
    this.#onSaved()
  }
}
