/**
 * Authorization. Services delegate every access decision to this class, which evaluates the cluster's ACLs.
 *
 * The setting `authorization` selects the mode. With `on` the ACLs are enforced. With `off` everything is allowed. With `log`
 * everything is allowed too, but operations that the ACLs would deny are logged.
 */

import { isIP } from 'node:net'
import { StratalogError } from '@stratalog/proto'
import { hostOf } from '../config/host-port.ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import { differences } from '../metadata/overlay-map.ts'
import type { Acl, Operation, ResourceType } from '../metadata/security-image.ts'
import { type AccessRule, AccessRules, type AccessSettings, type Caller, type Decision } from './access-rules.ts'
import { AddressPattern } from './address-pattern.ts'
import type { AuditedCaller } from './audit-log.ts'
import { type AuditLog, identityOf } from './audit-log.ts'
import type { Revocable } from './call-authorization.ts'
import { principalText } from './principal.ts'

/** The caller to authorize. A request context satisfies this type. */
export interface AccessCaller extends AuditedCaller, Revocable {}

/** Permission for an operation on a resource. */
export interface RequiredPermission {
  readonly operation: Operation
  readonly type: ResourceType
  /** Null = any resource of the type. */
  readonly name: string | null
}

export interface AuthorizerSettings extends AccessSettings {
  /** `log` allows everything and logs what `on` would deny. */
  readonly mode: 'off' | 'log' | 'on'
}

/** The reason why an operation is allowed or denied. */
export interface Explanation {
  readonly isAllowed: boolean
  /** The deciding ACL, or the rule that applied without one. */
  readonly by: string
  readonly isEnforced: boolean
}

export interface AccessControlOptions {
  readonly authorization: AuthorizerSettings
  readonly image: () => Pick<MetadataImage, 'security'>
  readonly audit: Pick<AuditLog, 'write'>
}

/** The name of the only cluster resource. */
export const CLUSTER = 'kafka-cluster'

/** The alternative permissions for creating a topic: on the cluster or on the topic name. */
export function creationPermissions(topic: string): readonly RequiredPermission[] {
  return [
    { operation: 'create', type: 'cluster', name: CLUSTER },
    { operation: 'create', type: 'topic', name: topic },
  ]
}

/** Maximum number of cached decisions. The cache is valid until an ACL changes. */
const CACHED_DECISIONS_MAX = 10_000

const ERROR_CODES: Readonly<Record<ResourceType, StratalogError['code']>> = {
  topic: 'TOPIC_AUTHORIZATION_FAILED',
  group: 'GROUP_AUTHORIZATION_FAILED',
  cluster: 'CLUSTER_AUTHORIZATION_FAILED',
  'transactional-id': 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
  'delegation-token': 'CLUSTER_AUTHORIZATION_FAILED',
  user: 'CLUSTER_AUTHORIZATION_FAILED',
}

export class AccessControl {
  readonly #options: AccessControlOptions
  #acls: ReadonlyMap<string, Acl> | null = null
  readonly #rules: AccessRules
  readonly #rulesById = new Map<string, AccessRule>()
  readonly #decisionCache = new Map<string, Decision>()

  constructor(options: AccessControlOptions) {
    this.#options = options
    this.#rules = new AccessRules([], options.authorization)
  }

  /** Whether ACLs are evaluated. */
  get isEnabled(): boolean {
    return this.#options.authorization.mode !== 'off'
  }

  /** An object that is replaced on every ACL change. Long-lived calls compare it to know when to authorize again. */
  get version(): object {
    return this.#options.image().security.acls
  }

  /** Whether operations that the ACLs do not allow are denied. */
  get isEnforced(): boolean {
    return this.#options.authorization.mode === 'on'
  }

  /** Returns the authorization error, or null if allowed. Denials are written to the audit log. */
  authorizationError(
    caller: AccessCaller,
    operation: Operation,
    type: ResourceType,
    name: string,
  ): StratalogError | null {
    return this.isEnabled ? this.authorizationErrorUnlessAny(caller, [{ operation, type, name }]) : null
  }

  /**
   * Like {@link authorizationError}, but any one of the alternatives suffices. The error and the audit log name the
   * last one.
   */
  authorizationErrorUnlessAny(
    caller: AccessCaller,
    alternatives: readonly RequiredPermission[],
  ): StratalogError | null {
    const { authorization, audit } = this.#options
    const { mode } = authorization
    if (mode === 'off') return null
    const decisions = alternatives.map((permission) => this.#decide(caller, permission))
    if (decisions.some(({ isAllowed }) => isAllowed)) return null
    const { operation, type, name } = alternatives.at(-1)!
    const decision = decisions.at(-1)!
    const principal = principalText(caller.principal)
    audit.write({
      event: mode === 'on' ? 'refused' : 'would be refused',
      ...identityOf(caller),
      details: { operation, [type]: name ?? 'any', by: decision.by === null ? 'default' : textOf(decision.by) },
    })
    return mode === 'on' ? authorizationError(principal, operation, type, name) : null
  }

  /**
   * Asserts a permission that the call needs for as long as it runs. A call in progress is revoked if it later loses
   * the permission. Throws the error from {@link authorizationError}.
   */
  assert(caller: AccessCaller, operation: Operation, type: ResourceType, name: string): void {
    const error = this.authorizationError(caller, operation, type, name)
    if (error !== null) throw error
    if (!this.isEnforced) return
    caller.authorization?.require(`${operation} ${type} ${name}`, () =>
      this.authorizationError(caller, operation, type, name),
    )
  }

  /** Errors: CLUSTER_AUTHORIZATION_FAILED. */
  assertOnCluster(caller: AccessCaller, operation: Operation): void {
    this.assert(caller, operation, 'cluster', CLUSTER)
  }

  /**
   * Explains how the ACLs apply to any principal, whether or not they are enforced. Requires permission to see the
   * ACLs.
   *
   * Errors: CLUSTER_AUTHORIZATION_FAILED, INVALID_REQUEST.
   * @param requester the client that asks for the explanation.
   * @param caller the client to explain the decision for. Its `principal` has the form `User:NAME`.
   */
  explain(
    requester: AccessCaller,
    caller: Caller,
    { operation, type, name }: RequiredPermission & { readonly name: string },
  ): Explanation {
    this.assertOnCluster(requester, 'describe')
    if (!caller.principal.startsWith('User:'))
      throw invalid('principal', `${JSON.stringify(caller.principal)}: it must be User:NAME`)
    if (isIP(caller.address) === 0) throw invalid('host', `${JSON.stringify(caller.address)}: it must be an address`)
    const { isAllowed, by } = this.#currentRules().decide(caller, operation, { type, name })
    return { isAllowed, by: by === null ? 'default' : textOf(by), isEnforced: this.isEnforced }
  }

  /** Whether the operation is allowed. A denial is not written to the audit log, so use this to filter lists. A null name stands for any. */
  allows(caller: AccessCaller, operation: Operation, type: ResourceType, name: string | null): boolean {
    return !this.isEnforced || this.#decide(caller, { operation, type, name }).isAllowed
  }

  #decide(caller: AccessCaller, { operation, type, name }: RequiredPermission): Decision {
    const rules = this.#currentRules()
    const { principal, address } = callerOf(caller)
    if (name === null) return rules.decideAny({ principal, address }, operation, type)
    // The length prefix keeps keys unambiguous, because names can contain any character.
    const key = `${operation} ${type} ${address} ${principal.length} ${principal}${name}`
    const cached = this.#decisionCache.get(key)
    if (cached !== undefined) return cached
    const decision = rules.decide({ principal, address }, operation, { type, name })
    if (this.#decisionCache.size >= CACHED_DECISIONS_MAX) this.#decisionCache.clear()
    this.#decisionCache.set(key, decision)
    return decision
  }

  #currentRules(): AccessRules {
    const { acls } = this.#options.image().security
    if (acls !== this.#acls) {
      for (const [id, before, acl] of differences(this.#acls ?? new Map<string, Acl>(), acls)) {
        if (before !== undefined) this.#rules.remove(this.#rulesById.get(id)!)
        if (acl === undefined) this.#rulesById.delete(id)
        else this.#rules.add(this.#rulesById.set(id, ruleOf(acl)).get(id)!)
      }
      this.#acls = acls
      this.#decisionCache.clear()
    }
    return this.#rules
  }
}

function invalid(field: string, text: string): StratalogError {
  return new StratalogError('INVALID_REQUEST', `${field} is ${text}`, { metadata: { field } })
}

function ruleOf(acl: Acl): AccessRule {
  return { ...acl, address: AddressPattern.parse(acl.host) }
}

function callerOf(caller: AccessCaller): Caller {
  return { principal: principalText(caller.principal), address: hostOf(caller.connection.clientAddress) }
}

function authorizationError(
  principal: string,
  operation: Operation,
  type: ResourceType,
  name: string | null,
): StratalogError {
  const resource = name === null ? `any ${type}` : `${type} ${JSON.stringify(name)}`
  const text = `${principal} is not authorized to ${operation} ${type === 'cluster' ? 'the cluster' : resource}`
  return new StratalogError(ERROR_CODES[type], text, type === 'topic' && name !== null ? { topic: name } : {})
}

function textOf(by: NonNullable<Decision['by']>): string {
  if (typeof by === 'string') return by
  const { permission, principal, address, operation, pattern, name } = by
  return `${permission} ${principal} at ${address.text}: ${operation} on ${pattern} ${name}`
}
