/** Settings for the HTTP endpoints: the console, the API and metrics. */
import { isIP } from 'node:net'
import { boolean, choice, integer, type Setting, text } from './setting.ts'

export interface HttpSettings {
  readonly 'cluster.name': string
  readonly 'console.mode': 'auto' | 'read-only' | 'off'
  readonly 'console.records': boolean
  readonly 'http.origins': string
  readonly 'http.trusted.proxies': string
  readonly 'metrics.open': boolean
  readonly 'metrics.topics.max': number
  readonly 'metrics.groups.max': number
}

const ORIGIN = 'https?://[\\w.-]+(:\\d{1,5})?'

/** `describe` sets the description of a static setting, and `describeDynamic` that of a dynamic setting. */
export const HTTP_SETTINGS: { readonly [Name in keyof HttpSettings]: Setting<HttpSettings[Name]> } = {
  'cluster.name': text({ default: '' }).describeDynamic(
    'Cluster name shown in the console, such as "orders, production". Use the same value on all brokers.',
  ),
  'console.mode': choice('auto', ['auto', 'read-only', 'off']).describeDynamic(
    "Mode of the web console on the client port. With `auto`, a page has the permissions of the logged-in user; without a login it is read-only unless the browser runs on the broker's host. `read-only` prevents changes by pages, and `off` disables the console. Other clients are not affected.",
  ),
  'console.records': boolean(true).describeDynamic('Whether web pages can read the records of topics.'),
  'http.origins': text({
    default: '',
    pattern: new RegExp(`^$|^${ORIGIN}(,${ORIGIN})*$`),
    allowed: 'origins such as https://console.example, separated by commas, or empty',
  }).describe(
    'Additional browser origins: a proxy in front of the broker, and web pages that may use the HTTP API (CORS). Requests for unknown host names and changes from other origins are rejected.',
  ),
  'http.trusted.proxies': text({
    default: '',
    pattern: { test: (list) => parseTrustedProxies(list).every(isAddressRange) },
    allowed: 'IP addresses or CIDR ranges such as 10.0.0.0/24, separated by commas, or empty',
  }).describe(
    'Proxies and load balancers that terminate TLS and connect to the broker in plaintext. Passwords are accepted in their HTTP requests with `x-forwarded-proto: https`.',
  ),
  'metrics.open': boolean(false).describeDynamic(
    'Whether any client can read /metrics. Otherwise it requires permission to describe the cluster, because metrics contain topic and group names.',
  ),
  'metrics.topics.max': integer({ default: 100, min: 0, max: 10_000 }).describe(
    'Number of topics, by highest traffic, with their own series in /metrics. The rest are aggregated as `(other)`.',
  ),
  'metrics.groups.max': integer({ default: 200, min: 0, max: 10_000 }).describe(
    'Number of pairs of consumer group and topic, by highest lag, with their own series in /metrics. The rest are aggregated as the group `(other)`. The limit applies separately to queue groups and to queues with dead letters.',
  ),
}

/** Parses a validated list of origins into the form that browsers send: lower case, without a default port. */
export function parseOrigins(origins: string): readonly string[] {
  return origins === '' ? [] : origins.split(',').map((origin) => new URL(origin).origin)
}

export function parseTrustedProxies(list: string): readonly string[] {
  return list === '' ? [] : list.split(',')
}

function isAddressRange(range: string): boolean {
  const [, address = '', prefixLength = '1'] = /^([\d.]+|[\da-f:]+)(?:\/([1-9]\d*))?$/i.exec(range) ?? []
  const version = isIP(address)
  return version !== 0 && Number(prefixLength) <= (version === 4 ? 32 : 128)
}
