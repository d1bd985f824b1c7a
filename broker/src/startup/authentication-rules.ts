/** Sets up authentication at startup: the rules from the settings, and the first super user's password. */

import { readFile } from 'node:fs/promises'
import { messageOf } from '@stratalog/proto'
import { clientListeners, type ListenerSettings } from '../config/listener-security.ts'
import type { SecuritySettings } from '../config/security-settings.ts'
import type { SecurityImage, SecurityRecord } from '../metadata/security-image.ts'
import { StartupError } from '../runtime/startup-error.ts'
import type { Mechanism } from '../security/sasl-exchange.ts'
import { readTokenKeySource } from '../security/token-key-source.ts'
import { newCredential } from '../security/user-passwords.ts'
import type { AuthenticationRules } from '../service/security/authentication-api.ts'

/** Errors: StartupError CONFIG_INVALID. */
export function authenticationRules(settings: SecuritySettings): AuthenticationRules {
  return {
    auth: settings.auth,
    mechanisms: settings['sasl.enabled.mechanisms'].split(',') as Mechanism[],
    sessionMsMax: settings['connections.max.reauth.ms'],
    failureDelayMs: settings['connection.failed.authentication.delay.ms'],
    tokens: settings.auth === 'off' ? null : tokenRules(settings),
  }
}

function tokenRules(settings: SecuritySettings): AuthenticationRules['tokens'] {
  const jwksUrl = settings['sasl.oauthbearer.jwks.endpoint.url']
  if (jwksUrl === '') return null
  const issuer = settings['sasl.oauthbearer.expected.issuer']
  const audience = settings['sasl.oauthbearer.expected.audience']
  if (issuer === '' || audience === '') {
    const text = 'tokens need sasl.oauthbearer.expected.issuer and sasl.oauthbearer.expected.audience'
    throw new StartupError('CONFIG_INVALID', `${text}; otherwise tokens for other services would be accepted`)
  }
  return {
    issuer,
    audiences: audience.split(','),
    userClaim: settings['sasl.oauthbearer.sub.claim.name'],
    clockSkewMs: settings['sasl.oauthbearer.clock.skew.seconds'] * 1000,
    refreshMs: settings['sasl.oauthbearer.jwks.endpoint.refresh.ms'],
    readKeys: () => readTokenKeySource(jwksUrl),
  }
}

export interface ClusterSecurity {
  readonly security: SecurityImage
  change(records: readonly SecurityRecord[]): Promise<void>
}

/**
 * Sets the first super user's password if that user has none. Refuses to start if no user could manage the cluster.
 *
 * Errors: StartupError CONFIG_INVALID.
 */
export async function prepareAuthentication(
  settings: SecuritySettings & ListenerSettings,
  cluster: ClusterSecurity,
): Promise<void> {
  const superUsers = settings['super.users'].split(';').map((name) => name.slice('User:'.length))
  const users = new Set(Array.from(cluster.security.credentials.values(), ({ user }) => user))
  const file = settings['super.password.file']
  const [firstSuperUser = ''] = superUsers
  if (file !== '' && !users.has(firstSuperUser)) {
    if (firstSuperUser === '')
      throw new StartupError('CONFIG_INVALID', 'super.password.file needs a user in super.users')
    await cluster.change(await credentialsOf(firstSuperUser, await readPassword(file)))
    users.add(firstSuperUser)
  }
  if (settings.authorization === 'on' && !canAnyUserManage(settings, cluster.security)) {
    const text = 'authorization=on would leave no user able to manage the cluster: no ACL allows altering it'
    throw new StartupError('CONFIG_INVALID', `${text}. Set super.users=User:admin`)
  }
  const acceptsCertificates = settings.tls !== 'off' && settings['tls.client.certificates'] !== 'none'
  const hasOpenListener = clientListeners(settings).some(({ security }) => security?.requiresCredentials === false)
  if (settings.auth !== 'required' || acceptsCertificates || hasOpenListener) return
  if (settings['sasl.oauthbearer.jwks.endpoint.url'] !== '' || superUsers.some((name) => users.has(name))) return
  const text = 'auth=required would lock out all users: none of super.users has a password'
  throw new StartupError('CONFIG_INVALID', `${text}. Set super.users=User:admin and super.password.file`)
}

function canAnyUserManage(settings: SecuritySettings, { acls }: SecurityImage): boolean {
  if (settings['super.users'] !== '' || settings['allow.everyone.if.no.acl.found']) return true
  return [...acls.values()].some(({ resourceType, operation, permission }) => {
    return resourceType === 'cluster' && permission === 'allow' && (operation === 'alter' || operation === 'all')
  })
}

async function readPassword(file: string): Promise<string> {
  let text: string
  try {
    text = await readFile(file, 'utf8')
  } catch (cause) {
    throw new StartupError('CONFIG_INVALID', `super.password.file cannot be read: ${messageOf(cause)}`, { cause })
  }
  const password = text.replace(/\r?\n$/, '')
  if (password === '') throw new StartupError('CONFIG_INVALID', `super.password.file ${file} is empty`)
  return password
}

async function credentialsOf(user: string, password: string): Promise<SecurityRecord[]> {
  const mechanisms = ['SCRAM-SHA-256', 'SCRAM-SHA-512'] as const
  const credentials = mechanisms.map((mechanism) => newCredential(user, mechanism, password))
  return (await Promise.all(credentials)).map((credential) => ({ type: 'credential-set', ...credential }))
}
