/**
 * Credentials, ACLs and quotas: the part of the metadata image that the `security` directory uses. No I/O.
 *
 * Values are in their stored JSON form and were validated before their records were written.
 */
import { invariant } from '@stratalog/proto'
import { copyOf, type MutableMap } from './overlay-map.ts'

export type ScramMechanism = 'SCRAM-SHA-256' | 'SCRAM-SHA-512'

export type ResourceType = 'topic' | 'group' | 'cluster' | 'transactional-id' | 'delegation-token' | 'user'

export const OPERATIONS = [
  'read',
  'write',
  'create',
  'delete',
  'alter',
  'describe',
  'cluster-action',
  'describe-configs',
  'alter-configs',
  'idempotent-write',
  'create-tokens',
  'describe-tokens',
] as const

export type Operation = (typeof OPERATIONS)[number]

/** A password verifier, with binary values in base64. It must be kept secret, like anything that contains it. */
export interface Credential {
  readonly user: string
  readonly mechanism: ScramMechanism
  readonly salt: string
  readonly storedKey: string
  readonly serverKey: string
  readonly iterations: number
}

export interface Acl {
  /** 32 lower-case hexadecimal digits. */
  readonly id: string
  readonly resourceType: ResourceType
  /** `literal` matches exactly `name`, or every resource if `name` is `*`. `prefixed` treats `name` as a prefix. */
  readonly pattern: 'literal' | 'prefixed'
  readonly name: string
  /** `User:NAME`; `User:*` matches all users. */
  readonly principal: string
  /** `*`, an address, or a range such as `10.0.0.0/8`. */
  readonly host: string
  readonly operation: Operation | 'all'
  readonly permission: 'allow' | 'deny'
}

/**
 * The entity that a quota applies to: an address, a user, a client id, or a user together with a client id. A null name
 * selects the default quota, which applies to every user, client id or address that has no quota of its own.
 */
export interface QuotaEntity {
  readonly user?: string | null | undefined
  readonly clientId?: string | null | undefined
  readonly address?: string | null | undefined
}

export interface Quota {
  readonly entity: QuotaEntity
  /** For example `producer_byte_rate`. */
  readonly key: string
  readonly value: number
}

export type SecurityRecord =
  /** Replaces any credential with the same user and mechanism. */
  | ({ readonly type: 'credential-set' } & Credential)
  | ({ readonly type: 'credential-removed' } & Pick<Credential, 'user' | 'mechanism'>)
  | ({ readonly type: 'acl-added' } & Acl)
  | { readonly type: 'acl-removed'; readonly id: string }
  | ({ readonly type: 'quota-set' } & Quota)
  | ({ readonly type: 'quota-removed' } & Pick<Quota, 'entity' | 'key'>)
  /** The cluster's secret, from which brokers derive shared values: 64 hexadecimal digits. Written once. */
  | { readonly type: 'secret-made'; readonly secret: string }

/** Immutable. A change creates a new image that shares the unchanged maps. */
export interface SecurityImage {
  /** By {@link credentialKey}. */
  readonly credentials: ReadonlyMap<string, Credential>
  /** By id. */
  readonly acls: ReadonlyMap<string, Acl>
  /** By {@link quotaKey}. */
  readonly quotas: ReadonlyMap<string, Quota>
  /** The cluster's secret (see the record `secret-made`); null until the first credential is stored. */
  readonly secret: string | null
}

export const EMPTY_SECURITY: SecurityImage = {
  credentials: new Map(),
  acls: new Map(),
  quotas: new Map(),
  secret: null,
}

export function credentialKey({ user, mechanism }: Pick<Credential, 'user' | 'mechanism'>): string {
  return `${mechanism} ${user}`
}

export function quotaKey({ entity, key }: Pick<Quota, 'entity' | 'key'>): string {
  const { user, clientId, address } = entity
  return JSON.stringify([key, user === undefined ? 0 : user, clientId === undefined ? 0 : clientId, address ?? 0])
}

export function isSecurityRecord(record: { readonly type: string }): record is SecurityRecord {
  return /^(credential|acl|quota|secret)-/.test(record.type)
}

/** The value types of the image's maps. */
interface Entries {
  readonly credentials: Credential
  readonly acls: Acl
  readonly quotas: Quota
}

/** Applies records in sequence. Each map is copied only on its first change, so many changes cost one copy. */
export class SecurityDraft {
  #image: SecurityImage
  readonly #copied = new Set<keyof Entries>()

  constructor(image: SecurityImage) {
    this.#image = image
  }

  /** The image with all records so far. Its maps may be modified by the next record. */
  get image(): SecurityImage {
    return this.#image
  }

  apply(record: SecurityRecord): void {
    switch (record.type) {
      case 'credential-set': {
        const { type: _, ...credential } = record
        this.#mutableMap('credentials').set(credentialKey(credential), credential)
        return
      }
      case 'credential-removed':
        removeExisting(this.#mutableMap('credentials'), credentialKey(record))
        return
      case 'acl-added': {
        const { type: _, ...acl } = record
        invariant(!this.#image.acls.has(acl.id), () => `ACL ${acl.id} is added twice`)
        this.#mutableMap('acls').set(acl.id, acl)
        return
      }
      case 'acl-removed':
        removeExisting(this.#mutableMap('acls'), record.id)
        return
      case 'quota-set': {
        const { type: _, ...quota } = record
        this.#mutableMap('quotas').set(quotaKey(quota), quota)
        return
      }
      case 'quota-removed':
        removeExisting(this.#mutableMap('quotas'), quotaKey(record))
        return
      case 'secret-made':
        invariant(this.#image.secret === null, 'the cluster secret already exists')
        this.#image = { ...this.#image, secret: record.secret }
    }
  }

  #mutableMap<Name extends keyof Entries>(name: Name): MutableMap<string, Entries[Name]> {
    const map = this.#image[name] as ReadonlyMap<string, Entries[Name]>
    if (this.#copied.has(name)) return map as MutableMap<string, Entries[Name]>
    const copy = copyOf(map)
    this.#copied.add(name)
    this.#image = { ...this.#image, [name]: copy }
    return copy
  }
}

function removeExisting(map: Pick<MutableMap<string, unknown>, 'delete'>, key: string): void {
  invariant(map.delete(key), () => `a record removes ${key}, which does not exist`)
}
