/**
 * The identity of a peer as authenticated by TLS: the names in its certificate.
 *
 * OpenSSL compares the names. When the name being checked begins with a dot, any of its subdomains in the certificate
 * matches.
 */
import type { X509Certificate } from 'node:crypto'
import { peerDnsName } from '../config/peer-name.ts'
import type { RevokedCertificates } from '../config/revoked-certificates.ts'
import { identityOf } from '../runtime/certificate-identity.ts'

export interface PeerCertificate {
  /** Whether the certificate is valid for this broker of this cluster. */
  identifies(brokerId: number, clusterId: string): boolean
  /** Whether the certificate is revoked. The result may change while the connection is open. */
  isRevoked(): boolean
}

/** Options for `checkHost` that ignore the common name and reject wildcards, which would match every broker. */
const EXACT_MATCH = { subject: 'never', wildcards: false } as const

/**
 * Wraps the certificate that a peer presented.
 * @param isShared whether all brokers of a cluster may use one certificate, which lets them impersonate each other.
 */
export function peerCertificate(
  certificate: X509Certificate,
  isShared: boolean,
  revoked?: Pick<RevokedCertificates, 'has'>,
): PeerCertificate {
  const identity = identityOf(certificate)
  return {
    isRevoked: () => revoked?.has(identity) === true,
    identifies: (brokerId, clusterId) =>
      isShared
        ? identifiesAnyBroker(certificate, clusterId)
        : certificate.checkHost(peerDnsName(brokerId, clusterId), EXACT_MATCH) !== undefined,
  }
}

/**
 * Whether the certificate names any broker of the cluster.
 * @param clusterId null accepts any cluster.
 */
export function identifiesAnyBroker(certificate: X509Certificate, clusterId: string | null): boolean {
  const name = peerDnsName(0, clusterId ?? '')
  const domain = name.slice(clusterId === null ? name.lastIndexOf('.') : name.indexOf('.'))
  return certificate.checkHost(domain, EXACT_MATCH) !== undefined
}
