/**
 * Validation of option values that several queue methods share. Each check throws INVALID_CONFIG, naming the option.
 */
import { inspect, types } from 'node:util'
import { invalidOption } from '@stratalog/client'
import { checkOptions, type OptionNames, type StratalogError } from '@stratalog/proto'
import { isOpaque } from '@stratalog/proto/input-values'

export interface QueueCallOptions {
  /** Ends the call with CANCELLED. A change that was already sent may still take effect. */
  readonly signal?: AbortSignal | undefined
}

export type JobHeaders = Readonly<Record<string, string | Uint8Array>>

/** The largest delay or period in ms that the protocol can carry, about 49 days. */
export const UINT32_MAX: number = 2 ** 32 - 1

const CALL_OPTION_NAMES: OptionNames<QueueCallOptions> = { signal: true }
const ID_LENGTH_MAX = 255
/** The broker's limit. It ends a stream that exceeds it. */
const RETRY_DELAY_MS_MAX = 24 * 3_600_000

/** As `invalidOption`, but shows the value with its type, so that `7` and `'7'` differ. */
export function invalidValue(name: string, value: unknown, expected: string): StratalogError {
  const shown = inspect(value, { depth: 0, maxStringLength: 100, maxArrayLength: 5, breakLength: Infinity })
  return invalidOption(name, shown, expected)
}

export function checkedSignal(signal: AbortSignal | undefined): AbortSignal | undefined {
  if (signal === undefined || typeof signal?.addEventListener === 'function') return signal
  throw invalidValue('signal', signal, 'an AbortSignal')
}

/** Validates the options of a method whose only option is `signal`, and returns the signal. */
export function signalOf(method: string, options: QueueCallOptions): AbortSignal | undefined {
  // `ids.map(queue.cancel, queue)` passes the array index as `options`.
  if (typeof options === 'number') return undefined
  checkOptions(method, options, CALL_OPTION_NAMES)
  return checkedSignal(options.signal)
}

export function checkedBoolean(name: string, value: boolean | undefined): boolean | undefined {
  if (value === undefined || typeof value === 'boolean') return value
  throw invalidValue(name, value, 'true or false')
}

export function checkedName(name: string, value: string): string {
  if (typeof value === 'string' && value !== '') return value
  throw invalidValue(name, value, 'a string that is not empty')
}

export function checkedId(name: string, id: string): string {
  if (typeof id === 'string' && id !== '' && id.length <= ID_LENGTH_MAX) return id
  throw invalidValue(name, id, `a string of 1..${ID_LENGTH_MAX} characters`)
}

/** Validates a retry delay. Fractions are rounded up instead of rejected, because delays often include jitter. */
export function checkedRetryDelay(name: string, delayMs: number): number {
  if (typeof delayMs === 'number' && delayMs >= 0 && delayMs <= RETRY_DELAY_MS_MAX) return Math.ceil(delayMs)
  throw invalidValue(name, delayMs, `a number of 0..${RETRY_DELAY_MS_MAX} (one day)`)
}

/** Whether a value can be stored without serialization. */
export function isBytes(value: unknown): value is string | Uint8Array | null {
  return typeof value === 'string' || value === null || types.isUint8Array(value)
}

export function checkedHeaders<Value>(
  name: string,
  headers: Readonly<Record<string, Value | undefined>>,
  omitsUndefined = true,
): Record<string, Value> {
  if (typeof headers !== 'object' || headers === null || isOpaque(headers)) {
    throw invalidValue(name, headers, 'an object of strings or Uint8Arrays')
  }
  const present = Object.entries(headers).filter(
    (entry): entry is [string, Value] => entry[1] !== undefined || !omitsUndefined,
  )
  for (const [key, value] of present) {
    if (!isBytes(value)) throw invalidValue(`${name}.${key}`, value, 'a string or a Uint8Array')
  }
  return Object.fromEntries(present)
}
