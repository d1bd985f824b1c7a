/** Converts the options of `stratalog acl` into ACLs and filters. Pure. */
import type { AclFilter, AclOperation, NewAcl, ResourceType } from '@stratalog/client'
import { usageError } from '../../diagnostics/command-error.ts'
import type { Switches } from '../output/printer.ts'

export interface ResourceOptions extends Switches<'cluster' | 'prefix'> {
  readonly topic?: readonly string[]
  readonly group?: readonly string[]
  readonly transactionalId?: readonly string[]
}

export interface NewAclOptions extends ResourceOptions, Switches<'producer' | 'consumer'> {
  readonly allow?: readonly string[]
  readonly deny?: readonly string[]
  readonly operation?: readonly AclOperation[]
  readonly host?: readonly string[]
}

export interface FilterOptions extends ResourceOptions {
  readonly user?: readonly string[]
  readonly operation?: readonly AclOperation[]
  readonly permission?: 'allow' | 'deny'
  readonly host?: string
}

interface Resource {
  readonly resourceType: ResourceType
  readonly name: string
}

/** The operations that `--producer` or `--consumer` allows on each type of resource. */
type Shortcut = Readonly<Partial<Record<ResourceType, readonly AclOperation[]>>>

/** The same operations as in `kafka-acls`. */
const PRODUCER: Shortcut = { topic: ['write', 'describe', 'create'], 'transactional-id': ['write', 'describe'] }
const CONSUMER: Shortcut = { topic: ['read', 'describe'], group: ['read'] }
const CLUSTER_RESOURCE_NAME = 'kafka-cluster'

/** Returns the ACLs to create. Errors: USAGE if the options lack a user, a resource or an operation. */
export function newAcls(options: NewAclOptions): NewAcl[] {
  const { allow = [], deny = [], operation = [], producer, consumer, host = ['*'] } = options
  const users = [
    ...allow.map((user) => ({ principal: principalOf(user), permission: 'allow' as const })),
    ...deny.map((user) => ({ principal: principalOf(user), permission: 'deny' as const })),
  ]
  if (users.length === 0) throw usageError('no user given', 'give --allow USER or --deny USER')
  const resources = resourcesOf(options)
  if (resources.length === 0) {
    throw usageError('no resource given', 'give --topic, --group, --transactional-id or --cluster')
  }
  const shortcuts = [...(producer ? [PRODUCER] : []), ...(consumer ? [CONSUMER] : [])]
  if (operation.length === 0 && shortcuts.length === 0) {
    throw usageError('no operation given', 'give --operation, --producer or --consumer')
  }
  checkShortcuts(options, resources)
  const pattern = options.prefix ? 'prefixed' : 'literal'
  return resources.flatMap(({ resourceType, name }) => {
    const operations = new Set([...operation, ...shortcuts.flatMap((shortcut) => shortcut[resourceType] ?? [])])
    // The cluster resource has a fixed name, so `--prefix` does not apply to it.
    const resourcePattern = { resourceType, name, pattern: resourceType === 'cluster' ? 'literal' : pattern } as const
    return users.flatMap((user) =>
      host.flatMap((address) =>
        Array.from(operations, (each) => ({ ...resourcePattern, ...user, host: address, operation: each })),
      ),
    )
  })
}

/** Checks that `--producer` and `--consumer` come with the resources that they apply to. */
function checkShortcuts({ producer, consumer, deny, operation }: NewAclOptions, resources: readonly Resource[]): void {
  const has = (type: ResourceType): boolean => resources.some(({ resourceType }) => resourceType === type)
  if ((producer || consumer) && deny !== undefined) {
    throw usageError('--producer and --consumer require --allow', 'use --operation with --deny')
  }
  if (producer && !has('topic')) throw usageError('--producer needs a topic', 'give --topic, and --prefix for several')
  if (consumer && !(has('topic') && has('group'))) {
    throw usageError('--consumer needs a topic and a group', "give --topic and --group, which may be '*'")
  }
  const resourceWithoutOperation = resources.find(({ resourceType }) => {
    const isUsed = (producer && PRODUCER[resourceType]) || (consumer && CONSUMER[resourceType])
    return operation === undefined && !isUsed
  })
  if (resourceWithoutOperation !== undefined) {
    const text = `no operation given for ${resourceWithoutOperation.resourceType} ${resourceWithoutOperation.name}`
    throw usageError(text, 'add --operation, or omit that resource')
  }
}

/**
 * Returns one filter per combination of options; without options, one that matches all ACLs.
 * @param pattern the pattern type for resource names if `--prefix` is not given.
 */
export function aclFilters(options: FilterOptions, pattern: 'match' | 'literal'): AclFilter[] {
  const resources: readonly Partial<Resource>[] = resourcesOf(options)
  const { user, operation, prefix, permission, host } = options
  return orMatchAll(resources).flatMap((resource) => {
    const patternFilter = resource.name === undefined ? {} : { pattern: prefix ? ('prefixed' as const) : pattern }
    return orMatchAll((user ?? []).map((name) => ({ principal: principalOf(name) }))).flatMap((principalFilter) =>
      orMatchAll((operation ?? []).map((each) => ({ operation: each }))).map((operationFilter) => ({
        ...resource,
        ...patternFilter,
        ...principalFilter,
        ...operationFilter,
        ...(permission === undefined ? {} : { permission }),
        ...(host === undefined ? {} : { host }),
      })),
    )
  })
}

/** Returns the partial filters, or a single empty filter, which matches everything, if there are none. */
function orMatchAll<Part extends object>(parts: readonly Part[]): readonly Partial<Part>[] {
  return parts.length === 0 ? [{}] : parts
}

function resourcesOf({ topic = [], group = [], transactionalId = [], cluster }: ResourceOptions): readonly Resource[] {
  return [
    ...topic.map((name) => ({ resourceType: 'topic' as const, name })),
    ...group.map((name) => ({ resourceType: 'group' as const, name })),
    ...transactionalId.map((name) => ({ resourceType: 'transactional-id' as const, name })),
    ...(cluster ? [{ resourceType: 'cluster' as const, name: CLUSTER_RESOURCE_NAME }] : []),
  ]
}

/** Adds the prefix `User:`, unless it is already there, as is usual with Kafka's tools. */
function principalOf(user: string): string {
  return user.startsWith('User:') ? user : `User:${user}`
}
