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

export class PreAuthConnections {
  readonly #clock: Pick<Clock, 'schedule'>
  readonly #countMax: Live<number>
  /** The unauthenticated connections, oldest first. */
  readonly #waiting = new Set<PreAuthConnection>()

  constructor(clock: Pick<Clock, 'schedule'>, countMax: Live<number>) {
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
  readonly #callbacks: PreAuthCallbacks
  readonly #stopTimer: () => void
  #listeners: Array<() => void> = []

  constructor(clock: Pick<Clock, 'schedule'>, callbacks: PreAuthCallbacks) {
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
