/** Closes open TLS connections whose certificate is no longer trusted because its CA was removed from the CA file. */
import { X509Certificate } from 'node:crypto'
import type { Socket } from 'node:net'
import { certificateBlocks } from './tls-certificate.ts'

export class TrustedSockets {
  /** Open sockets and their peer certificates. */
  readonly #open = new Map<Socket, X509Certificate>()
  #authorities: readonly X509Certificate[]

  /** @param ca the trusted CAs, in PEM. */
  constructor(ca: string | undefined) {
    this.#authorities = certificatesOf(ca)
  }

  add(socket: Socket, certificate: X509Certificate): void {
    this.#open.set(socket, certificate)
    socket.once('close', () => this.#open.delete(socket))
  }

  /**
   * Replaces the trusted CAs. If a CA was removed, closes every connection whose certificate was not signed directly by
   * a remaining CA.
   *
   * This includes certificates issued by intermediate CAs. Their chain cannot be checked here, because a resumed TLS
   * session does not have it. The next handshake verifies it instead.
   */
  setTrustedCas(ca: string | undefined): void {
    const authorities = certificatesOf(ca)
    const isKept = ({ raw }: X509Certificate): boolean => authorities.some((each) => each.raw.equals(raw))
    const hasRemoved = !this.#authorities.every(isKept)
    this.#authorities = authorities
    if (!hasRemoved) return
    for (const [socket, certificate] of this.#open) {
      const isTrusted = authorities.some((each) => certificate.checkIssued(each) && certificate.verify(each.publicKey))
      if (!isTrusted) socket.destroy()
    }
  }
}

function certificatesOf(pem: string | undefined): X509Certificate[] {
  return certificateBlocks(pem ?? '').map((each) => new X509Certificate(each))
}
