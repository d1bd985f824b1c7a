/**
 * Lists the clients that `tls = required` or `auth = required` would reject, for an operator who plans to enable them.
 */
import { hostOf } from '../../config/host-port.ts'
import type { ClientConnection } from '../../service/request-context.ts'

interface SecurityModes {
  readonly tls: 'off' | 'optional' | 'required'
  readonly auth: 'off' | 'optional' | 'required'
}

const ADDRESSES_MAX = 5

/**
 * Returns one notice for each optional mode that some clients do not use yet. The notices have no final period.
 * @param connections the connections whose protocol is identified.
 */
export function unmigratedClientNotices(
  { tls, auth }: SecurityModes,
  connections: readonly ClientConnection[],
): string[] {
  const plaintext = tls === 'optional' ? connections.filter(({ isEncrypted }) => !isEncrypted) : []
  const unauthenticated = auth === 'optional' ? connections.filter(({ hasNoLogin }) => hasNoLogin) : []
  return [
    ...(plaintext.length === 0 ? [] : [`tls = optional: clients connected without TLS: ${addressesOf(plaintext)}`]),
    ...(unauthenticated.length === 0
      ? []
      : [`auth = optional: clients connected without authentication: ${addressesOf(unauthenticated)}`]),
  ]
}

function addressesOf(connections: readonly ClientConnection[]): string {
  const hosts = connections.map(({ clientAddress }) => hostOf(clientAddress))
  const distinctHosts = [...new Set(hosts)].toSorted()
  const omittedCount = distinctHosts.length - ADDRESSES_MAX
  return `${distinctHosts.slice(0, ADDRESSES_MAX).join(', ')}${omittedCount > 0 ? ` and ${omittedCount} more` : ''}`
}
