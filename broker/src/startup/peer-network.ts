/** Starts the network between brokers, and derives the core options that depend on its address and certificate. */

import type { X509Certificate } from 'node:crypto'
import { type HostPort, parseBrokerAddresses, parseHostPort, parseHostPorts } from '../config/host-port.ts'
import type { BrokerConfig } from '../config/load-config.ts'
import { peerDnsName } from '../config/peer-name.ts'
import type { RevokedCertificates } from '../config/revoked-certificates.ts'
import { isAccessControlled, STALENESS_MS_MIN } from '../config/security-settings.ts'
import type { Settings } from '../config/settings.ts'
import { noPeers } from '../peer/no-peers.ts'
import { peerCertificate } from '../peer/peer-certificate.ts'
import type { PeerNetwork } from '../peer/peer-network.ts'
import type { SocketFactory } from '../peer/tcp/socket-factory.ts'
import { TcpPeers, type TcpPeersOptions } from '../peer/tcp/tcp-peers.ts'
import { TlsSockets } from '../peer/tcp/tls-sockets.ts'
import { CertificateFiles, type FileSetting } from '../runtime/certificate-files.ts'
import { type CertificateIdentity, identityOf } from '../runtime/certificate-identity.ts'
import type { Clock } from '../runtime/clock.ts'
import type { EventLog } from '../runtime/event-log.ts'
import type { ReportedProblem } from '../runtime/reported-problem.ts'
import { StartupError } from '../runtime/startup-error.ts'
import type { MetaProperties } from '../storage/data-directory.ts'
import type { BrokerCoreOptions } from './broker-core-options.ts'
import type { StartupDependencies } from './broker-dependencies.ts'

export interface PeerTls {
  readonly sockets: SocketFactory
  readonly files: CertificateFiles
}

interface PeerTlsOptions {
  /** Null while this broker belongs to no cluster. */
  readonly clusterId: () => string | null
  readonly revoked: RevokedCertificates
  readonly clock: Clock
  readonly logger: EventLog
}

export interface StartedNetwork {
  readonly network: PeerNetwork
  /** The certificate that this broker presents to its peers now; null without TLS between brokers. */
  readonly peerCertificate: () => CertificateIdentity | null
}

/** Binds the peer port, unless the broker is embedded. Appends the peer TLS files to `certificates`. */
export async function startNetwork(
  config: BrokerConfig,
  { certificates, embedding, revoked, aroundNetwork = (network) => network }: StartupDependencies,
  options: Required<Pick<TcpPeersOptions, 'identity' | 'logger' | 'clock' | 'random' | 'onAuthenticationFailed'>>,
): Promise<StartedNetwork> {
  const noCertificate = (): null => null
  if (embedding !== undefined) return { network: noPeers(), peerCertificate: noCertificate }
  const address = parseHostPort(config.settings['peer.listen'])
  const tls = await openPeerTls(config, { ...options, revoked, clusterId: () => options.identity().clusterId })
  if (tls === null)
    return { network: aroundNetwork(await TcpPeers.start({ ...address, ...options })), peerCertificate: noCertificate }
  certificates.push(tls.files)
  const network = aroundNetwork(await TcpPeers.start({ ...address, ...options, sockets: tls.sockets }))
  let localCertificate = identityOf(tls.files.current.leaf)
  tls.files.onChange(() => {
    localCertificate = identityOf(tls.files.current.leaf)
  })
  return { network, peerCertificate: () => localCertificate }
}

/** The brokers to contact at startup. A broker without `controllers` or `join` bootstraps its own cluster. */
export function initialContacts(
  settings: Settings,
  peerAddress: HostPort,
  { rejoin, foundingId }: MetaProperties,
): Pick<BrokerCoreOptions, 'controllers' | 'join'> {
  const controllers = parseBrokerAddresses(settings.controllers)
  const listed = parseHostPorts(settings.join)
  // All brokers may share one list.
  const remote = listed.filter(({ host, port }) => host !== peerAddress.host || port !== peerAddress.port)
  const join = remote.length > 0 ? remote : listed
  if (rejoin !== undefined) {
    const promoted = parseHostPorts(rejoin.join)
    // The settings name the former controllers, which may not be fenced yet, and would accept the first registration.
    if (foundingId === null) return { controllers: new Map(), join: promoted }
    const others = [...controllers].filter(([brokerId]) => brokerId !== settings['broker.id'])
    return { controllers: new Map(others), join: [...promoted, ...join] }
  }
  const isAlone = controllers.size === 0 && join.length === 0
  return { controllers: isAlone ? new Map([[settings['broker.id'], peerAddress]]) : controllers, join }
}

/**
 * Returns a getter for the maximum metadata age; null without access control. If this broker's peer certificate is
 * revoked, the lowest limit applies, because its peers will refuse it and its metadata cannot be refreshed.
 */
export function metadataAgeLimit(
  settings: Settings,
  peerCertificate: StartedNetwork['peerCertificate'],
  { revoked }: StartupDependencies,
): (() => number) | null {
  if (!isAccessControlled(settings)) return null
  return () => {
    const localCertificate = peerCertificate()
    return localCertificate !== null && revoked.has(localCertificate)
      ? STALENESS_MS_MIN
      : settings['metadata.max.staleness.ms']
  }
}

export function certificateProblems(
  peerCertificate: CertificateIdentity | null,
  dependencies: StartupDependencies,
): ReportedProblem[] {
  // The client and peer ports may use the same certificate.
  const problems = dependencies.certificates.flatMap((files) => files.problems())
  if (peerCertificate !== null && dependencies.revoked.has(peerCertificate)) {
    problems.push({
      kind: 'certificate-rejected',
      text: 'its peer certificate is revoked: the other brokers refuse it until it has a new one',
    })
  }
  return [...new Map(problems.map((problem) => [problem.text, problem])).values()]
}

/** @returns null if peer TLS is off. Errors: StartupError CERTIFICATE_UNUSABLE, CONFIG_INVALID. */
export async function openPeerTls({ settings }: BrokerConfig, options: PeerTlsOptions): Promise<PeerTls | null> {
  const { clusterId, revoked, clock, logger } = options
  const { 'peer.tls': mode, 'peer.tls.shared': isShared, join } = settings
  if (mode === 'off') return null
  if (clusterId() === null && join === '') {
    const text = `cluster.id is not set, and peer.tls = ${mode} needs it: the certificates of the brokers name the cluster`
    throw new StartupError('CONFIG_INVALID', text, { details: { settings: 'cluster.id' } })
  }
  const files = await CertificateFiles.open({
    paths: { cert: fileOf(settings, 'cert'), key: fileOf(settings, 'key'), ca: fileOf(settings, 'ca') },
    defectOf: (certificate) => rejectionReasonOf(certificate, settings, clusterId()),
    clock,
    logger,
  })
  return {
    files,
    sockets: new TlsSockets({ mode, isCertificateShared: isShared, credentials: files, clusterId, revoked }),
  }
}

/** Returns the file from the `peer.tls.*` setting, or from the `tls.*` setting if the former is empty. */
function fileOf(settings: Settings, kind: 'cert' | 'key' | 'ca'): FileSetting {
  const setting = `peer.tls.${kind}.file` as const
  const fallbackSetting = `tls.${kind}.file` as const
  return settings[setting] === ''
    ? { setting: fallbackSetting, path: settings[fallbackSetting] }
    : { setting, path: settings[setting] }
}

/** Returns why other brokers would reject this broker's certificate, or null if it is valid. */
function rejectionReasonOf(certificate: X509Certificate, settings: Settings, clusterId: string | null): string | null {
  const { 'broker.id': brokerId, 'peer.tls.shared': isShared } = settings
  if (clusterId === null || peerCertificate(certificate, isShared).identifies(brokerId, clusterId)) return null
  const remedy =
    settings['host.broker.count'] > 1 ? '; `stratalog security issue --broker ID=HOST:PORT --processes N` adds it' : ''
  return `is not for this broker: other brokers look for the DNS name ${peerDnsName(brokerId, clusterId)} in it${remedy}`
}
