/** Settings for TLS on the client port. */
import { messageOf } from '@stratalog/proto'
import { parseNameRules } from './name-rules.ts'
import { isRevocationText, REVOKED_CHARS_MAX } from './revoked-certificates.ts'
import { choice, type Setting, text } from './setting.ts'

export interface TlsSettings {
  readonly tls: 'off' | 'optional' | 'required'
  readonly 'tls.cert.file': string
  readonly 'tls.key.file': string
  readonly 'tls.ca.file': string
  readonly 'tls.client.certificates': 'none' | 'requested' | 'required'
  readonly 'tls.revoked.certificates': string
  readonly 'ssl.principal.mapping.rules': string
}

export const TLS_SETTINGS: { readonly [Name in keyof TlsSettings]: Setting<TlsSettings[Name]> } = {
  tls: choice('off', ['off', 'optional', 'required']).describe(
    'TLS on the client port. `optional` accepts TLS and plaintext on the same port while clients migrate. `required` rejects plaintext.',
  ),
  'tls.cert.file': text({ default: '' }).describe(
    'PEM certificate chain presented to clients. Its subject alternative names must include the hosts that clients connect to. TLS files can be replaced at runtime: the broker checks them every 10 s and on SIGHUP.',
  ),
  'tls.key.file': text({ default: '' }).describe('Unencrypted PEM private key for tls.cert.file.'),
  'tls.ca.file': text({ default: '' }).describe('PEM certificates of the CAs trusted for client certificates.'),
  'tls.client.certificates': choice('none', ['none', 'requested', 'required']).describe(
    'Whether clients authenticate with certificates (mTLS). `requested` makes the certificate optional. A certificate from a CA outside tls.ca.file is always rejected.',
  ),
  'tls.revoked.certificates': text({
    default: '',
    pattern: { test: isRevocationText },
    allowed: `entries key:SHA256, serial:HEX[@ISSUER] or name:CN[@ISSUER]:SECONDS, separated by commas; at most ${REVOKED_CHARS_MAX} characters`,
  }).describeDynamic(
    "Client and broker certificates to reject on the client and peer ports, including on open connections. Manage it with `stratalog security revoke`. Dynamic changes are cluster-wide only; entries in a broker's own configuration also apply.",
  ),
  'ssl.principal.mapping.rules': text({ default: 'DEFAULT' }).describe(
    'Comma-separated rules that map a certificate subject to a user name, as in Kafka: `RULE:^CN=([^,]+),.*$/$1/L`. The first rule that matches the whole subject applies; without a match the client is rejected. DEFAULT keeps the subject, such as CN=alice,O=example.',
  ),
}

interface TlsProblem {
  readonly name: keyof TlsSettings
  readonly message: string
}

/** Validates constraints that the settings table cannot express. */
export function tlsProblems(settings: TlsSettings): TlsProblem[] {
  return [...ruleProblems(settings['ssl.principal.mapping.rules']), ...missingFiles(settings)]
}

function ruleProblems(rules: string): TlsProblem[] {
  const name = 'ssl.principal.mapping.rules'
  try {
    parseNameRules(rules)
    return []
  } catch (error) {
    return [{ name, message: `${name} = ${JSON.stringify(rules)} is not allowed: ${messageOf(error)}` }]
  }
}

function missingFiles(settings: TlsSettings): TlsProblem[] {
  const { tls, 'tls.client.certificates': clientCertificates } = settings
  if (tls === 'off') return []
  const needed: Array<[keyof TlsSettings, string]> = [
    ['tls.cert.file', `tls = ${tls}`],
    ['tls.key.file', `tls = ${tls}`],
  ]
  // Without explicit CAs, TLS would trust every public CA.
  if (clientCertificates !== 'none') needed.push(['tls.ca.file', `tls.client.certificates = ${clientCertificates}`])
  return needed
    .filter(([name]) => settings[name] === '')
    .map(([name, reason]) => ({ name, message: `${name} is not set, and ${reason} needs it` }))
}
