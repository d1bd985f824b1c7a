/**
 * Keeps foreign web pages out: any page that somebody on this host or in its network looks at may send requests to a broker.
 *
 * A page whose own name was made to point here (DNS rebinding) is known by the header `host`, other pages by `origin` and
 * `sec-fetch-site`. Answers to a foreign page's GET are kept from it by the browser.
 */
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import { isLoopback } from '../../config/host-port.ts'

export interface BrowserRules {
  /** Hosts that clients are told, and those of further origins; in lower case. */
  readonly hosts: ReadonlySet<string>
  /** Pages of other addresses that may change something, such as `https://console.example`. */
  readonly origins: ReadonlySet<string>
  /** Whether one of the broker's current TLS certificates is valid for a DNS name. */
  readonly isCertified: (name: string) => boolean
}

/** The console sends this as `x-requested-with`. */
const CONSOLE = 'stratalog-console'
/** Browsers name their engine; programs that begin with `Mozilla/`, such as PowerShell, do not. */
const BROWSER_AGENT = /^Mozilla\/.*\b(?:AppleWebKit|Gecko)\//

/**
 * Whether the request comes from a browser.
 *
 * Browsers send `sec-fetch-site` only to HTTPS and loopback addresses, and no `origin` with a same-origin GET or HEAD. The console therefore
 * marks its requests, and the user agent identifies those that cannot have a header: links and EventSource.
 */
export function isFromBrowser({ method, headers }: Pick<IncomingMessage, 'method' | 'headers'>): boolean {
  if (headers.origin !== undefined || headers['sec-fetch-site'] !== undefined) return true
  if (headers['x-requested-with'] === CONSOLE) return true
  return (method === 'GET' || method === 'HEAD') && BROWSER_AGENT.test(headers['user-agent'] ?? '')
}

/** @returns whether the broker is reached by a name that a stranger cannot have. */
export function isKnownHost(host: string | undefined, { hosts, isCertified }: BrowserRules): boolean {
  const name = hostName(host ?? '')
  // A name without a dot belongs to the own network, as in a container's.
  if (isIP(name) !== 0 || !name.includes('.') || name.endsWith('.localhost')) return true
  const relative = name.replace(/\.$/, '')
  // OpenSSL would match a name with a leading dot against all of its subdomains.
  return hosts.has(name) || hosts.has(relative) || (/^\w[\w.-]*$/.test(relative) && isCertified(relative))
}

/** @returns whether a request that changes something comes from the console, from an allowed page, or from no page at all. */
export function mayChange({ host, origin, ...headers }: IncomingHttpHeaders, { origins }: BrowserRules): boolean {
  if (origin !== undefined && origins.has(origin)) return true
  const site = headers['sec-fetch-site']
  if (site === 'cross-site' || site === 'same-site') return false
  // Without the scheme: a proxy may have ended TLS.
  return origin === undefined || origin.replace(/^https?:\/\//, '') === host
}

/**
 * Whether the page is looked at on the broker's own host. Behind a proxy there every request comes from this host; then its headers name another.
 *
 * @param clientHost where the connection comes from.
 */
export function isOnThisHost(clientHost: string, { host, origin, ...headers }: IncomingHttpHeaders): boolean {
  if (headers.forwarded !== undefined || headers['x-forwarded-for'] !== undefined) return false
  const named = [host, origin?.replace(/^https?:\/\//, '')].flatMap((each) => each ?? [])
  return [clientHost, ...named.map(hostName)].every(isLoopback)
}

/** `HOST[:PORT]` without its port and brackets. */
function hostName(host: string): string {
  return host
    .replace(/:\d*$/, '')
    .replace(/^\[(.*)\]$/, '$1')
    .toLowerCase()
}
