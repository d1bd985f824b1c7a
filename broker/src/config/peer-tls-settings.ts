/** Settings for TLS between brokers. */
import { isLoopbackHost } from '@stratalog/proto'
import { parseHostPort } from './host-port.ts'
import { boolean, choice, type Setting, text } from './setting.ts'
import type { TlsSettings } from './tls-settings.ts'

export interface PeerTlsSettings {
  readonly 'peer.tls': 'off' | 'accept' | 'dial' | 'required'
  readonly 'peer.tls.cert.file': string
  readonly 'peer.tls.key.file': string
  readonly 'peer.tls.ca.file': string
  readonly 'peer.tls.shared': boolean
}

export const PEER_TLS_SETTINGS: { readonly [Name in keyof PeerTlsSettings]: Setting<PeerTlsSettings[Name]> } = {
  'peer.tls': choice('off', ['off', 'accept', 'dial', 'required']).describe(
    'Mutual TLS between brokers. `accept` accepts TLS and plaintext, and connects in plaintext. `dial` accepts both and connects with TLS. `required` uses only TLS. Move a running cluster through these values in order, with a rolling restart for each.',
  ),
  'peer.tls.cert.file': text({ default: '' }).describe(
    'PEM certificate chain presented to other brokers; defaults to tls.cert.file. It must allow server and client authentication and have the DNS name broker-ID.CLUSTER.stratalog, from broker.id and cluster.id. Like all TLS files, it can be replaced at runtime.',
  ),
  'peer.tls.key.file': text({ default: '' }).describe(
    'Unencrypted PEM private key for peer.tls.cert.file; defaults to tls.key.file.',
  ),
  'peer.tls.ca.file': text({ default: '' }).describe(
    'PEM certificates of the CAs that issue broker certificates; defaults to tls.ca.file.',
  ),
  'peer.tls.shared': boolean(false).describe(
    'Whether all brokers may share one certificate with the DNS name *.CLUSTER.stratalog. Its holder can impersonate any broker.',
  ),
}

/** Validates constraints that span several settings. */
export function peerTlsProblems(settings: PeerTlsSettings & TlsSettings): { name: string; message: string }[] {
  const mode = settings['peer.tls']
  if (mode === 'off') return []
  return (['cert', 'key', 'ca'] as const)
    .filter((kind) => settings[`peer.tls.${kind}.file`] === '' && settings[`tls.${kind}.file`] === '')
    .map((kind) => {
      const name = `peer.tls.${kind}.file`
      return { name, message: `neither ${name} nor tls.${kind}.file is set, and peer.tls = ${mode} needs one of them` }
    })
}

/**
 * Notices in `cluster health` for modes that allow plaintext between brokers. Brokers with the same mode report the
 * same text.
 */
const NOTICES: Readonly<Record<PeerTlsSettings['peer.tls'], string | null>> = {
  off: 'peer.tls = off: connections between brokers are not encrypted, and any host that can reach the peer port can impersonate a broker',
  accept: 'peer.tls = accept: connections to other brokers are still opened without TLS',
  dial: 'peer.tls = dial: other brokers may still connect without TLS',
  required: null,
}

/** Returns the health notice for the configured mode. `off` has none if the peer port is bound to loopback. */
export function peerTlsNotices(settings: PeerTlsSettings & { readonly 'peer.listen': string }): readonly string[] {
  const { 'peer.tls': mode, 'peer.listen': listen } = settings
  const notice = NOTICES[mode]
  return notice === null || (mode === 'off' && isLoopbackHost(parseHostPort(listen).host)) ? [] : [notice]
}
