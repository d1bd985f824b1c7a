/** The addresses of other brokers' additional client listeners, as each broker last advertised them. */
import type { PeerAddress, PeerIdentity } from './peer-network.ts'

export class ListenerAddresses {
  readonly #byBroker = new Map<number, NonNullable<PeerIdentity['listeners']>>()

  learn({ brokerId, listeners = new Map() }: PeerIdentity): void {
    this.#byBroker.set(brokerId, listeners)
  }

  /** Null for a broker without that listener, or that has not been up since this one started. */
  find(brokerId: number, listener: string): PeerAddress | null {
    return this.#byBroker.get(brokerId)?.get(listener) ?? null
  }
}
