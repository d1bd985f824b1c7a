/** Warns when passwords or tokens are sent over the network without encryption. */
import { type BrokerAddress, formatAddress } from '../connection/address.ts'
import type { Notices } from '../notices.ts'
import type { ResolvedClientOptions } from '../options.ts'

export function warnOfPlainLogin({ bootstrap, login, tls }: ResolvedClientOptions, notices: Notices): void {
  const distant = bootstrap.find((broker) => !isLoopback(broker))
  if (login === null || tls !== null || distant === undefined) return
  notices.report({
    code: 'LOGIN_NOT_ENCRYPTED',
    message: `the login at ${formatAddress(distant)} is not encrypted: anyone on the network path can read the credentials`,
    hint: 'Enable tls on the brokers, and set the client option tls.',
  })
}

export function isLoopback({ host }: BrokerAddress): boolean {
  return host === 'localhost' || host === '::1' || /^127\.[\d.]+$/.test(host)
}
