/** Makes the sockets of the peer network ready for frames: plain TCP here, TLS in tls-sockets.ts. */
import { connect, type Socket } from 'node:net'
import type { PeerCertificate } from '../peer-certificate.ts'
import type { PeerAddress } from '../peer-network.ts'

export interface AcceptedSockets {
  /** Frames may be read and written from now on. @param certificate null without TLS. */
  onReady(socket: Socket, certificate: PeerCertificate | null): void
  /** The socket is being closed. @param reason a clause. */
  onRefused(socket: Socket, reason: string): void
}

export interface SocketFactory {
  /**
   * @param timeoutMs how long a socket may take at each step before it is ready.
   * @returns a function that takes accepted sockets from which nothing has been read, and which have an error listener.
   */
  acceptor(listener: AcceptedSockets, timeoutMs: number): (socket: Socket) => void
  /**
   * @param brokerId the broker expected at the address; null for any.
   * @param onReady called once, when frames may be written. Failure is the socket's `error` event.
   */
  connect(address: PeerAddress, brokerId: number | null, onReady: (certificate: PeerCertificate | null) => void): Socket
}

/** Sockets without encryption. */
export const PLAIN_SOCKETS: SocketFactory = {
  acceptor: (listener) => (socket) => listener.onReady(socket, null),
  connect: ({ host, port }, _brokerId, onReady) => connect({ host, port, noDelay: true }, () => onReady(null)),
}
