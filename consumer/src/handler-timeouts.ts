/** Limits the time of handlers, for the `timeoutMs` option of consumers and queues. */
import type { NumberRange } from '@stratalog/client'
import type { StratalogError } from '@stratalog/proto'

/** 0 = no limit. */
export const HANDLER_TIMEOUT_MS: NumberRange = { default: 0, min: 1, max: 2 ** 31 - 1 }

export class HandlerTimeouts {
  readonly #timeoutMs: number
  readonly #timers = new Set<NodeJS.Timeout>()

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs
  }

  /**
   * Returns the result of `handler`, or rejects at the timeout.
   * @param abort aborts the handler's signal.
   */
  async call(
    handler: () => unknown,
    timeoutError: () => StratalogError,
    abort: (error: StratalogError) => void,
  ): Promise<unknown> {
    const timeout = Promise.withResolvers<never>()
    const timer = setTimeout(() => {
      const error = timeoutError()
      // Reject first, so that the timeout wins over the handler's reaction to its signal.
      timeout.reject(error)
      abort(error)
    }, this.#timeoutMs)
    this.#timers.add(timer)
    try {
      return await Promise.race([timeout.promise, handler()])
    } finally {
      clearTimeout(timer)
      this.#timers.delete(timer)
    }
  }

  /** Clears the timers, which would keep the process alive. */
  close(): void {
    for (const timer of this.#timers) clearTimeout(timer)
  }
}
