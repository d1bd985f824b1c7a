/** Sets up TLS between brokers from the settings: the certificate files, and the identity that each broker proves. */
import type { X509Certificate } from 'node:crypto'
import type { BrokerConfig } from '../config/load-config.ts'
import { peerDnsName } from '../config/peer-name.ts'
import type { RevokedCertificates } from '../config/revoked-certificates.ts'
import type { Settings } from '../config/settings.ts'
import { peerCertificate } from '../peer/peer-certificate.ts'
import type { SocketFactory } from '../peer/tcp/socket-factory.ts'
import { TlsSockets } from '../peer/tcp/tls-sockets.ts'
import { CertificateFiles, type FileSetting } from '../runtime/certificate-files.ts'
import type { Clock } from '../runtime/clock.ts'
import type { EventLog } from '../runtime/event-log.ts'
import { StartupError } from '../runtime/startup-error.ts'

export interface PeerTls {
  readonly sockets: SocketFactory
  readonly files: CertificateFiles
}

export interface PeerTlsOptions {
  /** Null while this broker belongs to no cluster. */
  readonly clusterId: () => string | null
  readonly revoked: RevokedCertificates
  readonly clock: Clock
  readonly logger: EventLog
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
