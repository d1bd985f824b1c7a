/** The per-call options of `send`, `sendBatch`, `ready` and `flush`, and their validation. */
import { checkOptions, type OptionNames } from '@stratalog/proto'

export interface SendOptions {
  /** Aborts the wait with CANCELLED. A record that is already buffered may still be written. */
  readonly signal?: AbortSignal | undefined
}

const SEND_OPTIONS: OptionNames<SendOptions> = { signal: true }

/** The default argument. `signalOf` recognizes it by reference and skips validation. */
export const NO_OPTIONS: SendOptions = {}

/**
 * Validates the options and returns their signal. Runs for every `send`.
 * Errors: INVALID_CONFIG for an unknown option.
 */
export function signalOf(method: string, options: SendOptions): AbortSignal | undefined {
  if (options === NO_OPTIONS) return undefined
  // A non-object is tolerated, because `records.map(producer.send, producer)` passes the record's index as `options`.
  if (typeof options === 'object') checkOptions(method, options, SEND_OPTIONS)
  return options.signal
}
