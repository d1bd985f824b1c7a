/** The requests that describe and change ACLs, SCRAM credentials and client quotas. */

import {
  AlterClientQuotas,
  type AlterClientQuotasRequest,
  type AlterClientQuotasResponse,
  AlterUserScramCredentials,
  type AlterUserScramCredentialsRequest,
  type AlterUserScramCredentialsResponse,
  CreateAcls,
  type CreateAclsRequest,
  type CreateAclsResponse,
  DeleteAcls,
  type DeleteAclsRequest,
  type DeleteAclsResponse,
  DescribeAcls,
  type DescribeAclsRequest,
  type DescribeAclsResponse,
  DescribeClientQuotas,
  type DescribeClientQuotasRequest,
  type DescribeClientQuotasResponse,
  DescribeUserScramCredentials,
  type DescribeUserScramCredentialsRequest,
  type DescribeUserScramCredentialsResponse,
  type Draft,
  KAFKA_ERRORS,
} from '@stratalog/kafka'
import {
  ACL_OPERATIONS,
  ACL_PERMISSIONS,
  isStratalogError,
  nameOfCode,
  PATTERN_TYPES,
  RESOURCE_TYPES,
  SCRAM_MECHANISMS,
  StratalogError,
} from '@stratalog/proto'
import { resultOrError } from '../../../runtime/result-or-error.ts'
import { invalidField } from '../../../service/invalid-field.ts'
import type { AclApi } from '../../../service/security/acl-api.ts'
import type { AclFilter } from '../../../service/security/acl-filter.ts'
import type { NewAcl } from '../../../service/security/new-acl.ts'
import type { QuotaApi, QuotaChange, QuotaEntity, QuotaFilter } from '../../../service/security/quota-api.ts'
import type { SecurityApi } from '../../../service/security/security-api.ts'
import { type ScramMechanism, type UserApi, verifierOfSaltedPassword } from '../../../service/security/user-api.ts'
import { requireCodeName, requireCodeNameOrWildcard } from '../../known-code.ts'
import { type KafkaContext, type KafkaHandler, kafkaHandler } from '../handler.ts'
import { errorFields, NO_ERROR, outcomeFields, resultsOrError } from '../item-results.ts'

/** Maps Kafka's entity types to the fields of a quota entity. */
const ENTITY_FIELDS: ReadonlyMap<string, keyof QuotaEntity> = new Map([
  ['user', 'user'],
  ['client-id', 'clientId'],
  ['ip', 'address'],
])

type EntityMessage = AlterClientQuotasRequest['entries'][number]['entity']

/** Kafka's match types for a filter component: an exact name, the default entity, or any name. */
const MATCH_EXACT = 0
const MATCH_DEFAULT = 1
const MATCH_ANY = 2

type Alteration =
  AlterUserScramCredentialsRequest['deletions'][number] | AlterUserScramCredentialsRequest['upsertions'][number]

/** Kafka's code for a filter field that matches any value. */
const ANY = 1

export function securityHandlers({ acls, users, quotas }: SecurityApi): readonly KafkaHandler[] {
  return [
    kafkaHandler(DescribeAcls, [1, 3], (context, request) => describeAcls(acls, context, request)),
    kafkaHandler(CreateAcls, [1, 3], (context, request) => createAcls(acls, context, request)),
    kafkaHandler(DeleteAcls, [1, 3], (context, request) => deleteAcls(acls, context, request)),
    kafkaHandler(DescribeUserScramCredentials, [0, 0], (context, request) => describeUsers(users, context, request)),
    kafkaHandler(AlterUserScramCredentials, [0, 0], (context, request) => alterUsers(users, context, request)),
    kafkaHandler(DescribeClientQuotas, [0, 1], (context, request) => describeQuotas(quotas, context, request)),
    kafkaHandler(AlterClientQuotas, [0, 1], (context, request) => alterQuotas(quotas, context, request)),
  ]
}

async function describeAcls(
  acls: AclApi,
  context: KafkaContext,
  request: DescribeAclsRequest,
): Promise<Draft<DescribeAclsResponse>> {
  const found = await resultOrError(() => acls.list(context, aclFilterOf(request)))
  if (isStratalogError(found)) return errorFields(found)
  type Resource = DescribeAclsResponse['resources'][number]
  const resources = new Map<string, Omit<Resource, 'acls'> & { readonly acls: Resource['acls'][number][] }>()
  for (const acl of found) {
    const { resourceType, resourceName, patternType, ...entry } = aclMessage(acl)
    const key = `${resourceType} ${patternType} ${resourceName}`
    resources.getOrInsert(key, { resourceType, resourceName, patternType, acls: [] }).acls.push(entry)
  }
  return { errorMessage: null, resources: [...resources.values()] }
}

async function createAcls(
  acls: AclApi,
  context: KafkaContext,
  { creations }: CreateAclsRequest,
): Promise<Draft<CreateAclsResponse>> {
  const errors = await resultsOrError(creations, () => acls.create(context, creations, newAclOf))
  return { results: errors.map(outcomeFields) }
}

async function deleteAcls(
  acls: AclApi,
  context: KafkaContext,
  { filters }: DeleteAclsRequest,
): Promise<Draft<DeleteAclsResponse>> {
  const results = await resultsOrError(filters, () => acls.delete(context, filters, aclFilterOf))
  return {
    filterResults: results.map((result) => {
      if (isStratalogError(result)) return errorFields(result)
      return { ...NO_ERROR, matchingAcls: result.map((acl) => ({ ...NO_ERROR, ...aclMessage(acl) })) }
    }),
  }
}

type AclMessage = Omit<
  DeleteAclsResponse['filterResults'][number]['matchingAcls'][number],
  'errorCode' | 'errorMessage'
>

function newAclOf(creation: CreateAclsRequest['creations'][number]): NewAcl {
  const { resourceType, resourceName: name, resourcePatternType, principal, host, operation, permissionType } = creation
  const pattern = requireCodeName('resource_pattern_type', PATTERN_TYPES, resourcePatternType)
  if (pattern === 'match') throw invalidField('resource_pattern_type', 'an ACL is literal or prefixed')
  return {
    resourceType: requireCodeName('resource_type', RESOURCE_TYPES, resourceType),
    pattern,
    name,
    principal,
    host,
    operation: requireCodeName('operation', ACL_OPERATIONS, operation),
    permission: requireCodeName('permission_type', ACL_PERMISSIONS, permissionType),
  }
}

function aclFilterOf(filter: DescribeAclsRequest | DeleteAclsRequest['filters'][number]): AclFilter {
  const { resourceTypeFilter, patternTypeFilter, operation, permissionType } = filter
  return {
    resourceType: requireCodeNameOrWildcard(ANY, 'resource_type_filter', RESOURCE_TYPES, resourceTypeFilter),
    pattern: requireCodeNameOrWildcard(ANY, 'pattern_type_filter', PATTERN_TYPES, patternTypeFilter),
    name: filter.resourceNameFilter,
    principal: filter.principalFilter,
    host: filter.hostFilter,
    operation: requireCodeNameOrWildcard(ANY, 'operation', ACL_OPERATIONS, operation),
    permission: requireCodeNameOrWildcard(ANY, 'permission_type', ACL_PERMISSIONS, permissionType),
  }
}

function aclMessage({ resourceType, pattern, name, principal, host, operation, permission }: NewAcl): AclMessage {
  return {
    resourceType: RESOURCE_TYPES[resourceType],
    resourceName: name,
    patternType: PATTERN_TYPES[pattern],
    principal,
    host,
    operation: ACL_OPERATIONS[operation],
    permissionType: ACL_PERMISSIONS[permission],
  }
}

async function describeUsers(
  users: UserApi,
  context: KafkaContext,
  request: DescribeUserScramCredentialsRequest,
): Promise<Draft<DescribeUserScramCredentialsResponse>> {
  const names = (request.users ?? []).map(({ name }) => name)
  const found = await resultOrError(() => users.list(context, names))
  if (isStratalogError(found)) return errorFields(found)
  const results = found.map((each) => {
    if ('error' in each) return { user: each.user, ...errorFields(each.error) }
    const credentialInfos = each.credentials.map(({ mechanism, iterations }) => {
      return { mechanism: SCRAM_MECHANISMS[mechanism], iterations }
    })
    return { user: each.user, ...NO_ERROR, credentialInfos }
  })
  return { errorMessage: null, results }
}

/** Returns one result per user, even if a request changes that user's credentials for both SCRAM mechanisms. */
async function alterUsers(
  users: UserApi,
  context: KafkaContext,
  { deletions, upsertions }: AlterUserScramCredentialsRequest,
): Promise<Draft<AlterUserScramCredentialsResponse>> {
  const byUser = Map.groupBy([...deletions, ...upsertions], ({ name }) => name)
  const names = [...byUser.keys()]
  const errors = await resultsOrError(names, () =>
    users.change(context, [...byUser], ([user, alterations]) => {
      return { user, credentials: alterations.map(credentialChange) }
    }),
  )
  return { results: errors.map((error, index) => ({ user: names[index]!, ...outcomeFields(error) })) }
}

function credentialChange(alteration: Alteration) {
  const mechanism = mechanismOf(alteration.mechanism)
  if (!('saltedPassword' in alteration)) return { mechanism, verifier: null }
  const salt = Buffer.from(alteration.salt)
  const saltedPassword = Buffer.from(alteration.saltedPassword)
  return {
    mechanism,
    verifier: verifierOfSaltedPassword(mechanism, saltedPassword, { salt, iterations: alteration.iterations }),
  }
}

function mechanismOf(code: number): ScramMechanism {
  const mechanism = nameOfCode(SCRAM_MECHANISMS, code)
  if (mechanism === null) throw new StratalogError('UNSUPPORTED_SASL_MECHANISM', `mechanism ${code} is not supported`)
  return mechanism
}

async function describeQuotas(
  quotas: QuotaApi,
  context: KafkaContext,
  request: DescribeClientQuotasRequest,
): Promise<Draft<DescribeClientQuotasResponse>> {
  const unknownComponent = request.components.find(
    ({ entityType }) => entityType !== '' && !ENTITY_FIELDS.has(entityType),
  )
  if (unknownComponent !== undefined) {
    const errorMessage = `quotas are not supported for ${JSON.stringify(unknownComponent.entityType)}`
    return { errorCode: KAFKA_ERRORS.UNSUPPORTED_VERSION, errorMessage, entries: null }
  }
  const found = await resultOrError(() => quotas.list(context, quotaFilterOf(request)))
  if (isStratalogError(found)) return { ...errorFields(found), entries: null }
  const entries = found.map((each) => ({ entity: entityMessage(each.entity), values: each.quotas }))
  return { errorMessage: null, entries }
}

async function alterQuotas(
  quotas: QuotaApi,
  context: KafkaContext,
  { entries, validateOnly }: AlterClientQuotasRequest,
): Promise<Draft<AlterClientQuotasResponse>> {
  const errors = await resultsOrError(entries, () => quotas.change(context, entries, quotaChangeOf, { validateOnly }))
  return { entries: errors.map((error, index) => ({ ...outcomeFields(error), entity: entries[index]!.entity })) }
}

function quotaChangeOf({ entity, ops }: AlterClientQuotasRequest['entries'][number]): QuotaChange {
  const quotas = ops.map(({ key, value, remove }) => ({ key, value: remove ? null : value }))
  return { entity: entityOf(entity), quotas }
}

function entityOf(parts: EntityMessage): QuotaEntity {
  const entity: { -readonly [Field in keyof QuotaEntity]: QuotaEntity[Field] } = {}
  for (const { entityType, entityName } of parts) entity[fieldOf(entityType, entity)] = entityName
  return entity
}

function entityMessage(entity: QuotaEntity): EntityMessage {
  return [...ENTITY_FIELDS].flatMap(([entityType, field]) => {
    const entityName = entity[field]
    return entityName === undefined ? [] : [{ entityType, entityName }]
  })
}

function quotaFilterOf({ components, strict }: DescribeClientQuotasRequest): QuotaFilter {
  const names: { -readonly [Field in keyof QuotaFilter['names']]: QuotaFilter['names'][Field] } = {}
  for (const { entityType, matchType, match } of components) {
    if (matchType < MATCH_EXACT || matchType > MATCH_ANY) {
      throw invalidField('match_type', `match_type is ${matchType}; it must be 0, 1 or 2`)
    }
    if ((matchType === MATCH_EXACT) !== (match !== null)) {
      throw invalidField('match', 'match must be set if and only if match_type is 0')
    }
    names[fieldOf(entityType, names)] =
      matchType === MATCH_ANY ? 'any' : { name: matchType === MATCH_DEFAULT ? null : match }
  }
  if (names.address !== undefined && (names.user !== undefined || names.clientId !== undefined)) {
    throw invalidField('components', 'ip cannot be combined with user or client-id')
  }
  return { names, isStrict: strict }
}

/** The entity field for a Kafka entity type. Errors: INVALID_REQUEST if the type is unknown or already in `seen`. */
function fieldOf(entityType: string, seen: object): keyof QuotaEntity {
  const field = ENTITY_FIELDS.get(entityType)
  if (field === undefined) {
    const text = `entity_type is ${JSON.stringify(entityType)}; it must be ${[...ENTITY_FIELDS.keys()].join(', ')}`
    throw invalidField('entity_type', text)
  }
  if (Object.hasOwn(seen, field)) throw invalidField('entity_type', `duplicate entity type ${entityType}`)
  return field
}
