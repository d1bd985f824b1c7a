/** Validates new ACLs. */
import type { Acl, Operation, ResourceType } from '../../metadata/security-image.ts'
import { CLUSTER } from '../../security/access-control.ts'
import { AddressPattern } from '../../security/address-pattern.ts'
import { invalidField } from '../invalid-field.ts'
import { checkName } from './checked-name.ts'

export type NewAcl = Omit<Acl, 'id'>

/** The operations that apply to each resource type, meaning that some request requires them. */
const APPLICABLE_OPERATIONS: Readonly<Record<ResourceType, readonly Operation[]>> = {
  topic: ['read', 'write', 'create', 'delete', 'alter', 'describe', 'describe-configs', 'alter-configs'],
  group: ['read', 'delete', 'describe', 'describe-configs', 'alter-configs'],
  cluster: [
    ...(['create', 'alter', 'describe', 'cluster-action'] as const),
    ...(['describe-configs', 'alter-configs', 'idempotent-write'] as const),
  ],
  'transactional-id': ['write', 'describe'],
  'delegation-token': ['describe'],
  user: ['create-tokens', 'describe-tokens'],
}

/** Errors: INVALID_REQUEST. */
export function checkAcl({ resourceType, name, principal, host }: NewAcl): void {
  checkName('resource_name', name)
  if (resourceType === 'cluster' && name !== CLUSTER) {
    throw invalidField('resource_name', `the cluster is named ${JSON.stringify(name)}; it must be ${CLUSTER}`)
  }
  checkName('principal', principal)
  if (!/^User:./s.test(principal)) {
    const text = `principal is ${JSON.stringify(principal)}; it must be User:NAME, or User:* for all users`
    throw invalidField('principal', text)
  }
  AddressPattern.parse(host)
}

/** Returns a warning if a valid ACL has no effect; otherwise null. */
export function warningOf({ resourceType, operation }: NewAcl): string | null {
  const applicable = APPLICABLE_OPERATIONS[resourceType]
  if (operation === 'all' || applicable.includes(operation)) return null
  return `no request needs ${operation} on a ${resourceType}, so this ACL has no effect; the operations that apply are ${applicable.join(', ')}`
}
