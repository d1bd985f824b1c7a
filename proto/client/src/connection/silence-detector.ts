/**
 * Detects silent brokers from the bytes that their connections receive. It has no timer: the caller calls `tick`.
 *
 * Every connection is pinged, so even an idle connection receives data about once per second. However, a ping queues
 * behind earlier writes, which can take longer than any timeout on a slow link. Silence on a busy connection therefore
 * proves nothing, and bytes received on any connection to a broker count for all of its connections. If a silent broker
 * has no connection that is reserved for small messages, the detector asks the caller to open one. Continued silence
 * then means that the broker or the link is down.
 *
 * A connection that is silent while its broker is not has been dropped by a middlebox. A busy one is first given the
 * time to send its largest recent write over a very slow link, because the broker responds only to whole messages.
 * That can take minutes, so it applies in full only to the retry, after a shorter wait has ended a connection.
 *
 * Silence is counted in ticks, each capped at twice the normal interval, so that a process pause does not count as
 * broker silence.
 */

/** How often to call `tick`, ms. */
export const WATCH_TICK_MS = 250

export interface WatchedConnection {
  /** `host:port`. */
  readonly broker: string
  /** Whether it carries only small messages, so that pings are not delayed and silence indicates a failure. */
  readonly isForSmallMessages: boolean
  readonly receivedBytes: () => number
  readonly sentBytes: () => number
}

/** Times without any received byte after which connections count as dead, ms. */
export interface SilenceLimits {
  /** The limit for all connections to a broker together. */
  readonly brokerMs: number
  /** The limit for a single connection that has nothing to send. */
  readonly connectionMs: number
}

export interface WatchFindings<Connection> {
  readonly dead: readonly Connection[]
  /** One connection of each silent broker that should be probed over a new small-message connection. */
  readonly suspect: readonly Connection[]
}

interface ConnectionActivity {
  receivedBytes: number
  silentMs: number
  sentBytes: number
  /** The bytes that the slowest link would still have to send. */
  backlogBytes: number
  /** The most bytes of the backlog that were written in one tick. */
  burstBytes: number
}

/** 64 kbit/s. */
const SLOWEST_BYTES_PER_MS = 8
/** With the default timeouts, this leaves a producer time to retry on a new connection. */
const FIRST_SENDING_MS_MAX = 45_000

/** A broker that is silent for this long is probed on another connection, and again after each further period. */
const PROBE_INTERVAL_MS = 1_000

export class SilenceDetector<Connection extends WatchedConnection> {
  readonly #limits: SilenceLimits
  readonly #connections = new Map<Connection, ConnectionActivity>()
  /** Time without any byte from each connected broker, ms. */
  readonly #silentMsByBroker = new Map<string, number>()
  /** By broker, the time until which its link is assumed to be very slow. */
  readonly #slowUntilMs = new Map<string, number>()
  #lastTickMs: number | null = null

  constructor(limits: SilenceLimits) {
    this.#limits = limits
  }

  get connectionCount(): number {
    return this.#connections.size
  }

  /** Starts to watch a new connection; connecting shows that the broker is alive. */
  add(connection: Connection): void {
    this.#connections.set(connection, {
      receivedBytes: connection.receivedBytes(),
      silentMs: 0,
      sentBytes: connection.sentBytes(),
      backlogBytes: 0,
      burstBytes: 0,
    })
    this.#silentMsByBroker.set(connection.broker, 0)
  }

  delete(connection: Connection): void {
    this.#connections.delete(connection)
    for (const { broker } of this.#connections.keys()) if (broker === connection.broker) return
    this.#silentMsByBroker.delete(connection.broker)
  }

  /** Resets a broker's silence, because it has responded on a connection that is not watched. */
  recordActivity(broker: string): void {
    if (this.#silentMsByBroker.has(broker)) this.#silentMsByBroker.set(broker, 0)
  }

  /** Time since any data arrived from the broker on any connection, in ms; 0 if there is no connection. */
  silentMs(broker: string): number {
    return this.#silentMsByBroker.get(broker) ?? 0
  }

  tick(nowMs: number): WatchFindings<Connection> {
    const elapsedMs = this.#lastTickMs === null ? 0 : Math.max(0, nowMs - this.#lastTickMs)
    this.#lastTickMs = nowMs
    const stepMs = Math.min(elapsedMs, 2 * WATCH_TICK_MS)
    for (const [broker, silentMs] of this.#silentMsByBroker) this.#silentMsByBroker.set(broker, silentMs + stepMs)
    for (const [connection, state] of this.#connections) {
      const receivedBytes = connection.receivedBytes()
      const writtenBytes = connection.sentBytes() - state.sentBytes
      state.sentBytes += writtenBytes
      state.backlogBytes = Math.max(0, state.backlogBytes - stepMs * SLOWEST_BYTES_PER_MS) + writtenBytes
      state.burstBytes = Math.max(state.burstBytes, writtenBytes)
      if (receivedBytes === state.receivedBytes) state.silentMs += stepMs
      else {
        state.receivedBytes = receivedBytes
        state.silentMs = 0
        state.burstBytes = Math.min(state.burstBytes, state.backlogBytes)
        this.#silentMsByBroker.set(connection.broker, 0)
      }
    }
    return { dead: this.#findDead(nowMs), suspect: this.#findSuspect(stepMs) }
  }

  #findDead(nowMs: number): Connection[] {
    const { connectionMs, brokerMs } = this.#limits
    const dead: Connection[] = []
    for (const [broker, untilMs] of this.#slowUntilMs) if (untilMs <= nowMs) this.#slowUntilMs.delete(broker)
    for (const [connection, { silentMs, burstBytes }] of this.#connections) {
      const { broker, isForSmallMessages } = connection
      const sendingMs = isForSmallMessages ? 0 : burstBytes / SLOWEST_BYTES_PER_MS
      const isSlow = this.#slowUntilMs.has(broker)
      const isDropped = silentMs >= connectionMs + (isSlow ? sendingMs : Math.min(sendingMs, FIRST_SENDING_MS_MAX))
      if (sendingMs > FIRST_SENDING_MS_MAX && silentMs >= connectionMs + FIRST_SENDING_MS_MAX)
        this.#slowUntilMs.set(broker, nowMs + sendingMs)
      if (isDropped || this.silentMs(broker) >= brokerMs) dead.push(connection)
    }
    return dead
  }

  #findSuspect(stepMs: number): Connection[] {
    const skipped = new Set<string>()
    const suspect: Connection[] = []
    for (const { broker, isForSmallMessages } of this.#connections.keys()) if (isForSmallMessages) skipped.add(broker)
    for (const connection of this.#connections.keys()) {
      const silentMs = this.silentMs(connection.broker)
      const isDue = Math.floor(silentMs / PROBE_INTERVAL_MS) > Math.floor((silentMs - stepMs) / PROBE_INTERVAL_MS)
      if (silentMs < PROBE_INTERVAL_MS || !isDue || skipped.has(connection.broker)) continue
      skipped.add(connection.broker)
      suspect.push(connection)
    }
    return suspect
  }
}
