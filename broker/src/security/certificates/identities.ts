/** Issues a cluster's certificates: for its CA, its brokers and mTLS clients. */
import { processBrokerId } from '../../config/host-settings.ts'
import { peerDnsName } from '../../config/peer-name.ts'
import { createCa, issueCertificate, type KeyedCertificate } from './certificate.ts'

const DAY_MS = 86_400_000
const CA_VALIDITY_DAYS = 3_650
/** The default validity of a certificate. Brokers reload certificates at runtime, so yearly rotation is cheap. */
export const CERTIFICATE_DAYS = 365

export interface BrokerIdentity {
  readonly brokerId: number
  readonly clusterId: string
  /** The number of processes on its host, all of which the certificate identifies. Default 1. */
  readonly processCount?: number | undefined
  /** DNS names and IP addresses by which clients reach the broker. */
  readonly hosts: readonly string[]
  /** Validity in days from now. */
  readonly days?: number
}

export interface ClientIdentity {
  /** The certificate's common name. The client's principal is `User:CN=<name>`. */
  readonly name: string
  /** Validity in days from now. */
  readonly days?: number
}

/** Creates a cluster's CA. Errors, for all functions in this file: INVALID_CONFIG for a bad name, host or CA key. */
export function createClusterAuthority(clusterId: string): KeyedCertificate {
  const subject = { organization: clusterId, commonName: 'Stratalog authority' }
  return createCa(subject, { notAfter: inDays(CA_VALIDITY_DAYS) })
}

/** Issues a certificate for both server and client use, because brokers also connect to their peers. */
export function issueBrokerCertificate(ca: KeyedCertificate, broker: BrokerIdentity): KeyedCertificate {
  const { brokerId, clusterId, processCount = 1, hosts, days = CERTIFICATE_DAYS } = broker
  const names = Array.from({ length: processCount }, (_, index) =>
    peerDnsName(processBrokerId(brokerId, index), clusterId),
  )
  return issueCertificate(ca, {
    subject: { organization: clusterId, commonName: `broker-${brokerId}` },
    hosts: [...names, ...hosts],
    usages: ['server', 'client'],
    notAfter: inDays(days),
  })
}

export function issueClientCertificate(ca: KeyedCertificate, client: ClientIdentity): KeyedCertificate {
  const { name, days = CERTIFICATE_DAYS } = client
  return issueCertificate(ca, { subject: { commonName: name }, usages: ['client'], notAfter: inDays(days) })
}

function inDays(days: number): Date {
  return new Date(Date.now() + days * DAY_MS)
}
