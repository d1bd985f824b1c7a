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
 * Returns notices without a final period.
 * @param connections those whose protocol is identified.
 */
export function unmigratedClientNotices(
  { tls, auth }: SecurityModes,
  connections: readonly ClientConnection[],
): string[] {
  const plain = tls === 'optional' ? connections.filter(({ isEncrypted }) => !isEncrypted) : []
  const unknown = auth === 'optional' ? connections.filter(({ hasNoLogin }) => hasNoLogin) : []
  return [
    ...(plain.length === 0 ? [] : [`tls = optional: clients connected without TLS: ${addressesOf(plain)}`]),
    ...(unknown.length === 0
      ? []
      : [`auth = optional: clients connected without authentication: ${addressesOf(unknown)}`]),
  ]
}

function addressesOf(connections: readonly ClientConnection[]): string {
  const hosts = connections.map(({ clientAddress }) => hostOf(clientAddress))
  const different = [...new Set(hosts)].toSorted()
  const more = different.length - ADDRESSES_MAX
  return `${different.slice(0, ADDRESSES_MAX).join(', ')}${more > 0 ? ` and ${more} more` : ''}`
}
