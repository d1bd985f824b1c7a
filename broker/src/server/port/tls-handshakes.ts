/**
 * TLS on the client port: performs handshakes and validates client certificates.
 *
 * The `node:tls` server never listens. Instead, {@link TlsHandshakes.accept} passes it sockets with an unread
 * ClientHello. They must be real TCP sockets, because TLS over any other stream takes twice the time.
 */

import type { Socket } from 'node:net'
import { createServer, type Server, type TLSSocket, type TlsOptions } from 'node:tls'
import type { RevokedCertificates } from '../../config/revoked-certificates.ts'
import type { CertificateFiles } from '../../runtime/certificate-files.ts'
import { type CertificateIdentity, identityOf } from '../../runtime/certificate-identity.ts'
import { trustAnchors } from '../../runtime/tls-certificate.ts'
import { TrustedSockets } from '../../runtime/trusted-sockets.ts'
import type { Principal } from '../../service/request-context.ts'
import type { Protocol } from './protocol-detection.ts'

/** A turn begins one handshake, and another for each such time that the last turn took, so that load starves none. */
const TURN_MS_PER_HANDSHAKE = 20

/**
 * Spreads TLS handshakes over the turns of the event loop. Each takes milliseconds, so a storm of reconnects would
 * otherwise hold up replication and the heartbeats of peers.
 */
export class HandshakeQueue {
  readonly #begin: (socket: Socket) => void
  readonly #waiting = new Set<Socket>()
  #isScheduled = false

  constructor(begin: (socket: Socket) => void) {
    this.#begin = begin
  }

  add(socket: Socket): void {
    this.#waiting.add(socket)
    if (!this.#isScheduled) this.#beginSome(1)
  }

  #beginSome(countMax: number): void {
    let count = 0
    for (const socket of this.#waiting) {
      if (count === countMax) break
      this.#waiting.delete(socket)
      // The client has given up, and will connect again.
      if (socket.destroyed || socket.readableEnded) continue
      this.#begin(socket)
      count++
    }
    this.#isScheduled = count > 0
    const startMs = performance.now()
    if (count > 0)
      setImmediate(() => this.#beginSome(1 + Math.floor((performance.now() - startMs) / TURN_MS_PER_HANDSHAKE)))
  }
}

export interface ClientTls {
  /** If false, plaintext clients are accepted too. */
  readonly isRequired: boolean
  readonly clientCertificates: 'none' | 'requested' | 'required'
  readonly files: CertificateFiles
  /** The revoked certificates. Default: none. */
  readonly revoked?: Pick<RevokedCertificates, 'has'>
  /**
   * Maps a client certificate to a principal.
   * @param certificate the certificate in DER encoding.
   * @returns null if the subject maps to no user.
   */
  readonly principalOf: (certificate: Buffer) => Principal | null
  /** Called for each failed handshake or rejected certificate. */
  readonly onAuthenticationFailed?: () => void
}

/** The results of a handshake, saved because the socket may not report them later. */
export interface SecureClient {
  readonly socket: TLSSocket
  /** Null if the protocol must be detected from the first bytes. */
  readonly protocol: Protocol | null
  readonly principal: Principal | null
  /** Expiry of the client certificate, in ms since 1970. */
  readonly expiresAtMs: number | null
  readonly certificate: CertificateIdentity | null
}

export interface HandshakeListener {
  onSecure(client: SecureClient): void
  /**
   * Called when a client is rejected, just before its connection is closed.
   * @param peer the client's address.
   */
  onRefused(peer: string, reason: string): void
}

/**
 * Protocols by ALPN name, in order of preference. HTTP/2 serves only gRPC here. Browsers offer both names and need
 * HTTP/1.1, so it comes first. gRPC clients offer only `h2`.
 */
const PROTOCOLS: Readonly<Record<string, Protocol>> = { 'http/1.1': 'http', h2: 'grpc' }

export class TlsHandshakes {
  readonly #tls: ClientTls
  readonly #listener: HandshakeListener
  readonly #server: Server
  /** Closes open connections when the CA of their certificate is no longer trusted. */
  readonly #trusted: TrustedSockets
  readonly #stopListening: () => void
  readonly #queue = new HandshakeQueue((socket) => this.#server.emit('connection', socket))

  constructor(tls: ClientTls, listener: HandshakeListener) {
    this.#tls = tls
    this.#listener = listener
    this.#trusted = new TrustedSockets(tls.files.current.ca)
    this.#server = createServer({
      ...this.#secureContext(),
      ALPNProtocols: Object.keys(PROTOCOLS),
      requestCert: tls.clientCertificates !== 'none',
      // Certificates are checked in `#onSecure`, which can report the reason.
      rejectUnauthorized: false,
    })
    this.#server.on('secureConnection', (socket) => this.#onSecure(socket))
    this.#server.on('tlsClientError', (error: NodeJS.ErrnoException, socket) => {
      // A disconnect is not worth reporting. Always destroy the socket, because Node leaves it open after a timeout.
      if (error.code !== 'ECONNRESET') listener.onRefused(peerOf(socket), reasonOf(error))
      socket.destroy()
    })
    this.#stopListening = tls.files.onChange(() => {
      // This also invalidates session tickets, so no session of a removed CA is resumed.
      this.#server.setSecureContext(this.#secureContext())
      this.#trusted.setTrustedCas(tls.files.current.ca)
    })
  }

  accept(socket: Socket): void {
    this.#queue.add(socket)
  }

  close(): void {
    this.#stopListening()
  }

  #secureContext(): TlsOptions {
    const { cert, key, ca } = this.#tls.files.current
    return { cert, key, ca: trustAnchors(ca), minVersion: 'TLSv1.2' }
  }

  #onSecure(socket: TLSSocket): void {
    socket.on('error', () => socket.destroy())
    const certificate = this.#tls.clientCertificates === 'none' ? undefined : socket.getPeerX509Certificate()
    const reject = (reason: string): void => {
      this.#listener.onRefused(peerOf(socket), reason)
      socket.destroy()
    }
    // Node also returns a certificate that failed verification, so `authorized` must be checked.
    if (certificate !== undefined && !socket.authorized) {
      reject(`its certificate is not accepted: ${socket.authorizationError}`)
      return
    }
    if (certificate === undefined && this.#tls.clientCertificates === 'required') {
      reject('it has no certificate, and tls.client.certificates = required')
      return
    }
    // A resumed session has the certificate of its first handshake, so it is checked here too.
    const identity = certificate === undefined ? null : identityOf(certificate)
    if (identity !== null && this.#tls.revoked?.has(identity)) {
      reject(`its certificate is revoked (serial number ${identity.serial})`)
      return
    }
    const principal = certificate === undefined ? null : this.#tls.principalOf(certificate.raw)
    if (certificate !== undefined && principal === null) {
      reject('no rule of ssl.principal.mapping.rules matches the name in its certificate')
      return
    }
    if (certificate !== undefined) this.#trusted.add(socket, certificate)
    this.#listener.onSecure({
      socket,
      protocol: PROTOCOLS[socket.alpnProtocol || ''] ?? null,
      principal,
      expiresAtMs: certificate?.validToDate.getTime() ?? null,
      certificate: identity,
    })
  }
}

/** Returns the client's address. After a failed handshake only the underlying TCP socket still has it. */
function peerOf(socket: TLSSocket): string {
  const { _parent: tcpSocket } = socket as { readonly _parent?: Socket }
  const { remoteAddress, remotePort } = tcpSocket ?? socket
  return `${remoteAddress}:${remotePort}`
}

/** Returns OpenSSL's reason text, without its codes and source files. */
function reasonOf(error: NodeJS.ErrnoException & { readonly reason?: string }): string {
  return error.reason ?? error.message
}
