/**
 * Detects requests that a client has abandoned, by the connection on which they arrived.
 *
 * A client that gives up on a connection resends its request on a new one. If the original request is processed late,
 * it could wrongly end the client's next transaction, because pre-KIP-890 clients do not specify which one they mean.
 */
import { hostOf } from '../../config/host-port.ts'
import type { ClientConnection, RequestContext } from '../request-context.ts'

interface LatestConnection {
  /** The connection's position in the order of first requests; a newer connection has a higher number. */
  readonly number: number
  /** Identifies the connection's client. */
  readonly identity: string
}

/** Maximum transactional ids to track; the most recently used are kept. */
const IDS_MAX = 10_000

export class LatestConnections {
  /** Numbers the connections in the order of their first requests. */
  readonly #numbers = new WeakMap<ClientConnection, number>()
  readonly #latest = new Map<string, LatestConnection>()
  #lastNumber = 0

  /** Records that a request for the transactional id arrived on this connection. */
  recordRequest(context: RequestContext, transactionalId: string): void {
    if (this.isRequestAbandoned(context, transactionalId)) return
    this.#latest.delete(transactionalId)
    if (this.#latest.size >= IDS_MAX) this.#latest.delete(this.#latest.keys().next().value!)
    this.#latest.set(transactionalId, { number: this.#numberOf(context.connection), identity: identityOf(context) })
  }

  /**
   * Whether the request was abandoned, that is, the same client has since used the transactional id on a newer
   * connection. Requests from other clients never count as abandoned, so that they can still end the transaction.
   */
  isRequestAbandoned(context: RequestContext, transactionalId: string): boolean {
    const latest = this.#latest.get(transactionalId)
    return (
      latest !== undefined &&
      latest.identity === identityOf(context) &&
      latest.number > this.#numberOf(context.connection)
    )
  }

  #numberOf(connection: ClientConnection): number {
    const number = this.#numbers.get(connection) ?? ++this.#lastNumber
    this.#numbers.set(connection, number)
    return number
  }
}

function identityOf({ clientId, connection }: RequestContext): string {
  return `${hostOf(connection.clientAddress)} ${clientId}`
}
