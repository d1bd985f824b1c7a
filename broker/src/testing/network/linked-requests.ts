/** Carries requests between brokers in one test process. Bodies are encoded and decoded as on a real network. */
import { StratalogError } from '@stratalog/proto'
import type { PeerIdentity } from '../../peer/peer-network.ts'
import { PeerRequests } from '../../peer/peer-requests.ts'

/** Intercepts each request. It calls `send` to deliver the request, or throws the error that the sender should see. */
export type RequestGate = (from: number, to: number, kind: string, send: () => Promise<Buffer>) => Promise<Buffer>

export class LinkedRequests {
  readonly #brokers = new Map<number, PeerRequests>()
  readonly #gate: RequestGate

  constructor(gate: RequestGate = (_from, _to, _kind, send) => send()) {
    this.#gate = gate
  }

  /** Adds a broker, or replaces the broker with the same id after a restart. */
  add(identity: PeerIdentity): PeerRequests {
    const requests = new PeerRequests(() => identity, {
      request: (to, kind, body) =>
        this.#gate(identity.brokerId, to, kind, async () => {
          const receiver = this.#brokers.get(to)
          if (receiver === undefined) throw new StratalogError('BROKER_NOT_AVAILABLE')
          return await receiver.receive(kind, body, identity)
        }),
      requestAt: () => Promise.reject(new StratalogError('BROKER_NOT_AVAILABLE')),
    })
    this.#brokers.set(identity.brokerId, requests)
    return requests
  }
}
