/**
 * The connections to one broker for one purpose.
 *
 * A broker limits the number of concurrent calls on a connection, and HTTP/2 silently queues further calls. Long-lived
 * calls (streams and long polls) could block that queue indefinitely. They may therefore use only part of a
 * connection's limit, after which another connection is opened. All short calls use the first connection, where the
 * limit acts as backpressure.
 */
import type { BrokerConnection } from './connection.ts'

/** Fraction of a connection's streams that stays free for short calls and re-authentication. */
const RESERVED_FRACTION = 0.25
/** With the broker's default stream limit, this allows 12,288 long-lived calls. Further ones wait for a stream. */
export const CONNECTION_COUNT_MAX = 64

/** An HTTP/2 stream that is reserved on a connection for one call. */
export interface Reservation {
  /** Errors: those of {@link BrokerConnection.ready}. */
  readonly connection: Promise<BrokerConnection>
  /** To be called when the call has ended. Idempotent. */
  release(): void
}

interface Lane {
  readonly connection: BrokerConnection
  longLivedCount: number
}

export class ConnectionSet {
  readonly first: BrokerConnection
  readonly #lanes: Lane[]
  readonly #create: () => BrokerConnection
  readonly #onFull: () => void
  #isClosed = false

  /** @param onFull called for each long-lived call that may have to wait, because no further connection is opened. */
  constructor(create: () => BrokerConnection, onFull: () => void) {
    this.first = create()
    this.#lanes = [{ connection: this.first, longLivedCount: 0 }]
    this.#create = create
    this.#onFull = onFull
  }

  reserveLongLived(): Reservation {
    let lane: Lane | null = null
    let isReleased = false
    const take = (): BrokerConnection => {
      if (isReleased || this.#isClosed) return this.first
      lane = this.#vacantLane()
      lane.longLivedCount++
      return lane.connection
    }
    const release = (): void => {
      if (!isReleased && lane !== null) lane.longLivedCount--
      isReleased = true
    }
    const needsLimit = this.first.streamCountMax === null && this.#lanes[0]!.longLivedCount > 0
    return { connection: needsLimit ? this.first.ready().then(take) : Promise.resolve(take()), release }
  }

  close(): void {
    this.#isClosed = true
    for (const { connection } of this.#lanes) connection.close()
  }

  #vacantLane(): Lane {
    const vacant = this.#lanes.find((lane) => lane.longLivedCount < this.#capacityOf(lane))
    if (vacant !== undefined) return vacant
    if (this.#lanes.length >= CONNECTION_COUNT_MAX) {
      this.#onFull()
      return this.#lanes.slice(1).reduce((least, lane) => (lane.longLivedCount < least.longLivedCount ? lane : least))
    }
    const lane = { connection: this.#create(), longLivedCount: 0 }
    this.#lanes.push(lane)
    return lane
  }

  #capacityOf({ connection }: Lane): number {
    const streamCountMax = connection.streamCountMax ?? this.first.streamCountMax
    if (streamCountMax === null) return 1
    const capacity = Math.floor(streamCountMax * (1 - RESERVED_FRACTION))
    const hasShortCalls = connection === this.first && connection.purpose === 'call'
    return hasShortCalls ? capacity : Math.max(1, capacity)
  }
}
