/** Matches ACLs against filters, with Kafka's semantics. Pure. */
import type { Acl } from '../../metadata/security-image.ts'

/** A null field matches any value. */
export interface AclFilter {
  readonly resourceType: Acl['resourceType'] | null
  /** `match` selects every ACL that applies to the name, including prefixed and wildcard ACLs. */
  readonly pattern: Acl['pattern'] | 'match' | null
  readonly name: string | null
  readonly principal: string | null
  readonly host: string | null
  readonly operation: Acl['operation'] | null
  readonly permission: Acl['permission'] | null
}

export function matchesFilter(filter: AclFilter, acl: Acl): boolean {
  const { resourceType, principal, host, operation, permission } = filter
  return (
    (resourceType === null || resourceType === acl.resourceType) &&
    (principal === null || principal === acl.principal) &&
    (host === null || host === acl.host) &&
    (operation === null || operation === acl.operation) &&
    (permission === null || permission === acl.permission) &&
    matchesName(filter, acl)
  )
}

function matchesName({ pattern, name }: AclFilter, acl: Acl): boolean {
  if (pattern !== 'match') return (pattern ?? acl.pattern) === acl.pattern && (name ?? acl.name) === acl.name
  if (name === null || name === acl.name) return true
  return acl.pattern === 'prefixed' ? name.startsWith(acl.name) : acl.name === '*'
}
