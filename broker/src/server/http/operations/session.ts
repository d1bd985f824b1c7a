/** Handlers for the caller's identity and for browser login and logout. */
import type { AccessOperations, Session } from '@stratalog/proto/http-api'
import { CLUSTER } from '../../../service/request-context.ts'
import { isRestrictedByAcls } from '../../../service/security/acl-restriction.ts'
import type { HandlerOptions, Handlers } from '../handlers.ts'
import { isReadOnly } from '../http-authenticator.ts'
import type { HttpCall } from '../http-call.ts'

/** Console features that depend on a permission, with the cluster operation that each requires. */
const PERMISSIONS = {
  'describe-cluster': 'describe',
  'alter-cluster': 'alter',
  'create-topics': 'create',
  'alter-cluster-configs': 'alter-configs',
} as const satisfies Partial<Record<Session['rights'][number], string>>

type SessionOperations = Pick<AccessOperations, 'describeSession' | 'logIn' | 'logOut'>

export function sessionHandlers({ services, authenticator, settings }: HandlerOptions): Handlers<SessionOperations> {
  const describe = (call: HttpCall): Session => {
    const { session } = call
    const isAllowed = (permission: keyof typeof PERMISSIONS): boolean =>
      services.access.allows(call, PERMISSIONS[permission], 'cluster', CLUSTER)
    const hasLoggedIn = (session?.mechanism ?? null) !== null
    return {
      user: session !== null && hasLoggedIn ? session.principal.name : null,
      mustLogIn: session === null,
      canLogIn: services.login.mechanismsFor(call.connection).includes('PLAIN'),
      endsAtMs: session?.endsAtMs ?? null,
      isReadOnly: isReadOnly(settings.console, call),
      isRestricted: session === null || isRestrictedByAcls(services.access, call),
      ...(session !== null && services.schemas.hasExternalRegistry && { usesExternalRegistry: true }),
      rights: session === null ? [] : (Object.keys(PERMISSIONS) as (keyof typeof PERMISSIONS)[]).filter(isAllowed),
    }
  }
  return {
    describeSession: describe,
    logIn: async (call, _, { user, password }) => {
      await authenticator.logIn(call, user, password)
      return describe(call)
    },
    logOut: async (call) => {
      await authenticator.logOut(call)
      return null
    },
  }
}
