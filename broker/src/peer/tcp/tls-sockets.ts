/**
 * Inter-broker sockets with mTLS: each broker presents a certificate that identifies it.
 *
 * During a migration to TLS, plaintext connections can also be accepted or opened. A broker that dials with TLS never
 * falls back to plaintext, because a man in the middle could force that downgrade.
 */

import { constants, X509Certificate } from 'node:crypto'
import type { Socket } from 'node:net'
import {
  type ConnectionOptions,
  connect,
  createSecureContext,
  createServer,
  type SecureContext,
  type SecureContextOptions,
  type TLSSocket,
} from 'node:tls'
import { peerDnsName } from '../../config/peer-name.ts'
import type { RevokedCertificates } from '../../config/revoked-certificates.ts'
import { trustAnchors } from '../../runtime/tls-certificate.ts'
import { TrustedSockets } from '../../runtime/trusted-sockets.ts'
import { encodeFrame } from '../frame-codec.ts'
import { identifiesAnyBroker, type PeerCertificate, peerCertificate } from '../peer-certificate.ts'
import type { PeerAddress } from '../peer-network.ts'
import { TLS_HANDSHAKE } from './frame-reader.ts'
import { type AcceptedSocketListener, PLAIN_SOCKETS, type SocketFactory } from './socket-factory.ts'

/** Certificate, key and CA in PEM. They can be replaced at any time. */
export interface PeerCredentials {
  readonly current: { readonly cert: string; readonly key: string; readonly ca: string | undefined }
  /** @returns a function that removes the listener. */
  onChange(listener: () => void): () => void
}

export interface TlsSocketsOptions {
  /** `accept`: accepts TLS and plaintext, dials plaintext; `dial`: accepts both, dials TLS; `required`: TLS only. */
  readonly mode: 'accept' | 'dial' | 'required'
  /** Whether one certificate may serve all brokers of the cluster. */
  readonly isCertificateShared: boolean
  readonly credentials: PeerCredentials
  /** The revoked certificates. By default none is revoked. */
  readonly revoked?: Pick<RevokedCertificates, 'has'>
  /** Returns this broker's cluster id, or null until it has joined a cluster. */
  readonly clusterId: () => string | null
}

export class TlsSockets implements SocketFactory {
  readonly #options: TlsSocketsOptions
  readonly #trusted: TrustedSockets
  /** The TLS context of outgoing connections. */
  #context: SecureContext

  constructor(options: TlsSocketsOptions) {
    this.#options = options
    this.#context = createSecureContext(this.#contextOptions())
    this.#trusted = new TrustedSockets(options.credentials.current.ca)
    options.credentials.onChange(() => {
      this.#context = createSecureContext(this.#contextOptions())
      this.#trusted.setTrustedCas(options.credentials.current.ca)
    })
  }

  createAcceptHandler(listener: AcceptedSocketListener, timeoutMs: number): (socket: Socket) => void {
    const { mode, credentials } = this.#options
    // This server never listens. It is passed the sockets that begin with a TLS handshake.
    const server = createServer({
      ...this.#contextOptions(),
      requestCert: true,
      // The certificate is checked in `#onSecure` instead, which can send the reason for a rejection to the peer.
      rejectUnauthorized: false,
      handshakeTimeout: timeoutMs,
    })
    server.on('secureConnection', (socket) => this.#onSecure(socket, listener))
    server.on('tlsClientError', (error: Error & { readonly reason?: string }, socket) => {
      // `reason` has OpenSSL's message without its codes and source files.
      listener.onRefused(socket, `its TLS handshake failed: ${error.reason ?? error.message}`)
      socket.destroy()
    })
    credentials.onChange(() => server.setSecureContext(this.#contextOptions()))
    return (socket) => {
      socket.setTimeout(timeoutMs, () => socket.destroy())
      onFirstByte(socket, (first) => {
        socket.setTimeout(0)
        if (first === TLS_HANDSHAKE) server.emit('connection', socket)
        else if (mode === 'required') refuse(socket, 'it does not use TLS, but this broker requires peer.tls', listener)
        else listener.onReady(socket, null)
      })
    }
  }

  connect(...[address, brokerId, onReady]: Parameters<SocketFactory['connect']>): Socket {
    const { mode } = this.#options
    if (mode === 'accept') return PLAIN_SOCKETS.connect(address, brokerId, onReady)
    const socket = connect({ ...this.#connectOptions(address, brokerId), secureContext: this.#context })
    socket.setNoDelay(true)
    socket.once('secureConnect', () => {
      const certificate = socket.getPeerX509Certificate()
      if (certificate === undefined) socket.destroy(new Error('the other side has no certificate'))
      else onReady(this.#registerVerified(socket, certificate))
    })
    return socket
  }

  /** The address to connect to, and the certificate expected there. */
  #connectOptions({ host, port }: PeerAddress, brokerId: number | null): ConnectionOptions {
    const { isCertificateShared } = this.#options
    const clusterId = this.#options.clusterId()
    if (brokerId !== null && clusterId !== null && !isCertificateShared) {
      return { host, port, servername: peerDnsName(brokerId, clusterId) }
    }
    // Accept any broker's certificate here. The broker id in the peer's hello is checked against it later.
    const checkServerIdentity: ConnectionOptions['checkServerIdentity'] = (_host, { raw }) =>
      identifiesAnyBroker(new X509Certificate(raw), clusterId)
        ? undefined
        : new Error(`its certificate is not that of a broker${clusterId === null ? '' : ` of cluster ${clusterId}`}`)
    return { host, port, checkServerIdentity }
  }

  /** Checks the certificate of an accepted socket after the TLS handshake, before any frame is read. */
  #onSecure(socket: TLSSocket, listener: AcceptedSocketListener): void {
    socket.on('error', () => socket.destroy())
    const certificate = socket.getPeerX509Certificate()
    // In a resumed session, `authorized` may be true without a certificate.
    if (certificate === undefined) refuse(socket, 'it has no certificate', listener)
    else if (!socket.authorized) {
      refuse(socket, `its certificate is not accepted: ${socket.authorizationError}`, listener)
    } else listener.onReady(socket, this.#registerVerified(socket, certificate))
  }

  /** Registers a socket whose certificate has been verified, and returns the identity in that certificate. */
  #registerVerified(socket: TLSSocket, certificate: X509Certificate): PeerCertificate {
    this.#trusted.add(socket, certificate)
    return peerCertificate(certificate, this.#options.isCertificateShared, this.#options.revoked)
  }

  #contextOptions(): SecureContextOptions {
    const { cert, key, ca } = this.#options.credentials.current
    // Session resumption is disabled, so every handshake verifies the certificates.
    return { cert, key, ca: trustAnchors(ca), minVersion: 'TLSv1.3', secureOptions: constants.SSL_OP_NO_TICKET }
  }
}

/**
 * Peeks at the first byte. The data is pushed back before `listener` is called, so the listener can pass the socket on
 * as if nothing had been read.
 */
function onFirstByte(socket: Socket, listener: (first: number | undefined) => void): void {
  const peek = (): void => {
    const head = socket.read() as Buffer | null
    if (head === null) return
    socket.off('readable', peek)
    socket.unshift(head)
    listener(head[0])
  }
  socket.on('readable', peek)
}

function refuse(socket: Socket, reason: string, listener: AcceptedSocketListener): void {
  listener.onRefused(socket, reason)
  socket.end(encodeFrame({ kind: 'refusal', reason, code: 'BROKER_NOT_AVAILABLE' }).head, () => socket.destroy())
}
