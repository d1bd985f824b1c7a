/** Handlers for users, ACLs, quotas and permission checks. */
import type { AccessOperations, Acl as JsonAcl, Quota } from '@stratalog/proto/http-api'
import type { AclFilter } from '../../../service/security/acl-filter.ts'
import type { NewAcl } from '../../../service/security/new-acl.ts'
import type { QuotaChange, QuotaEntity } from '../../../service/security/quota-api.ts'
import type { HandlerOptions, Handlers } from '../handlers.ts'

type SessionOperations = 'describeSession' | 'logIn' | 'logOut'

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

export function accessHandlers({ services }: HandlerOptions): Omit<Handlers<AccessOperations>, SessionOperations> {
  const { access, security } = services
  const { users, acls, quotas } = security
  return {
    listUsers: async (call) => ({
      users: (await users.list(call)).flatMap((each) =>
        'error' in each ? [] : { name: each.user, mechanisms: each.credentials.map(({ mechanism }) => mechanism) },
      ),
    }),
    setPassword: async (call, { user, dryRun }, { password }) => {
      await users.setPassword(call, user, password, dryRun)
      return null
    },
    removeUser: async (call, { user, dryRun }) => {
      await users.remove(call, user, { validateOnly: dryRun })
      return null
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
      return null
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
  const changes = new Map<string, { entity: QuotaEntity; quotas: QuotaChange['quotas'][number][] }>()
  for (const quota of quotas) {
    const entity = namesOf(quota)
    const key = JSON.stringify(entity)
    const change = changes.get(key) ?? { entity, quotas: [] }
    change.quotas.push({ key: quota.key, value: quota.value })
    changes.set(key, change)
  }
  return [...changes.values()]
}
