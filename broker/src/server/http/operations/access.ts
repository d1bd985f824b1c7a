/** Handlers for users, ACLs, quotas and permission checks, and for the caller's identity, login and logout. */
import type { AccessOperations, Acl as JsonAcl, Quota, Session } from '@stratalog/proto/http-api'
import { CLUSTER } from '../../../service/request-context.ts'
import type { AclFilter } from '../../../service/security/acl-filter.ts'
import { isRestrictedByAcls } from '../../../service/security/acl-restriction.ts'
import type { NewAcl } from '../../../service/security/new-acl.ts'
import type { QuotaChange, QuotaEntity } from '../../../service/security/quota-api.ts'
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

const ALL_ACLS: AclFilter = {
  resourceType: null,
  pattern: null,
  name: null,
  principal: null,
  host: null,
  operation: null,
  permission: null,
}
/** One invalid change fails the whole request. */
const ATOMIC = { isAllOrNothing: true } as const

export function accessHandlers(options: HandlerOptions): Handlers<AccessOperations> {
  const { access, security } = options.services
  const { users, acls, quotas } = security
  return {
    ...sessionHandlers(options),
    listUsers: async (call) => ({
      users: (await users.list(call)).flatMap((each) =>
        'error' in each ? [] : { name: each.user, mechanisms: each.credentials.map(({ mechanism }) => mechanism) },
      ),
    }),
    setPassword: (call, { user, dryRun, replace }, { password }) =>
      users.setPassword(call, user, password, { validateOnly: dryRun, replace }),
    removeUser: async (call, { user, dryRun }) => {
      await users.remove(call, user, { validateOnly: dryRun })
    },
    listAcls: async (call) => ({ acls: (await acls.list(call, ALL_ACLS)).map(aclAsJson) }),
    createAcls: async (call, { dryRun }, body) => {
      const warnings: string[] = []
      const warn = (text: string): number => warnings.push(text)
      await acls.create(call, body.acls, aclOf, { ...ATOMIC, validateOnly: dryRun, warn })
      return { warnings }
    },
    deleteAcls: async (call, { dryRun }, body) => {
      const deleted = await acls.delete(call, body.acls, aclOf, { validateOnly: dryRun })
      return { acls: deleted.flatMap((each) => (each instanceof Error ? [] : each.map(aclAsJson))) }
    },
    checkAccess: (call, { principal, host, operation, resourceType, resourceName }) =>
      access.explain(call, { principal, address: host }, { operation, type: resourceType, name: resourceName }),
    listQuotas: async (call) => ({
      quotas: (await quotas.list(call, { names: {}, isStrict: false })).flatMap(({ entity, quotas: entityQuotas }) =>
        entityQuotas.map(({ key, value }) => ({ ...namesOf(entity), key, value })),
      ),
    }),
    changeQuotas: async (call, { dryRun }, body) => {
      await quotas.change(call, groupByEntity(body.quotas), (change) => change, { ...ATOMIC, validateOnly: dryRun })
    },
  }
}

function aclOf({ resourceName, ...acl }: JsonAcl): NewAcl {
  return { ...acl, name: resourceName }
}

function aclAsJson({ principal, host, permission, operation, resourceType, pattern, name }: NewAcl): JsonAcl {
  return { principal, host, permission, operation, resourceType, pattern, resourceName: name }
}

/** The name fields of a quota entity. A null name is the default entity; an absent field is not part of the entity. */
function namesOf({ user, clientId, address }: QuotaEntity): Pick<Quota, 'user' | 'clientId' | 'address'> {
  return {
    ...(user === undefined ? {} : { user }),
    ...(clientId === undefined ? {} : { clientId }),
    ...(address === undefined ? {} : { address }),
  }
}

function groupByEntity(quotas: readonly Quota[]): QuotaChange[] {
  const byEntity = Map.groupBy(quotas, (quota) => JSON.stringify(namesOf(quota)))
  return Array.from(byEntity.values(), (changes) => ({
    entity: namesOf(changes[0]!),
    quotas: changes.map(({ key, value }) => ({ key, value })),
  }))
}

function sessionHandlers({ services, authenticator, settings }: HandlerOptions) {
  const describe = (call: HttpCall): Session => {
    const { session } = call
    const isAllowed = (permission: keyof typeof PERMISSIONS): boolean =>
      services.access.allows(call, PERMISSIONS[permission], 'cluster', CLUSTER)
    // A subject counts as a topic.
    const mayChangeSchemas = (): boolean => services.access.allows(call, 'write', 'topic', null)
    const hasLoggedIn = (session?.mechanism ?? null) !== null
    return {
      user: session !== null && hasLoggedIn ? session.principal.name : null,
      mustLogIn: session === null,
      canLogIn: services.login.mechanismsFor(call.connection).includes('PLAIN'),
      endsAtMs: session?.endsAtMs ?? null,
      isReadOnly: isReadOnly(settings['console.mode'], call),
      isRestricted: session === null || isRestrictedByAcls(services.access, call),
      ...(session !== null && services.schemas.hasExternalRegistry && { usesExternalRegistry: true }),
      rights:
        session === null
          ? []
          : [
              ...(Object.keys(PERMISSIONS) as (keyof typeof PERMISSIONS)[]).filter(isAllowed),
              ...(mayChangeSchemas() ? ['change-schemas' as const] : []),
            ],
    }
  }
  return {
    describeSession: describe,
    logIn: async (call, _, { user, password }) => {
      await authenticator.logIn(call, user, password)
      return describe(call)
    },
    logOut: (call) => authenticator.logOut(call),
  } satisfies Partial<Handlers<AccessOperations>>
}
