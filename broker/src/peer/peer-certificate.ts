/**
 * What TLS has proved about the broker at the other end: the names in its certificate.
 *
 * OpenSSL compares them. A name that begins with a dot stands for every name below it.
 */
import type { X509Certificate } from 'node:crypto'
import { peerName } from '../config/peer-name.ts'
import type { RevokedCertificates } from '../config/revoked-certificates.ts'
import { identityOf } from '../runtime/certificate-identity.ts'

export interface PeerCertificate {
  /** Whether that broker of that cluster may show it. */
  isOf(brokerId: number, clusterId: string): boolean
  /** May change while the connection is open. */
  isRevoked(): boolean
}

/** The common name says nothing, and a wildcard would be every broker at once. */
const EXACTLY = { subject: 'never', wildcards: false } as const

/** @param isShared whether all brokers of a cluster may use one certificate, and so speak for each other. */
export function peerCertificate(
  certificate: X509Certificate,
  isShared: boolean,
  revoked?: Pick<RevokedCertificates, 'has'>,
): PeerCertificate {
  const identity = identityOf(certificate)
  return {
    isRevoked: () => revoked?.has(identity) === true,
    isOf: (brokerId, clusterId) =>
      isShared
        ? isOfSomeBroker(certificate, clusterId)
        : certificate.checkHost(peerName(brokerId, clusterId), EXACTLY) !== undefined,
  }
}

/** @param clusterId null: of any cluster. */
export function isOfSomeBroker(certificate: X509Certificate, clusterId: string | null): boolean {
  const name = peerName(0, clusterId ?? '')
  const domain = name.slice(clusterId === null ? name.lastIndexOf('.') : name.indexOf('.'))
  return certificate.checkHost(domain, EXACTLY) !== undefined
}
