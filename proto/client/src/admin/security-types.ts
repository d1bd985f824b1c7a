/** Requests and results of SecurityAdmin, as plain values. */
import type { ACL_OPERATIONS, ACL_PERMISSIONS, PATTERN_TYPES, RESOURCE_TYPES, SCRAM_MECHANISMS } from '@stratalog/proto'

export type ScramMechanism = keyof typeof SCRAM_MECHANISMS
export type ResourceType = keyof typeof RESOURCE_TYPES
export type AclOperation = keyof typeof ACL_OPERATIONS

export interface PasswordOptions {
  /** Default: both SCRAM-SHA-256 and SCRAM-SHA-512, so that every client can authenticate. */
  readonly mechanisms?: readonly ScramMechanism[] | undefined
  /** The SCRAM iteration count, 4096..16384; default 4096. */
  readonly iterations?: number | undefined
}

export interface UserDescription {
  readonly name: string
  readonly mechanisms: readonly ScramMechanism[]
}

/** Allows or denies one operation. A deny ACL takes precedence. */
export interface Acl {
  readonly resourceType: ResourceType
  /** `literal`: the exact name, where `*` matches every name. `prefixed`: every name with this prefix. */
  readonly pattern: 'literal' | 'prefixed'
  readonly name: string
  /** `User:NAME`, or `User:*` for all users. */
  readonly principal: string
  /** An address, a range such as `10.0.0.0/8`, or `*`. */
  readonly host: string
  readonly operation: AclOperation
  readonly permission: keyof typeof ACL_PERMISSIONS
}

/** An ACL to create. `pattern` defaults to `literal`, `host` to `*`, and `permission` to `allow`. */
export type NewAcl = Omit<Acl, 'pattern' | 'host' | 'permission'> & Partial<Acl>

/** Omitted fields match anything. */
export interface AclFilter extends Partial<Omit<Acl, 'pattern'>> {
  /** `match` selects all ACLs that apply to the name, including prefixed and wildcard ones. */
  readonly pattern?: keyof typeof PATTERN_TYPES | undefined
}

/**
 * A user, a client id, both, or an IP address. Null selects the default entity, whose quotas apply to everyone without
 * a specific quota.
 */
export interface QuotaEntity {
  readonly user?: string | null | undefined
  readonly clientId?: string | null | undefined
  readonly ip?: string | null | undefined
}

export interface QuotaChange {
  /** For example `{ producer_byte_rate: 1_000_000 }`, in bytes per second on each broker. */
  readonly set?: Readonly<Record<string, number>> | undefined
  /** Names of the quotas to remove. */
  readonly unset?: readonly string[] | undefined
  /** Validates the change without applying it. */
  readonly validateOnly?: boolean | undefined
}

export interface EntityQuotas {
  readonly entity: QuotaEntity
  readonly quotas: Readonly<Record<string, number>>
}
