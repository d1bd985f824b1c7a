/** Settings of TLS on the client port. */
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
    'Whether clients speak TLS. optional: with and without, on the same port, until all clients have changed over. required: clients without TLS are refused.',
  ),
  'tls.cert.file': text({ default: '' }).describe(
    'Certificate that the broker shows to clients, in PEM form, followed by those of intermediate authorities. It must have the hosts that clients connect to as alternative names. The files of TLS may be replaced while the broker runs: it looks at them every ten seconds, and on SIGHUP at once.',
  ),
  'tls.key.file': text({ default: '' }).describe('Private key of that certificate, in PEM form, without a passphrase.'),
  'tls.ca.file': text({ default: '' }).describe(
    'Certificates of the authorities whose client certificates are accepted, in PEM form.',
  ),
  'tls.client.certificates': choice('none', ['none', 'requested', 'required']).describe(
    'Whether clients show certificates of their own, which then say who they are. requested: those who have one. A certificate of another authority than those of tls.ca.file is always refused.',
  ),
  'tls.revoked.certificates': text({
    default: '',
    pattern: { test: isRevocationText },
    allowed: `entries key:SHA256, serial:HEX[@ISSUER] or name:CN[@ISSUER]:SECONDS, separated by commas; at most ${REVOKED_CHARS_MAX} characters`,
  }).changeable(
    'Client and broker certificates that are refused on the client and peer ports, also on open connections. Manage it with stratalog security revoke. It can only be changed for all brokers together; entries in the configuration of a broker apply in addition.',
  ),
  'ssl.principal.mapping.rules': text({ default: 'DEFAULT' }).describe(
    'How the name in a certificate becomes the name of a user, as in Kafka: rules such as RULE:^CN=([^,]+),.*$/$1/L, separated by commas. The first that fits the whole name counts; if none does, the client is refused. DEFAULT takes the name as it is, such as CN=alice,O=example.',
  ),
}

interface TlsProblem {
  readonly name: keyof TlsSettings
  readonly message: string
}

/** What the table cannot check. */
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
  const { tls, 'tls.client.certificates': asked } = settings
  if (tls === 'off') return []
  const needed: Array<[keyof TlsSettings, string]> = [
    ['tls.cert.file', `tls = ${tls}`],
    ['tls.key.file', `tls = ${tls}`],
  ]
  // Without authorities of its own, TLS would accept the certificates of all public ones.
  if (asked !== 'none') needed.push(['tls.ca.file', `tls.client.certificates = ${asked}`])
  return needed
    .filter(([name]) => settings[name] === '')
    .map(([name, reason]) => ({ name, message: `${name} is not set, and ${reason} needs it` }))
}
