/** The addresses of other brokers' additional client listeners, as each broker last advertised them. */
import type { PeerAddress, PeerIdentity } from './peer-network.ts'

export class ListenerAddresses {
  readonly #byBroker = new Map<number, NonNullable<PeerIdentity['listeners']>>()

  update({ brokerId, listeners = new Map() }: PeerIdentity): void {
    this.#byBroker.set(brokerId, listeners)
  }

  /** Returns null if the broker has no such listener, or has not been reachable since this broker started. */
  find(brokerId: number, listener: string): PeerAddress | null {
    return this.#byBroker.get(brokerId)?.get(listener) ?? null
  }
}
