/**
 * A pool of connections to one broker. All of them have the same purpose, that is, they carry one kind of traffic.
 *
 * A broker limits the number of concurrent calls on a connection, and HTTP/2 silently queues further calls. Long-lived
 * calls (streams and long polls) could block that queue indefinitely. They may therefore use only part of a
 * connection's limit, after which another connection is opened. All short calls use the first connection, where the
 * limit acts as backpressure.
 */
import type { BrokerConnection } from './connection.ts'

/** Fraction of a connection's streams that stays free for short calls and re-authentication. */
const RESERVED_FRACTION = 0.25
/**
 * Maximum connections in a set. With the broker's default stream limit, this allows 12,288 long-lived calls. Further
 * calls wait for a stream.
 */
export const CONNECTION_COUNT_MAX = 64

/** An HTTP/2 stream that is reserved on a connection for one call. */
export interface Reservation {
  /** The connection on which the stream is reserved. Rejects like {@link BrokerConnection.ready}. */
  readonly connection: Promise<BrokerConnection>
  /** To be called when the call has ended. Idempotent. */
  release(): void
}

interface ConnectionEntry {
  readonly connection: BrokerConnection
  longLivedCount: number
}

export class ConnectionSet {
  readonly first: BrokerConnection
  readonly #entries: ConnectionEntry[]
  readonly #create: () => BrokerConnection
  readonly #onFull: () => void
  #isClosed = false

  /** @param onFull called for each long-lived call that may have to wait, because the connection limit is reached. */
  constructor(create: () => BrokerConnection, onFull: () => void) {
    this.first = create()
    this.#entries = [{ connection: this.first, longLivedCount: 0 }]
    this.#create = create
    this.#onFull = onFull
  }

  reserveLongLived(): Reservation {
    let entry: ConnectionEntry | null = null
    let isReleased = false
    const reserve = (): BrokerConnection => {
      if (isReleased || this.#isClosed) return this.first
      entry = this.#entryWithCapacity()
      entry.longLivedCount++
      return entry.connection
    }
    const release = (): void => {
      if (!isReleased && entry !== null) entry.longLivedCount--
      isReleased = true
    }
    // The broker's stream limit is unknown until the first connection is ready, so a second reservation waits for it.
    const needsLimit = this.first.streamCountMax === null && this.#entries[0]!.longLivedCount > 0
    return { connection: needsLimit ? this.first.ready().then(reserve) : Promise.resolve(reserve()), release }
  }

  close(): void {
    this.#isClosed = true
    for (const { connection } of this.#entries) connection.close()
  }

  #entryWithCapacity(): ConnectionEntry {
    const vacant = this.#entries.find((entry) => entry.longLivedCount < this.#capacityOf(entry))
    if (vacant !== undefined) return vacant
    if (this.#entries.length >= CONNECTION_COUNT_MAX) {
      this.#onFull()
      return this.#entries
        .slice(1)
        .reduce((least, entry) => (entry.longLivedCount < least.longLivedCount ? entry : least))
    }
    const entry = { connection: this.#create(), longLivedCount: 0 }
    this.#entries.push(entry)
    return entry
  }

  #capacityOf({ connection }: ConnectionEntry): number {
    const streamCountMax = connection.streamCountMax ?? this.first.streamCountMax
    if (streamCountMax === null) return 1
    const capacity = Math.floor(streamCountMax * (1 - RESERVED_FRACTION))
    const hasShortCalls = connection === this.first && connection.purpose === 'call'
    return hasShortCalls ? capacity : Math.max(1, capacity)
  }
}
