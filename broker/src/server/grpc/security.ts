/** The part of the Admin service that manages users, ACLs and quotas. */
import {
  ACL_OPERATIONS,
  ACL_PERMISSIONS,
  AdminService,
  isStratalogError,
  PATTERN_TYPES,
  RESOURCE_TYPES,
  SCRAM_MECHANISMS,
  stratalog,
} from '@stratalog/proto'
import { invalidField } from '../../service/invalid-field.ts'
import type { AclApi } from '../../service/security/acl-api.ts'
import type { AclFilter } from '../../service/security/acl-filter.ts'
import type { NewAcl } from '../../service/security/new-acl.ts'
import type { QuotaApi, QuotaEntity } from '../../service/security/quota-api.ts'
import type { SecurityApi } from '../../service/security/security-api.ts'
import type { Credential, UserApi, UserChange } from '../../service/security/user-api.ts'
import { requireCodeName, requireCodeNameOrWildcard } from '../known-code.ts'
import type { GrpcServer } from './grpc-server.ts'

const UNSPECIFIED = 0

export function bindSecurity(server: GrpcServer, { acls, users, quotas }: SecurityApi): void {
  bindUsers(server, users)
  bindAcls(server, acls)
  bindQuotas(server, quotas)
}

function bindUsers(server: GrpcServer, users: UserApi): void {
  server.unary(AdminService.setPassword, async (request, context) => {
    const { validateOnly, commandId } = request
    await users.change(context, [request], passwordChange, { isAllOrNothing: true, validateOnly, commandId })
  })
  server.unary(AdminService.removeUser, ({ user, validateOnly, commandId }, context) =>
    users.remove(context, user, { validateOnly, commandId }),
  )
  server.unary(AdminService.listUsers, async (request, context) => {
    const described = await users.list(context, request.users)
    return {
      users: described.map((each) => {
        if ('error' in each) throw each.error
        return { name: each.user, mechanisms: each.credentials.map(({ mechanism }) => SCRAM_MECHANISMS[mechanism]) }
      }),
    }
  })
  server.unary(AdminService.exportUsers, async (_, context) => {
    const exported = await users.export(context)
    return { users: Array.from(exported, ([name, each]) => ({ name, verifiers: each.map(verifierMessage) })) }
  })
}

function bindAcls(server: GrpcServer, acls: AclApi): void {
  server.unary(AdminService.createAcls, async (request, context) => {
    const { validateOnly, commandId, allowUnenforced } = request
    const warnings: string[] = []
    const warn = (text: string): void => void warnings.push(text)
    await acls.create(context, request.acls, newAclOf, {
      isAllOrNothing: true,
      validateOnly,
      commandId,
      warn,
      allowUnenforced,
    })
    return { warnings }
  })
  server.unary(AdminService.deleteAcls, async ({ filters, validateOnly, commandId }, context) => {
    // Parse all filters first, so that an invalid one fails the call before anything is deleted.
    const parsedFilters = filters.map(filterOf)
    if (parsedFilters.some((filter) => Object.values(filter).every((value) => value === null))) {
      throw invalidField('filters', 'an empty filter would delete every ACL; specify which ACLs to delete')
    }
    const deleted = await acls.delete(context, parsedFilters, (filter) => filter, { validateOnly, commandId })
    const deletedAcls = deleted.flatMap((each) => (isStratalogError(each) ? [] : each))
    return { acls: [...new Set(deletedAcls)].map(aclMessage) }
  })
  server.unary(AdminService.listAcls, async ({ filter }, context) => {
    return { acls: (await acls.list(context, filterOf(filter ?? stratalog.v1.AclFilter.create()))).map(aclMessage) }
  })
}

function bindQuotas(server: GrpcServer, quotas: QuotaApi): void {
  server.unary(AdminService.setQuotas, async (request, context) => {
    const { entity, set, unset, validateOnly, commandId } = request
    const changes = [
      ...Object.entries(set).map(([key, value]) => ({ key, value })),
      ...unset.map((key) => ({ key, value: null })),
    ]
    const change = { entity: entityOf(entity ?? {}), quotas: changes }
    await quotas.change(context, [change], (each) => each, { isAllOrNothing: true, validateOnly, commandId })
  })
  server.unary(AdminService.listQuotas, async (_, context) => {
    const entities = await quotas.list(context, { names: {}, isStrict: false })
    return {
      entities: entities.map(({ entity, quotas }) => ({
        entity: entityMessage(entity),
        quotas: Object.fromEntries(quotas.map(({ key, value }) => [key, value])),
      })),
    }
  })
}

function passwordChange({ user, verifiers }: stratalog.v1.SetPasswordRequest): UserChange {
  if (verifiers.length === 0) throw invalidField('verifiers', 'verifiers is empty; a password needs at least one')
  const credentials = verifiers.map(({ mechanism, iterations, salt, storedKey, serverKey }) => ({
    mechanism: requireCodeName('mechanism', SCRAM_MECHANISMS, mechanism),
    verifier: {
      iterations,
      salt: Buffer.from(salt),
      storedKey: Buffer.from(storedKey),
      serverKey: Buffer.from(serverKey),
    },
  }))
  return { user, credentials }
}

function verifierMessage(credential: Credential): stratalog.v1.PasswordVerifier.$Properties {
  const { mechanism, iterations, salt, storedKey, serverKey } = credential
  return {
    mechanism: SCRAM_MECHANISMS[mechanism],
    iterations,
    salt: Buffer.from(salt, 'base64'),
    storedKey: Buffer.from(storedKey, 'base64'),
    serverKey: Buffer.from(serverKey, 'base64'),
  }
}

function newAclOf(acl: stratalog.v1.Acl): NewAcl {
  const pattern = requireCodeNameOrWildcard(UNSPECIFIED, 'pattern_type', PATTERN_TYPES, acl.patternType) ?? 'literal'
  if (pattern === 'match') throw invalidField('pattern_type', 'an ACL is literal or prefixed; match is for filters')
  return {
    resourceType: requireCodeName('resource_type', RESOURCE_TYPES, acl.resourceType),
    pattern,
    name: acl.resourceName,
    principal: acl.principal,
    host: acl.host || '*',
    operation: requireCodeName('operation', ACL_OPERATIONS, acl.operation),
    permission: requireCodeNameOrWildcard(UNSPECIFIED, 'permission', ACL_PERMISSIONS, acl.permission) ?? 'allow',
  }
}

function filterOf(filter: stratalog.v1.AclFilter): AclFilter {
  const { resourceType, patternType, operation, permission } = filter
  return {
    resourceType: requireCodeNameOrWildcard(UNSPECIFIED, 'resource_type', RESOURCE_TYPES, resourceType),
    pattern: requireCodeNameOrWildcard(UNSPECIFIED, 'pattern_type', PATTERN_TYPES, patternType),
    name: filter.resourceName,
    principal: filter.principal,
    host: filter.host,
    operation: requireCodeNameOrWildcard(UNSPECIFIED, 'operation', ACL_OPERATIONS, operation),
    permission: requireCodeNameOrWildcard(UNSPECIFIED, 'permission', ACL_PERMISSIONS, permission),
  }
}

function aclMessage(acl: NewAcl): stratalog.v1.Acl.$Properties {
  return {
    resourceType: RESOURCE_TYPES[acl.resourceType],
    patternType: PATTERN_TYPES[acl.pattern],
    resourceName: acl.name,
    principal: acl.principal,
    host: acl.host,
    operation: ACL_OPERATIONS[acl.operation],
    permission: ACL_PERMISSIONS[acl.permission],
  }
}

/** An empty name is the default entity; an absent name means that the entity has no such component. */
function entityOf({ user, clientId, ip }: stratalog.v1.QuotaEntity.$Properties): QuotaEntity {
  return {
    ...(typeof user === 'string' ? { user: user || null } : {}),
    ...(typeof clientId === 'string' ? { clientId: clientId || null } : {}),
    ...(typeof ip === 'string' ? { address: ip || null } : {}),
  }
}

function entityMessage({ user, clientId, address }: QuotaEntity): stratalog.v1.QuotaEntity.$Properties {
  return {
    ...(user === undefined ? {} : { user: user ?? '' }),
    ...(clientId === undefined ? {} : { clientId: clientId ?? '' }),
    ...(address === undefined ? {} : { ip: address ?? '' }),
  }
}
