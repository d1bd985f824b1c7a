/**
 * Manages users, ACLs and quotas. Creating them does not enable authentication or authorization; broker settings do.
 */
import {
  ACL_OPERATIONS,
  ACL_PERMISSIONS,
  AdminService,
  checkOptions,
  nameOfCode,
  newScramVerifier,
  type OptionNames,
  PATTERN_TYPES,
  RESOURCE_TYPES,
  SCRAM_MECHANISMS,
  type stratalog,
} from '@stratalog/proto'
import { sendChangeOnce, sendRequest } from '../calls/retried-call.ts'
import type { RpcCaller } from '../calls/rpc-caller.ts'
import { checkedChoice, checkedInteger, checkedString, invalidOption } from '../option-check.ts'
import type { CallOptions } from './admin-types.ts'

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

const MECHANISMS = Object.keys(SCRAM_MECHANISMS) as ScramMechanism[]
const ITERATIONS = { default: 4096, min: 4096, max: 16384 }

const ACL_OPTION_NAMES: OptionNames<AclFilter> = {
  resourceType: true,
  pattern: true,
  name: true,
  principal: true,
  host: true,
  operation: true,
  permission: true,
}
const PASSWORD_OPTION_NAMES: OptionNames<PasswordOptions> = { mechanisms: 'list', iterations: true }
const QUOTA_ENTITY_OPTION_NAMES: OptionNames<QuotaEntity> = { user: true, clientId: true, ip: true }
const QUOTA_CHANGE_OPTION_NAMES: OptionNames<QuotaChange> = { set: true, unset: 'list', validateOnly: true }

export class SecurityAdmin {
  readonly #client: RpcCaller

  constructor(client: RpcCaller) {
    this.#client = client
  }

  /** Creates a user or changes its password. Only a SCRAM verifier is sent, never the password. */
  async setPassword(
    user: string,
    password: string,
    passwordOptions: PasswordOptions = {},
    options: CallOptions = {},
  ): Promise<void> {
    checkOptions('setPassword', passwordOptions, PASSWORD_OPTION_NAMES)
    const iterations = checkedInteger('iterations', passwordOptions.iterations, ITERATIONS)
    if (checkedString('password', password) === '') {
      throw invalidOption('password', 'empty', 'a string of at least one character')
    }
    const verifiers = (passwordOptions.mechanisms ?? MECHANISMS).map(async (given) => {
      const mechanism = checkedChoice('mechanisms', given, MECHANISMS, given)
      return { ...(await newScramVerifier(mechanism, password, iterations)), mechanism: SCRAM_MECHANISMS[mechanism] }
    })
    const request = { user: checkedString('user', user), verifiers: await Promise.all(verifiers) }
    await sendChangeOnce(this.#client, AdminService.setPassword, request, options)
  }

  /** Removes a user's credentials. Errors: RESOURCE_NOT_FOUND. */
  async removeUser(user: string, options: CallOptions = {}): Promise<void> {
    await sendChangeOnce(this.#client, AdminService.removeUser, { user: checkedString('user', user) }, options)
  }

  /** Lists the named users, or all users, sorted by name. Errors: RESOURCE_NOT_FOUND for an unknown user. */
  async listUsers(names: readonly string[] = [], options: CallOptions = {}): Promise<UserDescription[]> {
    const { users } = await sendRequest(this.#client, AdminService.listUsers, { users: [...names] }, options)
    return users.map(({ name, mechanisms }) => ({
      name,
      mechanisms: mechanisms.flatMap((code) => nameOfCode(SCRAM_MECHANISMS, code) ?? []),
    }))
  }

  /**
   * Creates ACLs atomically. An ACL that already exists is not an error.
   * @param options.allowUnenforced stores deny ACLs although authorization is off, instead of failing with
   * SECURITY_DISABLED. They apply once it is on.
   * @returns warnings about ACLs that have no effect, because no request needs that operation on that resource.
   */
  async createAcls(
    acls: readonly NewAcl[],
    { allowUnenforced = false, ...options }: CallOptions & { readonly allowUnenforced?: boolean } = {},
  ): Promise<string[]> {
    for (const acl of acls) checkOptions('createAcls', acl, ACL_OPTION_NAMES)
    const request = { acls: acls.map(aclMessage), allowUnenforced }
    return (await sendChangeOnce(this.#client, AdminService.createAcls, request, options)).warnings
  }

  /** Lists ACLs, sorted by resource and then by principal. */
  async listAcls(filter: AclFilter = {}, options: CallOptions = {}): Promise<Acl[]> {
    checkOptions('listAcls', filter, ACL_OPTION_NAMES)
    const { acls } = await sendRequest(this.#client, AdminService.listAcls, { filter: aclMessage(filter) }, options)
    return acls.map(toAcl)
  }

  /**
   * Deletes the ACLs that match any of the filters.
   * @returns the deleted ACLs, or with `validateOnly` those that would be deleted. The list is empty if the
   * response was lost and the call was retried.
   */
  async deleteAcls(
    filters: readonly AclFilter[],
    { validateOnly = false, ...options }: CallOptions & { readonly validateOnly?: boolean | undefined } = {},
  ): Promise<Acl[]> {
    for (const filter of filters) checkOptions('deleteAcls', filter, ACL_OPTION_NAMES)
    const request = { filters: filters.map(aclMessage), validateOnly }
    return (await sendChangeOnce(this.#client, AdminService.deleteAcls, request, options)).acls.map(toAcl)
  }

  /** Sets or removes quotas of an entity. Errors: INVALID_REQUEST for a quota that brokers do not know. */
  async setQuotas(entity: QuotaEntity, change: QuotaChange, options: CallOptions = {}): Promise<void> {
    checkOptions('the entity of setQuotas', entity, QUOTA_ENTITY_OPTION_NAMES)
    checkOptions('setQuotas', change, QUOTA_CHANGE_OPTION_NAMES)
    const { set = {}, unset = [], validateOnly = false } = change
    const request = { entity: entityMessage(entity), set, unset: [...unset], validateOnly }
    await sendChangeOnce(this.#client, AdminService.setQuotas, request, options)
  }

  async listQuotas(options: CallOptions = {}): Promise<EntityQuotas[]> {
    const { entities } = await sendRequest(this.#client, AdminService.listQuotas, {}, options)
    return entities.map(({ entity, quotas }) => ({ entity: entity ? toEntity(entity) : {}, quotas }))
  }
}

/** Converts an ACL or a filter to its message. Omitted fields are not sent. */
function aclMessage(acl: AclFilter) {
  const { resourceType, pattern, name, principal, host, operation, permission } = acl
  return {
    resourceType: codeOf('resourceType', RESOURCE_TYPES, resourceType),
    patternType: codeOf('pattern', PATTERN_TYPES, pattern),
    operation: codeOf('operation', ACL_OPERATIONS, operation),
    permission: codeOf('permission', ACL_PERMISSIONS, permission),
    ...(name === undefined ? {} : { resourceName: name }),
    ...(principal === undefined ? {} : { principal }),
    ...(host === undefined ? {} : { host }),
  }
}

/** Returns the protocol code for a name, or 0 if the name is omitted. Errors: INVALID_CONFIG for an unknown name. */
function codeOf<Name extends string>(
  field: string,
  codes: { readonly [Each in Name]: number },
  name: Name | undefined,
): number {
  if (name === undefined) return 0
  if (!Object.hasOwn(codes, name)) throw invalidOption(field, name, `one of ${Object.keys(codes).join(', ')}`)
  return codes[name]
}

function toAcl(acl: stratalog.v1.Acl): Acl {
  return {
    resourceType: nameOrUnknown(RESOURCE_TYPES, acl.resourceType),
    pattern: acl.patternType === PATTERN_TYPES.prefixed ? 'prefixed' : 'literal',
    name: acl.resourceName,
    principal: acl.principal,
    host: acl.host,
    operation: nameOrUnknown(ACL_OPERATIONS, acl.operation),
    permission: nameOrUnknown(ACL_PERMISSIONS, acl.permission),
  }
}

/** Returns the name of a code, or `unknown-CODE` for a code that a later release has added. */
function nameOrUnknown<Name extends string>(codes: { readonly [Each in Name]: number }, code: number): Name {
  return nameOfCode(codes, code) ?? (`unknown-${code}` as Name)
}

/** Converts an entity to its message. The default entity is null in this API and an empty name on the wire. */
function entityMessage(entity: QuotaEntity): stratalog.v1.QuotaEntity.$Properties {
  const { user, clientId, ip } = entity
  for (const [name, value] of Object.entries(entity)) {
    if (value === '') throw invalidOption(name, 'empty', 'a name, or null for the default quota')
  }
  return {
    ...(user === undefined ? {} : { user: user ?? '' }),
    ...(clientId === undefined ? {} : { clientId: clientId ?? '' }),
    ...(ip === undefined ? {} : { ip: ip ?? '' }),
  }
}

function toEntity({ user, clientId, ip }: stratalog.v1.QuotaEntity): QuotaEntity {
  return {
    ...(typeof user === 'string' ? { user: user || null } : {}),
    ...(typeof clientId === 'string' ? { clientId: clientId || null } : {}),
    ...(typeof ip === 'string' ? { ip: ip || null } : {}),
  }
}
