/** Warns when passwords or tokens are sent over the network without encryption. */
import { isLoopbackHost } from '@stratalog/proto'
import { formatAddress } from '../connection/address.ts'
import type { Notices } from '../notices.ts'
import type { ResolvedClientOptions } from '../options.ts'

export function warnOfUnencryptedCredentials({ bootstrap, login, tls }: ResolvedClientOptions, notices: Notices): void {
  const remote = bootstrap.find(({ host }) => !isLoopbackHost(host))
  if (login === null || tls !== null || remote === undefined) return
  notices.report({
    code: 'LOGIN_NOT_ENCRYPTED',
    message: `the login at ${formatAddress(remote)} is not encrypted: anyone on the network path can read the credentials`,
    hint: 'Enable tls on the brokers, and set the client option tls.',
  })
}
