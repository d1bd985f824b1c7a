/**
 * Evaluates ACLs with the semantics of Kafka's StandardAuthorizer.
 *
 * A matching deny rule wins regardless of its pattern. Otherwise a matching allow rule applies, and without one access
 * is denied. Allowing an operation also allows weaker ones (read implies describe), but a deny rule covers only its own
 * operation.
 */
import type { Acl, Operation, ResourceType } from '../metadata/security-image.ts'
import type { AddressPattern } from './address-pattern.ts'

export interface AccessRule extends Omit<Acl, 'id' | 'host'> {
  readonly address: AddressPattern
}

export interface Caller {
  /** The principal, as `User:NAME`. */
  readonly principal: string
  /** The client's IP address, without a port. */
  readonly address: string
}

export interface Resource {
  readonly type: ResourceType
  readonly name: string
}

/** The result of an ACL check. `by` is the deciding rule, for the audit log; null = no rule matched. */
export interface Decision {
  readonly isAllowed: boolean
  readonly by: AccessRule | 'super user' | 'everyone' | null
}

export interface AccessSettings {
  readonly superUsers: ReadonlySet<string>
  /** Whether a resource without any ACL is open to all users. */
  readonly allowsWithoutRules: boolean
}

const WILDCARD_NAME = '*'
const WILDCARD_PRINCIPAL = 'User:*'
/** Maps an allowed operation to the operation that it implies. */
const IMPLIED: Partial<Record<Operation | 'all', Operation>> = {
  read: 'describe',
  write: 'describe',
  delete: 'describe',
  alter: 'describe',
  'alter-configs': 'describe-configs',
}

const SUPER_USER: Decision = { isAllowed: true, by: 'super user' }
const ALLOWED_WITHOUT_RULES: Decision = { isAllowed: true, by: 'everyone' }
const NO_RULE: Decision = { isAllowed: false, by: null }

/** The rules for one resource type, indexed by pattern. */
class RulesOfType {
  readonly wildcardRules: AccessRule[] = []
  readonly byName = new Map<string, AccessRule[]>()
  readonly byPrefix = new Map<string, AccessRule[]>()
  /** The distinct lengths of all prefixes. */
  readonly prefixLengths = new Set<number>()

  add(rule: AccessRule): void {
    const { pattern, name } = rule
    if (pattern === 'literal' && name === WILDCARD_NAME) this.wildcardRules.push(rule)
    else if (pattern === 'literal') this.byName.getOrInsert(name, []).push(rule)
    else {
      this.byPrefix.getOrInsert(name, []).push(rule)
      this.prefixLengths.add(name.length)
    }
  }

  remove(rule: AccessRule): void {
    const { pattern, name } = rule
    const index = pattern === 'literal' ? this.byName : this.byPrefix
    const rules = pattern === 'literal' && name === WILDCARD_NAME ? this.wildcardRules : index.get(name)!
    rules.splice(rules.indexOf(rule), 1)
    if (rules.length === 0) index.delete(name)
  }

  /** Yields the rules whose pattern matches the name, regardless of their principal. */
  *matching(name: string): Generator<AccessRule> {
    yield* this.wildcardRules
    yield* this.byName.get(name) ?? []
    yield* this.matchingPrefixRules(name)
  }

  /** Yields the prefixed rules that match the name. */
  *matchingPrefixRules(name: string): Generator<AccessRule> {
    for (const length of this.prefixLengths) {
      if (length <= name.length) yield* this.byPrefix.get(name.slice(0, length)) ?? []
    }
  }
}

export class AccessRules {
  readonly #settings: AccessSettings
  readonly #byType = new Map<ResourceType, RulesOfType>()

  constructor(rules: Iterable<AccessRule>, settings: AccessSettings) {
    this.#settings = settings
    for (const rule of rules) this.add(rule)
  }

  add(rule: AccessRule): void {
    this.#byType.getOrInsertComputed(rule.resourceType, () => new RulesOfType()).add(rule)
  }

  /** @param rule an object that was added. */
  remove(rule: AccessRule): void {
    this.#byType.get(rule.resourceType)!.remove(rule)
  }

  decide(caller: Caller, operation: Operation, { type, name }: Resource): Decision {
    const { superUsers, allowsWithoutRules } = this.#settings
    if (superUsers.has(caller.principal)) return SUPER_USER
    let allowing: AccessRule | null = null
    let hasRules = false
    for (const rule of this.#byType.get(type)?.matching(name) ?? []) {
      hasRules = true
      if (!appliesTo(rule, caller, operation)) continue
      if (rule.permission === 'deny') return { isAllowed: false, by: rule }
      allowing ??= rule
    }
    if (allowing !== null) return { isAllowed: true, by: allowing }
    return !hasRules && allowsWithoutRules ? ALLOWED_WITHOUT_RULES : NO_RULE
  }

  /**
   * Whether the caller may perform the operation on some resource of the type: there is an allow rule that no deny rule
   * overrides.
   */
  decideAny(caller: Caller, operation: Operation, type: ResourceType): Decision {
    const { superUsers, allowsWithoutRules } = this.#settings
    if (superUsers.has(caller.principal)) return SUPER_USER
    const rules = this.#byType.get(type)
    const denies = (rule: AccessRule): boolean => rule.permission === 'deny' && appliesTo(rule, caller, operation)
    const allows = (rule: AccessRule): boolean => rule.permission === 'allow' && appliesTo(rule, caller, operation)
    const denying = rules?.wildcardRules.find(denies)
    if (denying !== undefined) return { isAllowed: false, by: denying }
    if (allowsWithoutRules && (rules?.wildcardRules ?? []).length === 0) return ALLOWED_WITHOUT_RULES
    if (rules === undefined) return NO_RULE
    const isOverriddenByDeny = ({ pattern, name }: AccessRule): boolean => {
      for (const rule of rules.matchingPrefixRules(name)) if (denies(rule)) return true
      return pattern === 'literal' && (rules.byName.get(name) ?? []).some(denies)
    }
    for (const rule of rules.wildcardRules) if (allows(rule)) return { isAllowed: true, by: rule }
    for (const list of [...rules.byName.values(), ...rules.byPrefix.values()]) {
      for (const rule of list) if (allows(rule) && !isOverriddenByDeny(rule)) return { isAllowed: true, by: rule }
    }
    return NO_RULE
  }
}

function appliesTo(rule: AccessRule, { principal, address }: Caller, operation: Operation): boolean {
  if (rule.principal !== principal && rule.principal !== WILDCARD_PRINCIPAL) return false
  const matchesOperation =
    rule.operation === 'all' ||
    rule.operation === operation ||
    (rule.permission === 'allow' && IMPLIED[rule.operation] === operation)
  return matchesOperation && rule.address.matches(address)
}
