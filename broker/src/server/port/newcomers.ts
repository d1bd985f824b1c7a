/**
 * Limits the number and lifetime of connections that have yet to authenticate, so that they cannot crowd out other
 * clients.
 *
 * If there are too many, the oldest is closed, because a client with valid credentials authenticates quickly.
 */
import type { Clock } from '../../runtime/clock.ts'
import { current, type Live } from '../../runtime/live.ts'
import type { Newcomer } from '../../service/request-context.ts'

const LOGIN_MS_MAX = 10_000

export class Newcomers {
  readonly #clock: Pick<Clock, 'schedule'>
  readonly #countMax: Live<number>
  /** The oldest first. */
  readonly #waiting = new Set<WaitingClient>()

  constructor(clock: Pick<Clock, 'schedule'>, countMax: Live<number>) {
    this.#clock = clock
    this.#countMax = countMax
  }

  /** @param close closes the connection, after which `left()` must be called. */
  add(close: (reason: string) => void): WaitingClient {
    const remove = (client: WaitingClient): void => void this.#waiting.delete(client)
    const client = new WaitingClient(this.#clock, { remove, close })
    this.#waiting.add(client)
    const [oldest] = this.#waiting
    const countMax = current(this.#countMax)
    if (this.#waiting.size > countMax) oldest?.close(`more than ${countMax} connections have not authenticated`)
    return client
  }
}

interface ClientEnds {
  readonly remove: (client: WaitingClient) => void
  readonly close: (reason: string) => void
}

export class WaitingClient implements Newcomer {
  readonly #ends: ClientEnds
  readonly #stopTimer: () => void
  #listeners: Array<() => void> = []

  constructor(clock: Pick<Clock, 'schedule'>, ends: ClientEnds) {
    this.#ends = ends
    this.#stopTimer = clock.schedule(LOGIN_MS_MAX, () =>
      this.close(`not authenticated within ${LOGIN_MS_MAX / 1000} s`),
    )
  }

  loggedIn(): void {
    const listeners = this.#listeners
    this.left()
    for (const listener of listeners) listener()
  }

  mayStay(): void {
    this.#stopTimer()
  }

  onLogin(listener: () => void): void {
    this.#listeners.push(listener)
  }

  /** Called when the connection has closed. */
  left(): void {
    this.#stopTimer()
    this.#listeners = []
    this.#ends.remove(this)
  }

  close(reason: string): void {
    this.left()
    this.#ends.close(reason)
  }
}
