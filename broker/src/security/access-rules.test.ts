import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import type { Operation } from '../metadata/security-image.ts'
import { type AccessRule, AccessRules, type AccessSettings, type Caller } from './access-rules.ts'
import { AddressPattern } from './address-pattern.ts'

const EVERYWHERE = AddressPattern.parse('*')
const ALICE = { principal: 'User:alice', address: '10.0.0.1' }
const SETTINGS = { superUsers: new Set(['User:root']), allowsWithoutRules: false }

function rule(fields: Partial<AccessRule>): AccessRule {
  return {
    resourceType: 'topic',
    pattern: 'literal',
    name: 't',
    principal: 'User:alice',
    address: EVERYWHERE,
    operation: 'read',
    permission: 'allow',
    ...fields,
  }
}

const isAllowed = (rules: readonly AccessRule[], operation: Operation, name = 't', settings = SETTINGS): boolean =>
  new AccessRules(rules, settings).decide(ALICE, operation, { type: 'topic', name }).isAllowed

test('without a rule, only super users are allowed anything', () => {
  assert.equal(isAllowed([], 'read'), false)
  const deny = new AccessRules([rule({ principal: 'User:*', operation: 'all', permission: 'deny' })], SETTINGS)
  const root = { ...ALICE, principal: 'User:root' }
  assert.deepEqual(deny.decide(root, 'alter', { type: 'topic', name: 't' }), { isAllowed: true, by: 'super user' })
})

test('a deny rule wins regardless of its pattern', () => {
  for (const denied of [
    { name: 't' },
    { name: '*' },
    { name: '', pattern: 'prefixed' },
    { name: 't', pattern: 'prefixed' },
  ] as const) {
    const rules = [rule({ operation: 'all' }), rule({ ...denied, permission: 'deny' })]
    assert.equal(isAllowed(rules, 'read'), false, JSON.stringify(denied))
    assert.equal(isAllowed(rules, 'describe'), true, 'denying read does not deny describe')
  }
})

test('allowing an operation implies the weaker operations', () => {
  for (const operation of ['read', 'write', 'delete', 'alter'] as const) {
    assert.equal(isAllowed([rule({ operation })], 'describe'), true)
  }
  assert.equal(isAllowed([rule({ operation: 'alter-configs' })], 'describe-configs'), true)
  assert.equal(isAllowed([rule({ operation: 'describe' })], 'read'), false)
})

test('a prefixed pattern of * is not a wildcard', () => {
  assert.equal(isAllowed([rule({ name: '*', pattern: 'prefixed' })], 'read'), false)
  assert.equal(isAllowed([rule({ name: '*' })], 'read'), true)
})

test('with allow.everyone.if.no.acl.found the first rule for any user excludes the others', () => {
  const open = { ...SETTINGS, allowsWithoutRules: true }
  assert.equal(isAllowed([], 'read', 't', open), true)
  assert.equal(isAllowed([rule({ principal: 'User:bob', name: '', pattern: 'prefixed' })], 'read', 't', open), false)
})

test('access to any resource requires an allow rule that no deny rule covers', () => {
  const any = (...rules: AccessRule[]): boolean =>
    new AccessRules(rules, SETTINGS).decideAny(ALICE, 'write', 'topic').isAllowed
  const allow = rule({ operation: 'write', name: 'orders' })
  const deny = (fields: Partial<AccessRule>): AccessRule => rule({ operation: 'write', permission: 'deny', ...fields })
  assert.equal(any(), false)
  assert.equal(any(allow), true)
  assert.equal(any(allow, deny({ name: 'orders' })), false)
  assert.equal(any(allow, deny({ name: 'ord', pattern: 'prefixed' })), false)
  assert.equal(any(allow, deny({ name: 'orders-', pattern: 'prefixed' })), true)
  assert.equal(any(allow, deny({ name: '*' })), false)
  assert.equal(any(rule({ operation: 'write', name: '*' }), deny({ name: 'orders' })), true)
})

const NAMES = ['a', 'ab', 'abc', 'b', '*']
const OPERATIONS = ['read', 'write', 'describe', 'alter-configs', 'describe-configs'] as const
/** Caller addresses, by the ACL host pattern that matches them. */
const ADDRESSES: Readonly<Record<string, readonly string[]>> = {
  '*': ['10.0.0.1', '::ffff:10.0.0.1', '10.1.0.1', 'fd00::1'],
  '10.0.0.1': ['10.0.0.1', '::ffff:10.0.0.1'],
  '10.0.0.0/8': ['10.0.0.1', '::ffff:10.0.0.1', '10.1.0.1'],
  'fd00::/8': ['fd00::1'],
}
const randomRule = fc.record({
  resourceType: fc.constantFrom('topic', 'topic', 'group'),
  pattern: fc.constantFrom('literal', 'prefixed'),
  name: fc.constantFrom(...NAMES),
  principal: fc.constantFrom('User:alice', 'User:bob', 'User:root', 'User:*'),
  address: fc.constantFrom(...Object.keys(ADDRESSES)).map((text) => AddressPattern.parse(text)),
  operation: fc.constantFrom(...OPERATIONS, 'all'),
  permission: fc.constantFrom('allow', 'allow', 'deny'),
}) satisfies fc.Arbitrary<AccessRule>
const randomRules = fc.array(randomRule, { maxLength: 12 })
const randomCaller = fc.record({
  principal: fc.constantFrom('User:alice', 'User:alice', 'User:bob', 'User:root'),
  address: fc.constantFrom(...ADDRESSES['*']!),
})
const randomSettings = fc.boolean().map((allowsWithoutRules) => ({ ...SETTINGS, allowsWithoutRules }))

interface Query {
  readonly rules: readonly AccessRule[]
  readonly settings: AccessSettings
  readonly caller: Caller
  readonly operation: Operation
}

/** Reference implementation of the rules in Kafka's documentation, by a linear scan of all ACLs. */
function isAllowedPlainly({ rules, settings, caller, operation }: Query, name: string): boolean {
  if (settings.superUsers.has(caller.principal)) return true
  const naming = rules.filter(
    (each) =>
      each.resourceType === 'topic' &&
      (each.pattern === 'prefixed' ? name.startsWith(each.name) : each.name === name || each.name === '*'),
  )
  if (naming.length === 0) return settings.allowsWithoutRules
  const own = naming.filter(
    ({ principal, address }) =>
      ['User:*', caller.principal].includes(principal) && ADDRESSES[address.text]!.includes(caller.address),
  )
  const implied: Record<string, readonly string[]> = {
    describe: ['read', 'write', 'delete', 'alter'],
    'describe-configs': ['alter-configs'],
  }
  const allowing = ['all', operation, ...(implied[operation] ?? [])]
  const isDenied = own.some((each) => each.permission === 'deny' && ['all', operation].includes(each.operation))
  return !isDenied && own.some((each) => each.permission === 'allow' && allowing.includes(each.operation))
}

const randomQuery = fc.record({
  rules: randomRules,
  settings: randomSettings,
  caller: randomCaller,
  operation: fc.constantFrom(...OPERATIONS),
})

test('the index gives the same decisions as a linear scan of all rules', async () => {
  await fc.assert(
    fc.property(randomQuery, fc.constantFrom(...NAMES, 'abcd', 'c'), (query, name) => {
      const { rules, settings, caller, operation } = query
      const { isAllowed } = new AccessRules(rules, settings).decide(caller, operation, { type: 'topic', name })
      assert.equal(isAllowed, isAllowedPlainly(query, name))
    }),
    { numRuns: 3_000 },
  )
})

test('decideAny allows an operation exactly when it is allowed on some resource name', async () => {
  const names = [...NAMES, ...NAMES.map((name) => `${name}~`), 'c']
  await fc.assert(
    fc.property(randomQuery, (query) => {
      const { rules, settings, caller, operation } = query
      const { isAllowed } = new AccessRules(rules, settings).decideAny(caller, operation, 'topic')
      assert.equal(
        isAllowed,
        names.some((name) => isAllowedPlainly(query, name)),
      )
    }),
    { numRuns: 3_000 },
  )
})
