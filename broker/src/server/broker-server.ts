/** The broker's client-facing server: the port and the protocols that it dispatches connections to. */
import type { HostPort } from '../config/host-port.ts'
import type { ClientConnection } from '../service/request-context.ts'
import type { GrpcServer } from './grpc/grpc-server.ts'
import type { LocalChannel } from './grpc/local-channel.ts'
import type { ClientPort } from './port/client-port.ts'

export interface ProtocolServer {
  /** Called when the broker is ready, before the first connection. */
  startServing?(): void
  /**
   * Rejects new work, responds to received requests and ends all streams.
   * @returns whether all requests and streams ended within `graceMs`.
   */
  drain(graceMs: number): Promise<boolean>
  /** Called after the protocol's connections have been closed. */
  close(): void
}

/** Access for in-process clients. */
export interface LocalAccess {
  /** The broker address that is advertised to in-process clients. */
  readonly address: HostPort
  readonly grpc: Pick<GrpcServer, 'openLocalChannel'>
}

export class BrokerServer {
  readonly #port: ClientPort
  readonly #protocols: readonly ProtocolServer[]
  readonly #endLongPolls: () => void
  readonly #local: LocalAccess
  #isServing = false

  /** @param endLongPolls completes long-polling requests when the broker stops. */
  constructor(port: ClientPort, protocols: readonly ProtocolServer[], endLongPolls: () => void, local: LocalAccess) {
    this.#local = local
    this.#port = port
    this.#protocols = protocols
    this.#endLongPolls = endLongPolls
  }

  get isServing(): boolean {
    return this.#isServing
  }

  /** Number of open client connections. */
  get connectionCount(): number {
    return this.#port.size
  }

  localConnection(): ClientConnection {
    return this.#port.localConnection(this.#local.address)
  }

  openLocalChannel(clientId: string): LocalChannel {
    return this.#local.grpc.openLocalChannel(this.localConnection(), clientId)
  }

  /** Starts serving clients, including those that are already connected. */
  startServing(): void {
    this.#isServing = true
    for (const protocol of this.#protocols) protocol.startServing?.()
    this.#port.admit()
  }

  /**
   * Completes received requests and accepts no more.
   * @returns whether that finished within `graceMs`.
   */
  async drain(graceMs: number): Promise<boolean> {
    this.#isServing = false
    const drained = Promise.all(this.#protocols.map((protocol) => protocol.drain(graceMs)))
    this.#endLongPolls()
    return (await drained).every(Boolean)
  }

  /** Closes all connections. Calls still open after `graceMs` are aborted. */
  async stop(graceMs: number): Promise<void> {
    await this.#port.stop(graceMs)
    for (const protocol of this.#protocols) protocol.close()
  }
}

/** Returns whether `work` ends within `graceMs`. The timer does not keep the process alive. */
export async function endsWithin(work: Promise<unknown>, graceMs: number): Promise<boolean> {
  const timeout = new Promise<false>((resolve) => setTimeout(resolve, graceMs, false).unref())
  return await Promise.race([work.then(() => true), timeout])
}
