/** Opens and accepts the sockets between brokers. This file has the interface and plain TCP; tls-sockets.ts has TLS. */
import { connect, type Socket } from 'node:net'
import type { PeerCertificate } from '../peer-certificate.ts'
import type { PeerAddress } from '../peer-network.ts'

export interface AcceptedSocketListener {
  /**
   * Frames may be read and written from now on.
   * @param certificate null without TLS.
   */
  onReady(socket: Socket, certificate: PeerCertificate | null): void
  /**
   * The socket was rejected and is being closed.
   * @param reason a phrase for the log, without a final period.
   */
  onRefused(socket: Socket, reason: string): void
}

export interface SocketFactory {
  /**
   * Creates the handler for incoming sockets.
   * @param timeoutMs the timeout of each step that makes a socket ready, such as the TLS handshake.
   * @returns a function to call with each accepted socket. The socket must have an error listener, and nothing may have
   *   been read from it.
   */
  createAcceptHandler(listener: AcceptedSocketListener, timeoutMs: number): (socket: Socket) => void
  /**
   * Opens a socket to a peer.
   * @param brokerId the broker expected at the address; null for any.
   * @param onReady called once, when frames may be written. A failure is reported by the socket's `error` event.
   */
  connect(address: PeerAddress, brokerId: number | null, onReady: (certificate: PeerCertificate | null) => void): Socket
}

/** Sockets without encryption. */
export const PLAIN_SOCKETS: SocketFactory = {
  createAcceptHandler: (listener) => (socket) => listener.onReady(socket, null),
  connect: ({ host, port }, _brokerId, onReady) => connect({ host, port, noDelay: true }, () => onReady(null)),
}
