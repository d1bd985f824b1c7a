/** Settings for client authentication. */
import { choice, integer, type Setting, text } from './setting.ts'

export interface AuthenticationSettings {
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

export const AUTHENTICATION_SETTINGS: {
  readonly [Name in keyof AuthenticationSettings]: Setting<AuthenticationSettings[Name]>
} = {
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
    "Comma-separated audiences, one of which must be in a token's `aud` claim. Required for token authentication.",
  ),
  'sasl.oauthbearer.sub.claim.name': text({ default: 'sub', pattern: /^.+$/, allowed: 'the name of a claim' }).describe(
    'Token claim that contains the user name.',
  ),
  'sasl.oauthbearer.clock.skew.seconds': integer({ default: 30, min: 0, max: 300 }).describe(
    "How far the token issuer's clock may be ahead of the broker's.",
  ),
}
