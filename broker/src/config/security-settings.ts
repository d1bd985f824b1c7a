/** Settings for authentication, authorization, and TLS on the client port and between brokers. */
import { isLoopbackHost, messageOf } from '@stratalog/proto'
import { parseHostPort } from './host-port.ts'
import { parseNameRules } from './name-rules.ts'
import { isRevocationText, REVOKED_CHARS_MAX } from './revoked-certificates.ts'
import { boolean, choice, integer, type Setting, text } from './setting.ts'

/**
 * Notices in `cluster health` for modes that allow plaintext between brokers. Brokers with the same mode report the
 * same text.
 */
const PEER_TLS_NOTICES: Readonly<Record<SecuritySettings['peer.tls'], string | null>> = {
  off: 'peer.tls = off: connections between brokers are not encrypted, and any host that can reach the peer port can impersonate a broker',
  accept: 'peer.tls = accept: connections to other brokers are still opened without TLS',
  dial: 'peer.tls = dial: other brokers may still connect without TLS',
  required: null,
}

interface TlsProblem {
  readonly name: keyof SecuritySettings
  readonly message: string
}

const MINUTE_MS = 60_000
const DAY_MS = 24 * 60 * MINUTE_MS
const MECHANISM = '(SCRAM-SHA-512|SCRAM-SHA-256|OAUTHBEARER|PLAIN)'

export interface SecuritySettings {
  readonly auth: 'off' | 'optional' | 'required'
  readonly 'sasl.enabled.mechanisms': string
  readonly 'connections.max.reauth.ms': number
  readonly 'connection.failed.authentication.delay.ms': number
  readonly 'super.password.file': string
  readonly 'sasl.oauthbearer.jwks.endpoint.url': string
  readonly 'sasl.oauthbearer.jwks.endpoint.refresh.ms': number
  readonly 'sasl.oauthbearer.expected.issuer': string
  readonly 'sasl.oauthbearer.expected.audience': string
  readonly 'sasl.oauthbearer.sub.claim.name': string
  readonly 'sasl.oauthbearer.clock.skew.seconds': number
  readonly 'peer.tls': 'off' | 'accept' | 'dial' | 'required'
  readonly 'peer.tls.cert.file': string
  readonly 'peer.tls.key.file': string
  readonly 'peer.tls.ca.file': string
  readonly 'peer.tls.shared': boolean
  readonly tls: 'off' | 'optional' | 'required'
  readonly 'tls.cert.file': string
  readonly 'tls.key.file': string
  readonly 'tls.ca.file': string
  readonly 'tls.client.certificates': 'none' | 'requested' | 'required'
  readonly 'tls.revoked.certificates': string
  readonly 'ssl.principal.mapping.rules': string
  /** Whether ACLs are enforced. `log` allows everything and logs what `on` would deny. */
  readonly authorization: 'off' | 'log' | 'on'
  readonly 'super.users': string
  readonly 'allow.everyone.if.no.acl.found': boolean
  readonly 'metadata.max.staleness.ms': number
}

/** Minimum value of the metadata staleness limit. */
export const STALENESS_MS_MIN = 5000

export const SECURITY_SETTINGS: { readonly [Name in keyof SecuritySettings]: Setting<SecuritySettings[Name]> } = {
  auth: choice('off', ['off', 'optional', 'required']).describe(
    'Whether clients must authenticate. With `optional`, a client without credentials is `User:ANONYMOUS` and invalid credentials are rejected. Use it to migrate from `off` to `required` with rolling restarts.',
  ),
  'sasl.enabled.mechanisms': text({
    default: 'SCRAM-SHA-512,SCRAM-SHA-256,OAUTHBEARER,PLAIN',
    pattern: new RegExp(`^${MECHANISM}(,${MECHANISM})*$`),
    allowed: 'a comma-separated list of SCRAM-SHA-512, SCRAM-SHA-256, OAUTHBEARER, PLAIN',
  }).describe(
    'Enabled authentication mechanisms. PLAIN and gRPC passwords are accepted only over TLS or from the same host. OAUTHBEARER requires sasl.oauthbearer.jwks.endpoint.url.',
  ),
  'connections.max.reauth.ms': integer({ default: 0, min: MINUTE_MS, max: 30 * DAY_MS, orZero: true }).describe(
    'Maximum session lifetime, after which the client re-authenticates on the same connection. With 0, a session lasts until the connection closes or its token or certificate expires.',
  ),
  'connection.failed.authentication.delay.ms': integer({ default: 100, min: 0, max: 10_000 }).describe(
    'Delay of the response to a failed authentication. An address with more than ten failures per second waits longer.',
  ),
  'super.password.file': text({ default: '' }).describe(
    'File with the password of the first user in super.users. The broker stores it in the cluster at startup unless that user already has one.',
  ),
  'sasl.oauthbearer.jwks.endpoint.url': text({
    default: '',
    pattern: /^($|https:\/\/[^/]|file:\/\/\/|\/)/,
    allowed: 'an https URL, or a file path, which may be relative only in a settings file',
  }).describe('Location of the keys (JWKS) that verify tokens. Redirects are not followed.'),
  'sasl.oauthbearer.jwks.endpoint.refresh.ms': integer({ default: 60 * MINUTE_MS, min: 10_000, max: DAY_MS }).describe(
    'Interval between reloads of the JWKS. A token with an unknown key also triggers a reload.',
  ),
  'sasl.oauthbearer.expected.issuer': text({ default: '' }).describe(
    "Expected value of a token's `iss` claim. Required for token authentication.",
  ),
  'sasl.oauthbearer.expected.audience': text({ default: '' }).describe(
    "Comma-separated audiences, one of which must be in a token's `aud` claim, or without one, in `client_id` or `azp`. Required for token authentication.",
  ),
  'sasl.oauthbearer.sub.claim.name': text({ default: 'sub', pattern: /^.+$/, allowed: 'the name of a claim' }).describe(
    'Token claim that contains the user name.',
  ),
  'sasl.oauthbearer.clock.skew.seconds': integer({ default: 30, min: 0, max: 300 }).describe(
    "How far the token issuer's clock may be ahead of the broker's.",
  ),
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
  authorization: choice('off', ['off', 'log', 'on']).describe(
    'Whether ACLs are enforced. `log` allows everything and logs what `on` would deny.',
  ),
  'super.users': text({
    default: '',
    pattern: /^(User:[^;]+(;User:[^;]+)*)?$/,
    allowed: 'names such as User:admin, separated by semicolons',
  }).describe('Users that are allowed every operation, regardless of ACLs.'),
  'allow.everyone.if.no.acl.found': boolean(false).describe(
    'Whether a resource without ACLs is open to all users. Its first ACL restricts it to the users that ACLs allow.',
  ),
  'metadata.max.staleness.ms': integer({ default: 15 * 60_000, min: STALENESS_MS_MIN, orZero: true }).describeDynamic(
    'How long a broker keeps serving clients after the controller quorum last confirmed that its users, ACLs and revoked certificates are current. It then serves only diagnostics until it catches up. Applies only with authentication, client certificates or authorization = on. 0 for no limit.',
  ),
}

/** Whether access depends on the metadata: users, ACLs or revoked certificates. */
export function isAccessControlled(settings: SecuritySettings): boolean {
  const acceptsCertificates = settings.tls !== 'off' && settings['tls.client.certificates'] !== 'none'
  return settings.auth !== 'off' || settings.authorization === 'on' || acceptsCertificates
}

/** Validates constraints that the settings table cannot express. */
export function tlsProblems(settings: SecuritySettings): TlsProblem[] {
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

function missingFiles(settings: SecuritySettings): TlsProblem[] {
  const { tls, 'tls.client.certificates': clientCertificates } = settings
  if (tls === 'off') return []
  const needed: Array<[keyof SecuritySettings, string]> = [
    ['tls.cert.file', `tls = ${tls}`],
    ['tls.key.file', `tls = ${tls}`],
  ]
  // Without explicit CAs, TLS would trust every public CA.
  if (clientCertificates !== 'none') needed.push(['tls.ca.file', `tls.client.certificates = ${clientCertificates}`])
  return needed
    .filter(([name]) => settings[name] === '')
    .map(([name, reason]) => ({ name, message: `${name} is not set, and ${reason} needs it` }))
}

/** Validates constraints that span several settings. */
export function peerTlsProblems(settings: SecuritySettings): { name: string; message: string }[] {
  const mode = settings['peer.tls']
  if (mode === 'off') return []
  return (['cert', 'key', 'ca'] as const)
    .filter((kind) => settings[`peer.tls.${kind}.file`] === '' && settings[`tls.${kind}.file`] === '')
    .map((kind) => {
      const name = `peer.tls.${kind}.file`
      return { name, message: `neither ${name} nor tls.${kind}.file is set, and peer.tls = ${mode} needs one of them` }
    })
}

/** Returns the health notice for the configured mode. `off` has none if the peer port is bound to loopback. */
export function peerTlsNotices(settings: SecuritySettings & { readonly 'peer.listen': string }): readonly string[] {
  const { 'peer.tls': mode, 'peer.listen': listen } = settings
  const notice = PEER_TLS_NOTICES[mode]
  return notice === null || (mode === 'off' && isLoopbackHost(parseHostPort(listen).host)) ? [] : [notice]
}
