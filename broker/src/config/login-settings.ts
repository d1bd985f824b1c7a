/** Settings of how clients prove who they are. */
import { choice, integer, type Setting, text } from './setting.ts'

export interface LoginSettings {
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
}

const MINUTE_MS = 60_000
const DAY_MS = 24 * 60 * MINUTE_MS
const MECHANISM = '(SCRAM-SHA-512|SCRAM-SHA-256|OAUTHBEARER|PLAIN)'

export const LOGIN_SETTINGS: { readonly [Name in keyof LoginSettings]: Setting<LoginSettings[Name]> } = {
  auth: choice('off', ['off', 'optional', 'required']).describe(
    'Whether clients must log in. optional: who does not is User:ANONYMOUS; what is given must be right. It is for the change from off to required, by a rolling restart each.',
  ),
  'sasl.enabled.mechanisms': text({
    default: 'SCRAM-SHA-512,SCRAM-SHA-256,OAUTHBEARER,PLAIN',
    pattern: new RegExp(`^${MECHANISM}(,${MECHANISM})*$`),
    allowed: 'a list of SCRAM-SHA-512, SCRAM-SHA-256, OAUTHBEARER, PLAIN, with commas',
  }).describe(
    'How clients may log in. PLAIN, and passwords of gRPC clients, are taken over TLS and from the same host only; OAUTHBEARER needs the keys of sasl.oauthbearer.jwks.endpoint.url.',
  ),
  'connections.max.reauth.ms': integer({ default: 0, min: MINUTE_MS, max: 30 * DAY_MS, orZero: true }).describe(
    'How long a login is valid at most; then the client logs in again, over the same connection. 0: as long as the connection lasts, or the token or certificate is valid.',
  ),
  'connection.failed.authentication.delay.ms': integer({ default: 100, min: 0, max: 10_000 }).describe(
    'How long the answer to a failed login is held back. An address that fails more than ten times a second waits longer.',
  ),
  'super.password.file': text({ default: '' }).describe(
    'File with the password of the first of super.users. A broker that starts stores it in the cluster unless that user has one.',
  ),
  'sasl.oauthbearer.jwks.endpoint.url': text({
    default: '',
    pattern: /^($|https:\/\/[^/]|file:\/\/\/|\/)/,
    allowed: 'an https URL, or a file path, which may be relative only in a settings file',
  }).describe('The keys (JWKS) that tokens are signed with. Redirects are not followed.'),
  'sasl.oauthbearer.jwks.endpoint.refresh.ms': integer({ default: 60 * MINUTE_MS, min: 10_000, max: DAY_MS }).describe(
    'How often the keys are read again; also when a token names one that is not known.',
  ),
  'sasl.oauthbearer.expected.issuer': text({ default: '' }).describe(
    'What the claim iss of a token must be. Needed for tokens.',
  ),
  'sasl.oauthbearer.expected.audience': text({ default: '' }).describe(
    'What the claim aud of a token must have, or one of several, with commas between. Needed for tokens.',
  ),
  'sasl.oauthbearer.sub.claim.name': text({ default: 'sub', pattern: /^.+$/, allowed: 'the name of a claim' }).describe(
    'The claim of a token that names the user.',
  ),
  'sasl.oauthbearer.clock.skew.seconds': integer({ default: 30, min: 0, max: 300 }).describe(
    'How far the clock of who makes the tokens may be ahead.',
  ),
}
