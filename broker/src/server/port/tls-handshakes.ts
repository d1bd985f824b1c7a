/**
 * TLS of the client port: does the handshakes and decides about the certificates of clients.
 *
 * The server of `node:tls` never listens: {@link TlsHandshakes.accept} gives it sockets that begin with a TLS hello, still to be read.
 * It is given real sockets only, since TLS over any other stream costs twice the time.
 */

import type { Socket } from 'node:net'
import { createServer, type Server, type TLSSocket, type TlsOptions } from 'node:tls'
import type { RevokedCertificates } from '../../config/revoked-certificates.ts'
import type { CertificateFiles } from '../../runtime/certificate-files.ts'
import { type CertificateIdentity, identityOf } from '../../runtime/certificate-identity.ts'
import { TrustedSockets } from '../../runtime/trusted-sockets.ts'
import type { Principal } from '../../service/request-context.ts'
import type { Protocol } from './first-bytes.ts'

export interface ClientTls {
  /** Otherwise clients may also come without TLS. */
  readonly isRequired: boolean
  readonly clientCertificates: 'none' | 'requested' | 'required'
  readonly files: CertificateFiles
  /** Default: none. */
  readonly revoked?: Pick<RevokedCertificates, 'has'>
  /** @param certificate DER. @returns null if no user has such a name. */
  readonly principalOf: (certificate: Buffer) => Principal | null
}

/** What the handshake has told; later the socket may not know it any more. */
export interface SecureClient {
  readonly socket: TLSSocket
  /** Null: its first bytes tell. */
  readonly protocol: Protocol | null
  readonly principal: Principal | null
  /** Of the client's certificate, ms since 1970. */
  readonly expiresAtMs: number | null
  readonly certificate: CertificateIdentity | null
}

export interface HandshakeListener {
  onSecure(client: SecureClient): void
  /** The connection is closed afterwards. @param peer the client's address. */
  onRefused(peer: string, reason: string): void
}

/**
 * By the name that clients offer (ALPN). Of several that a client offers, the first one here is taken: browsers offer both, and over HTTP/2 there
 * is only gRPC, whose clients offer nothing else.
 */
const PROTOCOLS: Readonly<Record<string, Protocol>> = { 'http/1.1': 'http', h2: 'grpc' }

export class TlsHandshakes {
  readonly #tls: ClientTls
  readonly #listener: HandshakeListener
  readonly #server: Server
  readonly #trusted: TrustedSockets
  readonly #stopListening: () => void

  constructor(tls: ClientTls, listener: HandshakeListener) {
    this.#tls = tls
    this.#listener = listener
    this.#trusted = new TrustedSockets(tls.files.current.ca)
    this.#server = createServer({
      ...this.#secureContext(),
      ALPNProtocols: Object.keys(PROTOCOLS),
      requestCert: tls.clientCertificates !== 'none',
      // Decided below, where the reason is known.
      rejectUnauthorized: false,
    })
    this.#server.on('secureConnection', (socket) => this.#onSecure(socket))
    this.#server.on('tlsClientError', (error: NodeJS.ErrnoException, socket) => {
      // A client that goes away is no news, and after a time-out Node would leave the socket open.
      if (error.code !== 'ECONNRESET') listener.onRefused(peerOf(socket), reasonOf(error))
      socket.destroy()
    })
    this.#stopListening = tls.files.onChange(() => {
      // This also invalidates session tickets, so no session of a removed CA is resumed.
      this.#server.setSecureContext(this.#secureContext())
      this.#trusted.trust(tls.files.current.ca)
    })
  }

  accept(socket: Socket): void {
    this.#server.emit('connection', socket)
  }

  close(): void {
    this.#stopListening()
  }

  #secureContext(): TlsOptions {
    const { cert, key, ca } = this.#tls.files.current
    return { cert, key, ca, minVersion: 'TLSv1.2' }
  }

  #onSecure(socket: TLSSocket): void {
    socket.on('error', () => socket.destroy())
    const certificate = this.#tls.clientCertificates === 'none' ? undefined : socket.getPeerX509Certificate()
    const refuse = (reason: string): void => {
      this.#listener.onRefused(peerOf(socket), reason)
      socket.destroy()
    }
    // Node shows the certificates of strangers, too.
    if (certificate !== undefined && !socket.authorized) {
      refuse(`its certificate is not accepted: ${socket.authorizationError}`)
      return
    }
    if (certificate === undefined && this.#tls.clientCertificates === 'required') {
      refuse('it has no certificate, and tls.client.certificates = required')
      return
    }
    // A resumed session has the certificate of its first handshake, so it is checked here too.
    const identity = certificate === undefined ? null : identityOf(certificate)
    if (identity !== null && this.#tls.revoked?.has(identity)) {
      refuse(`its certificate is revoked (serial number ${identity.serial})`)
      return
    }
    const principal = certificate === undefined ? null : this.#tls.principalOf(certificate.raw)
    if (certificate !== undefined && principal === null) {
      refuse('no rule of ssl.principal.mapping.rules fits the name in its certificate')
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

/** After a failed handshake only the TCP socket below remembers the address. */
function peerOf(socket: TLSSocket): string {
  const { _parent: below } = socket as { readonly _parent?: Socket }
  const { remoteAddress, remotePort } = below ?? socket
  return `${remoteAddress}:${remotePort}`
}

/** OpenSSL's own words, without its codes and source files. */
function reasonOf(error: NodeJS.ErrnoException & { readonly reason?: string }): string {
  return error.reason ?? error.message
}
