/** DescribeAcls, CreateAcls and DeleteAcls. */
import {
  CreateAcls,
  type CreateAclsRequest,
  type CreateAclsResponse,
  DeleteAcls,
  type DeleteAclsRequest,
  type DeleteAclsResponse,
  DescribeAcls,
  type DescribeAclsRequest,
  type DescribeAclsResponse,
  type Draft,
} from '@stratalog/kafka'
import { ACL_OPERATIONS, ACL_PERMISSIONS, isStratalogError, PATTERN_TYPES, RESOURCE_TYPES } from '@stratalog/proto'
import { invalidField } from '../../../service/invalid-field.ts'
import type { AclApi } from '../../../service/security/acl-api.ts'
import type { AclFilter } from '../../../service/security/acl-filter.ts'
import type { NewAcl } from '../../../service/security/new-acl.ts'
import { requireCodeName, requireCodeNameOrWildcard } from '../../known-code.ts'
import { type KafkaContext, type KafkaHandler, kafkaHandler } from '../handler.ts'
import { errorFields, NO_ERROR, resultsOrError } from '../item-results.ts'

/** Kafka's code for a filter field that matches any value. */
const ANY = 1

export function aclHandlers(acls: AclApi): readonly KafkaHandler[] {
  return [
    kafkaHandler(DescribeAcls, [1, 3], (context, request) => describeAcls(acls, context, request)),
    kafkaHandler(CreateAcls, [1, 3], (context, request) => createAcls(acls, context, request)),
    kafkaHandler(DeleteAcls, [1, 3], (context, request) => deleteAcls(acls, context, request)),
  ]
}

async function describeAcls(
  acls: AclApi,
  context: KafkaContext,
  request: DescribeAclsRequest,
): Promise<Draft<DescribeAclsResponse>> {
  try {
    type Resource = DescribeAclsResponse['resources'][number]
    const resources = new Map<string, Omit<Resource, 'acls'> & { readonly acls: Resource['acls'][number][] }>()
    for (const acl of await acls.list(context, filterOf(request))) {
      const { resourceType, resourceName, patternType, ...entry } = aclMessage(acl)
      const key = `${resourceType} ${patternType} ${resourceName}`
      const resource = resources.get(key) ?? { resourceType, resourceName, patternType, acls: [] }
      resource.acls.push(entry)
      resources.set(key, resource)
    }
    return { errorMessage: null, resources: [...resources.values()] }
  } catch (error) {
    if (!isStratalogError(error)) throw error
    return errorFields(error)
  }
}

async function createAcls(
  acls: AclApi,
  context: KafkaContext,
  { creations }: CreateAclsRequest,
): Promise<Draft<CreateAclsResponse>> {
  const errors = await resultsOrError(creations, () => acls.create(context, creations, newAclOf))
  return { results: errors.map((error) => (error === null ? NO_ERROR : errorFields(error))) }
}

async function deleteAcls(
  acls: AclApi,
  context: KafkaContext,
  { filters }: DeleteAclsRequest,
): Promise<Draft<DeleteAclsResponse>> {
  const results = await resultsOrError(filters, () => acls.delete(context, filters, filterOf))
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

function filterOf(filter: DescribeAclsRequest | DeleteAclsRequest['filters'][number]): AclFilter {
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
