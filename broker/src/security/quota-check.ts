/** Validates a quota's key, entity and value. */
import { isIP } from 'node:net'
import { StratalogError } from '@stratalog/proto'
import type { Quota, QuotaEntity } from '../metadata/security-image.ts'

export type QuotaKey = keyof typeof RULES_BY_KEY

/** `entity` is the entity type that the quota applies to. */
const RULES_BY_KEY = {
  producer_byte_rate: { entity: 'client', mustBeInteger: true },
  consumer_byte_rate: { entity: 'client', mustBeInteger: true },
  controller_mutation_rate: { entity: 'client', mustBeInteger: false },
  connection_creation_rate: { entity: 'address', mustBeInteger: true },
  // Stored without effect, because brokers do not measure request time, and tools set all of a user's quotas at once.
  request_percentage: { entity: 'client', mustBeInteger: false },
} as const
const VALUE_MAX = Number.MAX_SAFE_INTEGER

/** Returns INVALID_REQUEST if the quota cannot be set, otherwise null. Removing a quota needs no check. */
export function checkQuota({ entity, key, value }: Quota): StratalogError | null {
  const entityProblem = entityProblemOf(entity)
  if (entityProblem !== null) return invalid('entity', entityProblem)
  if (!Object.hasOwn(RULES_BY_KEY, key)) {
    return invalid('key', `there is no quota ${JSON.stringify(key)}; there are ${Object.keys(RULES_BY_KEY).join(', ')}`)
  }
  const { entity: entityType, mustBeInteger } = RULES_BY_KEY[key as QuotaKey]
  if (entityType === 'address' && entity.address === undefined) return invalid('key', `${key} is for addresses only`)
  if (entityType === 'client' && entity.address !== undefined) {
    return invalid('key', `${key} is for users and client ids; an address can only have connection_creation_rate`)
  }
  // A quota of 0 would make the client wait indefinitely; use ACLs to block a client.
  if (!(value > 0 && value <= VALUE_MAX))
    return invalid('value', `${key} is ${value}; it must be above 0 and at most ${VALUE_MAX}`)
  if (mustBeInteger && !Number.isInteger(value))
    return invalid('value', `${key} is ${value}; it must be a whole number`)
  return null
}

function entityProblemOf({ user, clientId, address }: QuotaEntity): string | null {
  if (address !== undefined) {
    if (user !== undefined || clientId !== undefined) return 'a quota is for an address or for a client, not for both'
    return address === null || isIP(address) > 0 ? null : `${JSON.stringify(address)} is not an IP address`
  }
  if (user === undefined && clientId === undefined) return 'a quota needs a user, a client id or an address'
  if (user === '') return 'the user name must not be empty'
  return clientId === '' ? 'the client id must not be empty' : null
}

function invalid(field: string, message: string): StratalogError {
  return new StratalogError('INVALID_REQUEST', message, { metadata: { field } })
}
