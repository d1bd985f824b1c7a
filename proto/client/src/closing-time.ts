/**
 * The time limit of `close`, shared by producers, consumers and clients.
 *
 * An explicit `timeoutMs`, from the call or the constructor, applies as given. Otherwise the limit is 30 s, but closing
 * ends early once no broker has responded for 3 s. Three seconds is longer than a leader election, but does not hold up
 * a process that is being stopped. Closing never ends early within its first second.
 */
import { checkOptions, type OptionNames } from '@stratalog/proto'
import { afterPendingIo } from './deadline.ts'
import { invalidOption } from './option-check.ts'

export interface CloseOptions {
  /** 0..3,600,000 ms; 0 = do not wait. Default: see `closeTimeoutMs` of the client's options. */
  readonly timeoutMs?: number | undefined
}

const CLOSE_OPTIONS: OptionNames<CloseOptions> = { timeoutMs: true }

export interface ClosingTimeCallbacks {
  /** Time since a broker last responded, in ms; 0 while they respond. */
  readonly silentMs: () => number
  /** Called once when the time limit expires, unless `end` was called first. */
  readonly onOver: () => void
}

const DEFAULT_CLOSE_TIMEOUT_MS = 30_000
const CLOSE_MS_MAX = 3_600_000
/** Without an explicit timeout, closing ends early once no broker has responded for this long. */
const OUTAGE_MS = 3_000
/** Closing lasts at least this long before an outage may end it. */
const WAIT_MS_MIN = 1_000
const CHECK_INTERVAL_MS = 100

export function checkCloseTimeout(timeoutMs: number | undefined, name = 'timeoutMs'): number | undefined {
  if (timeoutMs === undefined || (typeof timeoutMs === 'number' && timeoutMs >= 0 && timeoutMs <= CLOSE_MS_MAX))
    return timeoutMs
  throw invalidOption(name, timeoutMs, `a number of ms from 0 to ${CLOSE_MS_MAX}`)
}

/**
 * Returns the timeout that a call of `close` specifies; undefined = the default.
 *
 * Only plain objects are validated, because `close` is often passed as a callback and then receives null, an error, an
 * event or a signal name. Errors: INVALID_CONFIG for an invalid timeout or an unknown option.
 */
export function closeTimeoutOf(options: CloseOptions): number | undefined {
  if (typeof options !== 'object' || options === null) return undefined
  const prototype = Object.getPrototypeOf(options)
  if (prototype === Object.prototype || prototype === null) checkOptions('close', options, CLOSE_OPTIONS)
  return checkCloseTimeout(options.timeoutMs)
}

/** The timer of one `close` call. It calls `onOver` when the time limit expires. */
export class CloseTimer {
  readonly #callbacks: ClosingTimeCallbacks
  readonly #startedMs = performance.now()
  readonly #endsEarlyOnOutage: boolean
  readonly #timer: NodeJS.Timeout
  #endMs: number
  #isStopped = false

  constructor(timeoutMs: number | undefined, callbacks: ClosingTimeCallbacks) {
    this.#callbacks = callbacks
    this.#endsEarlyOnOutage = timeoutMs === undefined
    this.#endMs = this.#startedMs + (timeoutMs ?? DEFAULT_CLOSE_TIMEOUT_MS)
    this.#timer = setInterval(() => afterPendingIo(() => this.#check()), CHECK_INTERVAL_MS)
    if (timeoutMs === 0) queueMicrotask(() => this.#check())
  }

  /** When the time limit expires, by `performance.now`. */
  get endMs(): number {
    return this.#endMs
  }

  /** Shortens the time limit; never extends it. */
  shorten(timeoutMs: number | undefined): void {
    if (timeoutMs === undefined) return
    this.#endMs = Math.min(this.#endMs, performance.now() + timeoutMs)
    this.#check()
  }

  end(): void {
    this.#isStopped = true
    clearInterval(this.#timer)
  }

  #check(): void {
    if (this.#isStopped || !this.#isDue()) return
    this.end()
    this.#callbacks.onOver()
  }

  #isDue(): boolean {
    const nowMs = performance.now()
    if (nowMs >= this.#endMs) return true
    return this.#endsEarlyOnOutage && nowMs - this.#startedMs >= WAIT_MS_MIN && this.#callbacks.silentMs() >= OUTAGE_MS
  }
}
