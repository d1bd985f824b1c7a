/**
 * Limits the number and lifetime of connections that have yet to authenticate, so that they cannot crowd out other
 * clients.
 *
 * If there are too many, the oldest is closed, because a client with valid credentials authenticates quickly.
 */
import type { Clock } from '../../runtime/clock.ts'
import { current, type Live } from '../../runtime/live.ts'
import type { UnauthenticatedConnection } from '../../service/request-context.ts'

const AUTH_TIMEOUT_MS = 10_000
/** Cancelled calls escape the limit on concurrent calls ("rapid reset", CVE-2023-44487), so their rate is limited. */
const CANCELLATIONS_MAX = 1_000
const CANCELLATION_WINDOW_MS = 30_000

type PreAuthClock = Pick<Clock, 'schedule' | 'monotonicMs'>

export class PreAuthConnections {
  readonly #clock: PreAuthClock
  readonly #countMax: Live<number>
  /** The unauthenticated connections, oldest first. */
  readonly #waiting = new Set<PreAuthConnection>()

  constructor(clock: PreAuthClock, countMax: Live<number>) {
    this.#clock = clock
    this.#countMax = countMax
  }

  /**
   * Tracks a new connection. The caller must call `onClosed()` on the result when the connection closes.
   * @param close closes the connection if it times out or is evicted.
   */
  add(close: (reason: string) => void): PreAuthConnection {
    const remove = (client: PreAuthConnection): void => void this.#waiting.delete(client)
    const client = new PreAuthConnection(this.#clock, { remove, close })
    this.#waiting.add(client)
    const [oldest] = this.#waiting
    const countMax = current(this.#countMax)
    if (this.#waiting.size > countMax) oldest?.close(`more than ${countMax} connections have not authenticated`)
    return client
  }
}

interface PreAuthCallbacks {
  readonly remove: (client: PreAuthConnection) => void
  readonly close: (reason: string) => void
}

export class PreAuthConnection implements UnauthenticatedConnection {
  readonly #clock: PreAuthClock
  readonly #callbacks: PreAuthCallbacks
  readonly #stopTimer: () => void
  #listeners: Array<() => void> = []
  #cancellations = { count: 0, windowEndMs: Number.NEGATIVE_INFINITY }

  constructor(clock: PreAuthClock, callbacks: PreAuthCallbacks) {
    this.#clock = clock
    this.#callbacks = callbacks
    this.#stopTimer = clock.schedule(AUTH_TIMEOUT_MS, () =>
      this.close(`not authenticated within ${AUTH_TIMEOUT_MS / 1000} s`),
    )
  }

  /** Called when the client has authenticated. Stops tracking the connection, and calls the `onLogin` listeners. */
  markAuthenticated(): void {
    const listeners = this.#listeners
    this.onClosed()
    for (const listener of listeners) listener()
  }

  /** Cancels the authentication timeout. The connection still counts as unauthenticated. */
  allowToStayOpen(): void {
    this.#stopTimer()
  }

  onLogin(listener: () => void): void {
    this.#listeners.push(listener)
  }

  onCallCancelled(): void {
    const nowMs = this.#clock.monotonicMs()
    if (nowMs >= this.#cancellations.windowEndMs)
      this.#cancellations = { count: 0, windowEndMs: nowMs + CANCELLATION_WINDOW_MS }
    if (this.#cancellations.count++ === CANCELLATIONS_MAX)
      this.close(`more than ${CANCELLATIONS_MAX} calls were cancelled within ${CANCELLATION_WINDOW_MS / 1000} s`)
  }

  /** Called when the connection has closed. */
  onClosed(): void {
    this.#stopTimer()
    this.#listeners = []
    this.#callbacks.remove(this)
  }

  close(reason: string): void {
    this.onClosed()
    this.#callbacks.close(reason)
  }
}
