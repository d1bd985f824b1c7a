/**
 * Detects silent brokers from the bytes that their connections receive. Pure: time arrives through `tick`.
 *
 * Every connection is pinged, so even an idle one receives data about once per second. But a ping queues behind earlier
 * writes, and megabytes on a slow link outlast any timeout, so silence on a busy connection proves nothing. Bytes on
 * any connection to a broker therefore count for all of them, and a connection for small messages is requested if there
 * is none. Only then does silence mean that the broker or the link is down.
 *
 * Silence is counted in ticks, each capped at twice the normal interval, so that a process pause does not count as
 * broker silence.
 */

/** How often to call `tick`, ms. */
export const WATCH_TICK_MS = 250

export interface WatchedConnection {
  /** `host:port`. */
  readonly broker: string
  /** Whether it carries only small messages, so that its silence is significant by itself. */
  readonly isSmall: boolean
  readonly receivedBytes: () => number
}

/** Times without any received byte after which connections count as dead, ms. */
export interface SilenceLimits {
  /** The limit for all connections to a broker together. */
  readonly brokerMs: number
  /**
   * The limit for one small-message connection while others to its broker receive data, which means that a middlebox
   * has dropped it.
   */
  readonly smallLineMs: number
}

export interface WatchFindings<Line> {
  readonly dead: readonly Line[]
  /** One connection of each silent broker that has no small connection, which would show whether it is alive. */
  readonly doubtful: readonly Line[]
}

interface State {
  receivedBytes: number
  silentMs: number
}

/** A broker that is silent for this long is probed on another connection, and again after each further period. */
const DOUBT_MS = 1_000

export class SilenceDetector<Line extends WatchedConnection> {
  readonly #limits: SilenceLimits
  readonly #lines = new Map<Line, State>()
  /** Time without any byte from each connected broker, ms. */
  readonly #brokers = new Map<string, number>()
  #lastTickMs: number | null = null

  constructor(limits: SilenceLimits) {
    this.#limits = limits
  }

  get lineCount(): number {
    return this.#lines.size
  }

  /** Starts to watch a new connection; connecting shows that the broker is alive. */
  add(line: Line): void {
    this.#lines.set(line, { receivedBytes: line.receivedBytes(), silentMs: 0 })
    this.#brokers.set(line.broker, 0)
  }

  delete(line: Line): void {
    this.#lines.delete(line)
    for (const { broker } of this.#lines.keys()) if (broker === line.broker) return
    this.#brokers.delete(line.broker)
  }

  /** Records other evidence that the broker is alive. */
  heard(broker: string): void {
    if (this.#brokers.has(broker)) this.#brokers.set(broker, 0)
  }

  /** Time since any data arrived from the broker on any connection, in ms; 0 if there is no connection. */
  silentMs(broker: string): number {
    return this.#brokers.get(broker) ?? 0
  }

  tick(nowMs: number): WatchFindings<Line> {
    const sinceMs = this.#lastTickMs === null ? 0 : Math.max(0, nowMs - this.#lastTickMs)
    this.#lastTickMs = nowMs
    const stepMs = Math.min(sinceMs, 2 * WATCH_TICK_MS)
    for (const [broker, silentMs] of this.#brokers) this.#brokers.set(broker, silentMs + stepMs)
    for (const [line, state] of this.#lines) {
      const receivedBytes = line.receivedBytes()
      if (receivedBytes === state.receivedBytes) state.silentMs += stepMs
      else {
        state.receivedBytes = receivedBytes
        state.silentMs = 0
        this.#brokers.set(line.broker, 0)
      }
    }
    return { dead: this.#dead(), doubtful: this.#doubtful(stepMs) }
  }

  #dead(): Line[] {
    const dead: Line[] = []
    for (const [line, { silentMs }] of this.#lines) {
      const isForgotten = line.isSmall && silentMs >= this.#limits.smallLineMs
      if (isForgotten || this.silentMs(line.broker) >= this.#limits.brokerMs) dead.push(line)
    }
    return dead
  }

  #doubtful(stepMs: number): Line[] {
    const skipped = new Set<string>()
    const doubtful: Line[] = []
    for (const { broker, isSmall } of this.#lines.keys()) if (isSmall) skipped.add(broker)
    for (const line of this.#lines.keys()) {
      const silentMs = this.silentMs(line.broker)
      const isDue = Math.floor(silentMs / DOUBT_MS) > Math.floor((silentMs - stepMs) / DOUBT_MS)
      if (silentMs < DOUBT_MS || !isDue || skipped.has(line.broker)) continue
      skipped.add(line.broker)
      doubtful.push(line)
    }
    return doubtful
  }
}
