/**
 * Maps the names used in ACLs and SCRAM credentials to their numeric codes. The codes are the same in the gRPC schema
 * and in Kafka's protocol.
 */

export const RESOURCE_TYPES = {
  topic: 2,
  group: 3,
  cluster: 4,
  'transactional-id': 5,
  'delegation-token': 6,
  user: 7,
} as const

/** `match` is only for ACL filters: it selects every ACL that applies to a name. */
export const PATTERN_TYPES = { match: 2, literal: 3, prefixed: 4 } as const

export const ACL_OPERATIONS = {
  all: 2,
  read: 3,
  write: 4,
  create: 5,
  delete: 6,
  alter: 7,
  describe: 8,
  'cluster-action': 9,
  'describe-configs': 10,
  'alter-configs': 11,
  'idempotent-write': 12,
  'create-tokens': 13,
  'describe-tokens': 14,
} as const

export const ACL_PERMISSIONS = { deny: 2, allow: 3 } as const

export const SCRAM_MECHANISMS = { 'SCRAM-SHA-256': 1, 'SCRAM-SHA-512': 2 } as const

/** Returns the name for a number; null if there is none. */
export function nameOfCode<Name extends string>(
  codes: { readonly [Each in Name]: number },
  code: number | null | undefined,
): Name | null {
  for (const name in codes) if (codes[name] === code) return name
  return null
}
