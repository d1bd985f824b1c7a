/**
 * `stratalog security check`: connects to every broker at its advertised address, first with the CLI's own options and
 * then without TLS and without credentials.
 */
import type { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { connect } from 'node:tls'
import { type BrokerAddress, type ClusterAccess, createClient, formatAddress } from '@stratalog/client'
import { asStratalogError, pluralize, type StratalogError } from '@stratalog/proto'
import { CommandError } from '../../diagnostics/command-error.ts'
import { resolveClusterAccess } from '../cluster/cluster-access.ts'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { printListing } from '../output/printer.ts'
import { type Column, leftColumn, rightColumn } from '../output/table.ts'

interface BrokerCheck {
  readonly brokerId: number
  /** The advertised `HOST:PORT`. */
  readonly address: string
  readonly tls: 'required' | 'optional' | 'off' | 'unknown'
  readonly login: 'required' | 'not needed' | 'unknown'
  /** Expiry of the broker's certificate; null without one. */
  readonly validUntil: Date | null
  /** One message per problem. */
  readonly problems: readonly string[]
}

const COLUMNS: readonly Column<BrokerCheck>[] = [
  rightColumn('BROKER', ({ brokerId }) => brokerId),
  leftColumn('ADDRESS', ({ address }) => address),
  leftColumn('TLS', ({ tls }) => tls),
  leftColumn('AUTHENTICATION', ({ login }) => login),
  leftColumn('CERTIFICATE EXPIRES', ({ validUntil }) => validUntil?.toISOString().slice(0, 10) ?? '-'),
  leftColumn('PROBLEMS', ({ problems }) => problems.join('; ') || '-'),
]
const TIMEOUT_MS = 5_000
const DAY_MS = 86_400_000
/** A certificate that expires within this many days is reported, as in `cluster health`. */
const RENEWAL_DAYS = 30

/** Prints the result for each broker. Errors: `NOT_SECURED` (status 6) if one has a problem or no known address. */
export async function checkSecurity(options: ClusterOptions): Promise<void> {
  const access = resolveClusterAccess(options, process.env)
  const { timeout = TIMEOUT_MS, output } = options
  const { brokers } = await withClient(options, ({ admin }) => admin.describeCluster())
  const checks = await Promise.all(
    brokers.flatMap(({ brokerId, address }) =>
      address === null ? [] : [checkBroker(brokerId, address, access, timeout)],
    ),
  )
  printListing(checks, COLUMNS, output)
  const unsecured = checks.filter(({ problems }) => problems.length > 0)
  if (unsecured.length === 0 && checks.length === brokers.length) return
  const message =
    unsecured.length > 0
      ? `${pluralize(unsecured.length, 'broker')} of ${checks.length} with problems`
      : 'the address of a broker is not known'
  throw new CommandError('NOT_SECURED', message, 'docs/security.md explains how to secure a cluster')
}

async function checkBroker(
  brokerId: number,
  address: BrokerAddress,
  { tls, auth }: ClusterAccess,
  timeoutMs: number,
): Promise<BrokerCheck> {
  const attempt = (security: Omit<ClusterAccess, 'bootstrap'>) => probeCall(address, security, timeoutMs)
  const [errorWithOwnOptions, plaintextError] = await Promise.all([
    attempt({ ...(tls === undefined ? {} : { tls }), ...(auth === undefined ? {} : { auth }) }),
    attempt({}),
  ])
  const certificate = await readCertificate(address, timeoutMs)
  const validUntil = certificate?.validToDate ?? null
  const acceptsPlaintext = plaintextError === null || plaintextError.code === 'SASL_AUTHENTICATION_FAILED'
  const ca = typeof tls === 'object' && tls.ca !== undefined ? { ca: tls.ca } : {}
  const unauthenticatedError = acceptsPlaintext ? plaintextError : await attempt({ tls: ca })
  const requiresAuthentication = unauthenticatedError?.code === 'SASL_AUTHENTICATION_FAILED'
  const isExpiring = certificate !== null && isDueForRenewal(certificate)
  const problems = [
    ...(errorWithOwnOptions === null ? [] : [errorWithOwnOptions.message]),
    ...(acceptsPlaintext ? ['connections without TLS are accepted'] : []),
    ...(unauthenticatedError === null ? ['authentication is not required'] : []),
    ...(isExpiring ? ['the certificate expires soon'] : []),
  ]
  return {
    brokerId,
    address: formatAddress(address),
    tls: validUntil !== null ? (acceptsPlaintext ? 'optional' : 'required') : acceptsPlaintext ? 'off' : 'unknown',
    login: requiresAuthentication ? 'required' : unauthenticatedError === null ? 'not needed' : 'unknown',
    validUntil,
    problems,
  }
}

/**
 * Makes a call that needs no permissions.
 * @returns the error, or null.
 */
async function probeCall(
  address: BrokerAddress,
  security: Omit<ClusterAccess, 'bootstrap'>,
  timeoutMs: number,
): Promise<StratalogError | null> {
  const options = { bootstrap: formatAddress(address), requestTimeoutMs: timeoutMs, connectTimeoutMs: timeoutMs }
  try {
    await using client = createClient({ ...options, ...security, clientId: 'stratalog-security-check' })
    await client.admin.describeCluster()
    return null
  } catch (error) {
    return asStratalogError(error)
  }
}

/** Returns the certificate's expiry, or null if the broker does not use TLS. */
function readCertificate({ host, port }: BrokerAddress, timeoutMs: number): Promise<X509Certificate | null> {
  const servername = isIP(host) === 0 ? { servername: host } : {}
  return new Promise((resolve) => {
    // This connection only reads the expiry date. `checkBroker` verifies trust on a separate connection.
    const socket = connect({ host, port, ...servername, ALPNProtocols: ['h2'], rejectUnauthorized: false })
    const finish = (certificate: X509Certificate | null): void => {
      clearTimeout(timer)
      socket.destroy()
      resolve(certificate)
    }
    const timer = setTimeout(() => finish(null), timeoutMs)
    socket.once('secureConnect', () => finish(socket.getPeerX509Certificate() ?? null))
    socket.on('error', () => finish(null))
    socket.once('close', () => finish(null))
  })
}

/** As in `cluster health`, a short-lived certificate is due only in the last quarter of its lifetime. */
function isDueForRenewal({ validFromDate, validToDate }: X509Certificate): boolean {
  const lifetimeMs = validToDate.getTime() - validFromDate.getTime()
  return validToDate.getTime() - Date.now() < Math.min(RENEWAL_DAYS * DAY_MS, lifetimeMs / 4)
}
