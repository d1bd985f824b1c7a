/**
 * Data connections carry the responses of one fetch stream or the requests of one produce stream outside HTTP/2, which
 * saves CPU time.
 *
 * A client receives a ticket on its gRPC stream, connects to the same port and presents it. The ticket replaces
 * authentication: without one, a connection can neither read nor write.
 */
import { randomBytes } from 'node:crypto'
import type { Socket } from 'node:net'
import { DATA_CONNECTION_START, DATA_TICKET_BYTES } from '@stratalog/proto'
import { BufferPool } from '../../runtime/buffer-pool.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { ClientConnection } from '../../service/request-context.ts'
import type { ProtocolServer } from '../broker-server.ts'
import type { ClientPort, ConnectionServer } from '../port/client-port.ts'

/** A stream that waits for its data connection. */
interface PendingStream {
  readonly mustBeEncrypted: boolean
  readonly onSocket: (socket: Socket) => void
  readonly revokeTicket: () => void
}

/** Time for the client to connect and present its ticket. */
const TICKET_TIMEOUT_MS = 10_000
/** Size of what a client sends first: a fixed prefix, then the ticket. */
const PREAMBLE_BYTES = DATA_CONNECTION_START.length + DATA_TICKET_BYTES

export class DataConnections implements ProtocolServer, ConnectionServer {
  /** Data connections are not checked for liveness. They can be idle for a long time, and end with their streams. */
  /** Buffers for records that are sent on data connections. */
  readonly pool: BufferPool
  readonly clock: Pick<Clock, 'schedule' | 'monotonicMs'>
  /** The streams that wait for a connection, by ticket in hex. */
  readonly #pendingStreams = new Map<string, PendingStream>()

  /** @param keptBytesMax limits the idle buffers of the pool. */
  constructor(
    port: ClientPort,
    clock: Pick<Clock, 'schedule' | 'monotonicMs'>,
    keptBytesMax: number = Number.POSITIVE_INFINITY,
  ) {
    this.clock = clock
    this.pool = new BufferPool({ clock, keptBytesMax })
    port.serve('data', this)
  }

  /**
   * Issues a single-use ticket that is valid for a few seconds.
   *
   * @param connection the stream's connection. If it uses TLS, the data connection must too.
   * @param onSocket called with the data connection once the client has presented the ticket.
   */
  issueTicket({ isEncrypted }: ClientConnection, onSocket: (socket: Socket) => void): Buffer {
    const ticket = randomBytes(DATA_TICKET_BYTES)
    const ticketHex = ticket.toString('hex')
    const cancel = this.clock.schedule(TICKET_TIMEOUT_MS, () => void this.#pendingStreams.delete(ticketHex))
    const revokeTicket = (): void => {
      cancel()
      this.#pendingStreams.delete(ticketHex)
    }
    this.#pendingStreams.set(ticketHex, { mustBeEncrypted: isEncrypted, onSocket, revokeTicket })
    return ticket
  }

  accept(socket: Socket, connection: ClientConnection): void {
    const cancel = this.clock.schedule(TICKET_TIMEOUT_MS, () => socket.destroy())
    socket.once('close', cancel)
    const readTicket = (): void => {
      const preamble = socket.read(PREAMBLE_BYTES) as Buffer | null
      if (preamble === null) return
      socket.off('readable', readTicket)
      cancel()
      const pendingStream = this.#pendingStreams.get(preamble.toString('hex', DATA_CONNECTION_START.length))
      if (pendingStream === undefined || (pendingStream.mustBeEncrypted && !connection.isEncrypted)) {
        socket.destroy()
        return
      }
      pendingStream.revokeTicket()
      connection.unauthenticated?.markAuthenticated()
      pendingStream.onSocket(socket)
    }
    socket.on('readable', readTicket)
    readTicket()
  }

  /** Nothing to drain: each data connection ends with its stream, and the gRPC server ends the streams. */
  drain(): Promise<boolean> {
    return Promise.resolve(true)
  }

  close(): void {
    for (const { revokeTicket } of this.#pendingStreams.values()) revokeTicket()
  }
}
