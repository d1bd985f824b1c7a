/** Passes the corruption that one operation finds to the log's owner, for repair or as a final failure. */
import type { LogCore } from '../log-core.ts'
import type { LogSegmentCorruptError } from '../log-errors.ts'

/**
 * How often a read may find corruption that the repair then does not find. This happens if a concurrent repair or a
 * compaction has just removed it.
 */
const NOT_FOUND_COUNT_MAX = 3

export class CorruptionHandler {
  readonly #core: LogCore
  #notFoundCount = 0

  constructor(core: LogCore) {
    this.#core = core
  }

  /** Resolves if the operation should be repeated. Errors: `error`, LOG_REPAIR_PENDING, and errors of the repair's I/O. */
  async handle(error: LogSegmentCorruptError): Promise<void> {
    const { listener } = this.#core.options
    if (listener?.repair !== undefined) {
      if (await listener.repair(error)) return
      if (++this.#notFoundCount <= NOT_FOUND_COUNT_MAX) return
    }
    listener?.onCorruption?.(error)
    throw error
  }
}
