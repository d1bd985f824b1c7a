/** Settings of what is served over HTTP: the console, the API and the metrics. */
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

export const HTTP_SETTINGS: { readonly [Name in keyof HttpSettings]: Setting<HttpSettings[Name]> } = {
  'cluster.name': text({ default: '' }).changeable(
    'What the console calls the cluster, such as "orders, production"; the same on each broker.',
  ),
  'console.mode': choice('auto', ['auto', 'read-only', 'off']).changeable(
    'The web console at the address for clients. auto: a page may do what the user who has logged in may do; where nobody has, it may only read, unless its browser runs on the host of the broker. read-only: pages change nothing. off: there is none. Other clients are not affected.',
  ),
  'console.records': boolean(true).changeable('Whether web pages are shown the records of topics.'),
  'http.origins': text({
    default: '',
    pattern: new RegExp(`^$|^${ORIGIN}(,${ORIGIN})*$`),
    allowed: 'origins such as https://console.example, separated by commas, or empty',
  }).describe(
    'Further origins for browsers: that of a proxy in front of the broker, and those of web pages that may use the HTTP API (CORS). Requests for unknown host names are rejected, as are changes by pages of other origins.',
  ),
  'http.trusted.proxies': text({
    default: '',
    pattern: { test: (list) => parseTrustedProxies(list).every(isAddressRange) },
    allowed: 'IP addresses or CIDR ranges such as 10.0.0.0/24, separated by commas, or empty',
  }).describe(
    'Proxies and load balancers that terminate TLS and connect to this broker without it. Passwords are accepted in their HTTP requests that have `x-forwarded-proto: https`.',
  ),
  'metrics.open': boolean(false).changeable(
    'Whether everybody may read /metrics. Otherwise it takes the right to describe the cluster, as the names of topics and groups are in there.',
  ),
  'metrics.topics.max': integer({ default: 100, min: 0, max: 10_000 }).describe(
    'Topics that have values of their own in /metrics: those with the most traffic. The others are added up as the topic `(other)`.',
  ),
  'metrics.groups.max': integer({ default: 200, min: 0, max: 10_000 }).describe(
    'Consumer groups that have values of their own in /metrics, counted once for each topic that they read: those that are furthest behind. The others are summed up as the group `(other)`. The same limit applies separately to queue groups, and to queues with dead letters.',
  ),
}

/** Parses a checked list of origins into the form that browsers send: lower case, without a default port. */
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
