/** Counts open connections, in total and per address, and rejects those above the limits. */
import { reportCapacity } from '../../runtime/capacities.ts'
import type { EventLog } from '../../runtime/event-log.ts'

export interface ConnectionLimits {
  readonly connectionsMax: number
  /** Limit per client address. Default: no separate limit. */
  readonly addressConnectionsMax?: number
}

export class ConnectionCounts {
  readonly #limits: ConnectionLimits
  readonly #logger: EventLog
  readonly #byAddress = new Map<string, number>()
  #total = 0
  /** The number of connections accepted since startup. */
  openedCount = 0
  /** The number of connections rejected since startup. */
  refusedCount = 0

  constructor(limits: ConnectionLimits, logger: EventLog) {
    this.#limits = limits
    this.#logger = logger
  }

  /**
   * Counts a new connection. Call {@link remove} when it closes.
   * @returns false, without counting the connection, if a limit is reached.
   */
  add(address: string): boolean {
    const { connectionsMax, addressConnectionsMax = connectionsMax } = this.#limits
    const count = this.#byAddress.get(address) ?? 0
    if (this.#total >= connectionsMax || count >= addressConnectionsMax) {
      reportCapacity('connections', `${this.#total} in total, ${count} from ${address}`)
      return this.refuse(this.#total >= connectionsMax ? { connectionsMax } : { address, addressConnectionsMax })
    }
    this.#byAddress.set(address, count + 1)
    this.#total++
    this.openedCount++
    return true
  }

  remove(address: string): void {
    this.#total--
    const count = (this.#byAddress.get(address) ?? 0) - 1
    if (count > 0) this.#byAddress.set(address, count)
    else this.#byAddress.delete(address)
  }

  /**
   * Counts and logs a rejection.
   * @param limit the limit that was exceeded.
   */
  refuse(limit: object): false {
    this.refusedCount++
    // Log only at powers of two, so that a flood of connections does not flood the log.
    if (Number.isInteger(Math.log2(this.refusedCount))) {
      this.#logger.warn({ ...limit, refusedCount: this.refusedCount }, 'too many connections: refused one')
    }
    return false
  }
}
