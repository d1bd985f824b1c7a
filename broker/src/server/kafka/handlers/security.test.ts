import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  AlterClientQuotas,
  AlterUserScramCredentials,
  CreateAcls,
  DeleteAcls,
  DescribeAcls,
  DescribeClientQuotas,
  DescribeUserScramCredentials,
  KAFKA_ERRORS,
} from '@stratalog/kafka'
import { saltPassword } from '@stratalog/proto'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { verifyPassword } from '../../../security/scram.ts'
import { BrokerCore } from '../../../testing/broker-core.ts'
import { type KafkaCall, kafkaCalls } from '../../../testing/clients/kafka-calls.ts'
import { FakeFileSystem } from '../../../testing/disk/fake-file-system.ts'
import { MemoryStore } from '../../../testing/disk/memory-store.ts'
import { kafkaHandlers } from '../kafka-handlers.ts'

type Mode = 'off' | 'log' | 'on'

async function started(mode: Mode = 'off'): Promise<{ core: BrokerCore; call: KafkaCall }> {
  const authorization = { mode, superUsers: new Set<string>(), allowsWithoutRules: false }
  const parts = { fileSystem: new FakeFileSystem(), store: new MemoryStore(), clock: new ManualClock() }
  const core = await BrokerCore.start({ ...parts, clients: { authorization } })
  const identity = { clusterId: 'test', brokerId: 1 }
  return { core, call: kafkaCalls(kafkaHandlers({ services: core.clients, identity })) }
}

const [ANY, MATCH, LITERAL, PREFIXED] = [1, 2, 3, 4]
const [TOPIC, CLUSTER] = [2, 4]
const [READ, WRITE, CLUSTER_ACTION] = [3, 4, 9]
const [DENY, ALLOW] = [2, 3]

const ACL = {
  resourceType: TOPIC,
  resourceName: 'orders',
  resourcePatternType: LITERAL,
  principal: 'User:alice',
  host: '*',
  operation: READ,
  permissionType: ALLOW,
}
const EVERY = {
  resourceTypeFilter: ANY,
  resourceNameFilter: null,
  patternTypeFilter: ANY,
  principalFilter: null,
  hostFilter: null,
  operation: ANY,
  permissionType: ANY,
}

test('ACLs are created, found by filter and deleted, in every version', async () => {
  const { core, call } = await started('log')
  const creations = [
    ACL,
    { ...ACL, resourceName: 'ord', resourcePatternType: PREFIXED, operation: WRITE },
    { ...ACL, resourceName: '*', principal: 'User:*', permissionType: DENY, host: '10.0.0.0/8' },
    { ...ACL, resourceType: CLUSTER, resourceName: 'kafka-cluster' },
  ]
  for (let version = 1; version <= 3; version++) {
    const { results } = await call(CreateAcls, version, { creations })
    assert.deepEqual(
      results.map(({ errorCode }) => errorCode),
      [0, 0, 0, 0],
    )
    // Existing ACLs are not duplicated.
    assert.equal(core.controller.image.security.acls.size, creations.length)
    const namesOf = async (filter: object): Promise<string[]> => {
      const { errorCode, resources } = await call(DescribeAcls, version, { ...EVERY, ...filter })
      assert.equal(errorCode, KAFKA_ERRORS.NONE)
      return resources.map(({ resourceName }) => resourceName).sort()
    }
    assert.deepEqual(await namesOf({}), ['*', 'kafka-cluster', 'ord', 'orders'])
    const orders = { resourceTypeFilter: TOPIC, resourceNameFilter: 'orders' }
    assert.deepEqual(await namesOf({ ...orders, patternTypeFilter: MATCH }), ['*', 'ord', 'orders'])
    assert.deepEqual(await namesOf({ ...orders, patternTypeFilter: LITERAL }), ['orders'])
    assert.deepEqual(await namesOf({ patternTypeFilter: PREFIXED }), ['ord'])
    assert.deepEqual(await namesOf({ principalFilter: 'User:*' }), ['*'])
    const wrong = { ...EVERY, operation: 99 }
    const { filterResults } = await call(DeleteAcls, version, { filters: [{ ...EVERY, ...orders }, wrong, EVERY] })
    assert.deepEqual(
      filterResults.map(({ errorCode, matchingAcls }) => [errorCode, matchingAcls.length]),
      [
        [KAFKA_ERRORS.NONE, 1],
        [KAFKA_ERRORS.INVALID_REQUEST, 0],
        [KAFKA_ERRORS.NONE, creations.length],
      ],
    )
    assert.equal(core.controller.image.security.acls.size, 0)
  }
  await core.stop()
})

test('a deletion whose filters overlap in more than 100,000 ACLs is rejected, and deletes nothing', async () => {
  const { core, call } = await started()
  const creations = Array.from({ length: 200 }, (_, index) => ({ ...ACL, resourceName: `topic-${index}` }))
  await call(CreateAcls, 3, { creations })
  const { filterResults } = await call(DeleteAcls, 3, { filters: Array.from({ length: 600 }, () => EVERY) })
  assert.ok(filterResults.every(({ errorCode }) => errorCode === KAFKA_ERRORS.INVALID_REQUEST))
  assert.equal(core.controller.image.security.acls.size, creations.length)
  await core.stop()
})

test('an invalid ACL has its own error, and the others are created', async () => {
  const { core, call } = await started()
  const creations = [
    { ...ACL, resourceName: '' },
    { ...ACL, resourceName: 'x'.repeat(1001) },
    { ...ACL, principal: 'alice' },
    { ...ACL, principal: 'Group:staff' },
    { ...ACL, resourceType: CLUSTER, resourceName: 'other' },
    { ...ACL, host: '10.0.0.0/99' },
    { ...ACL, host: 'host.example' },
    { ...ACL, resourcePatternType: MATCH },
    { ...ACL, resourceType: ANY },
    { ...ACL, operation: ANY },
    { ...ACL, permissionType: ANY },
    { ...ACL, operation: CLUSTER_ACTION },
    ACL,
  ]
  const { results } = await call(CreateAcls, 3, { creations })
  assert.deepEqual(
    results.map(({ errorCode }) => errorCode),
    [...creations.slice(2).map(() => KAFKA_ERRORS.INVALID_REQUEST), 0, 0],
  )
  assert.match(results[4]!.errorMessage ?? '', /it must be kafka-cluster/)
  assert.equal(core.controller.image.security.acls.size, 2)
  const warnings = core.logLines.filter(({ level }) => level === 'warn').map(({ message }) => message)
  assert.ok(warnings.some((text) => text.includes('no request needs cluster-action on a topic')))
  assert.ok(core.logLines.some(({ message }) => message === 'audit: changed'))
  await core.stop()
})

const SALT = Buffer.from('a salt')
const ITERATIONS = 4096

async function upsertion(name: string, mechanism: number, password: string, changes: object = {}) {
  const salted = { salt: SALT, iterations: ITERATIONS }
  const saltedPassword = await saltPassword(mechanism === 1 ? 'SCRAM-SHA-256' : 'SCRAM-SHA-512', password, salted)
  return { name, mechanism, ...salted, saltedPassword, ...changes }
}

test('users get passwords for both mechanisms, of which only the verifiers are kept', async () => {
  const { core, call } = await started()
  const upsertions = [await upsertion('alice', 1, 'secret'), await upsertion('alice', 2, 'secret')]
  const { results } = await call(AlterUserScramCredentials, 0, { deletions: [], upsertions })
  assert.deepEqual(results, [{ user: 'alice', errorCode: 0, errorMessage: null }])
  const { credentials } = core.controller.image.security
  assert.equal(credentials.size, 2)
  for (const { mechanism, iterations, ...texts } of credentials.values()) {
    const [salt, storedKey, serverKey] = [texts.salt, texts.storedKey, texts.serverKey].map((text) => {
      return Buffer.from(text, 'base64')
    }) as [Buffer, Buffer, Buffer]
    const verifier = { salt, storedKey, serverKey, iterations }
    assert.deepEqual(
      [await verifyPassword(mechanism, 'secret', verifier), await verifyPassword(mechanism, 'other', verifier)],
      [true, false],
    )
  }
  const described = await call(DescribeUserScramCredentials, 0, { users: null })
  const credentialInfos = [
    { mechanism: 1, iterations: ITERATIONS },
    { mechanism: 2, iterations: ITERATIONS },
  ]
  assert.deepEqual(described.results, [{ user: 'alice', errorCode: 0, errorMessage: null, credentialInfos }])
  const users = ['alice', 'bob', 'bob', 'carol'].map((name) => ({ name }))
  const named = await call(DescribeUserScramCredentials, 0, { users })
  assert.deepEqual(
    named.results.map(({ user, errorCode }) => [user, errorCode]),
    [
      ['alice', KAFKA_ERRORS.NONE],
      ['bob', KAFKA_ERRORS.DUPLICATE_RESOURCE],
      ['carol', KAFKA_ERRORS.RESOURCE_NOT_FOUND],
    ],
  )
  const written = JSON.stringify(core.logLines)
  for (const { storedKey, serverKey, salt } of credentials.values()) {
    for (const secret of [storedKey, serverKey, salt]) assert.ok(!written.includes(secret))
  }
  await core.stop()
})

test('each user of a request has its own error, and the others are changed', async () => {
  const { core, call } = await started()
  const upsertions = [
    await upsertion('', 1, 'x'),
    await upsertion('few', 1, 'x', { iterations: 4095 }),
    await upsertion('many', 1, 'x', { iterations: 16385 }),
    await upsertion('short', 2, 'x', { saltedPassword: Buffer.alloc(32) }),
    await upsertion('empty', 2, 'x', { saltedPassword: Buffer.alloc(0) }),
    await upsertion('unsalted', 1, 'x', { salt: Buffer.alloc(0) }),
    await upsertion('twice', 1, 'x'),
    await upsertion('twice', 1, 'y'),
    await upsertion('odd', 1, 'x', { mechanism: 3 }),
    await upsertion('good', 1, 'x'),
  ]
  const deletions = [{ name: 'nobody', mechanism: 1 }]
  const { results } = await call(AlterUserScramCredentials, 0, { deletions, upsertions })
  const { UNACCEPTABLE_CREDENTIAL, DUPLICATE_RESOURCE, UNSUPPORTED_SASL_MECHANISM, RESOURCE_NOT_FOUND } = KAFKA_ERRORS
  assert.deepEqual(Object.fromEntries(results.map(({ user, errorCode }) => [user, errorCode])), {
    nobody: RESOURCE_NOT_FOUND,
    '': UNACCEPTABLE_CREDENTIAL,
    few: UNACCEPTABLE_CREDENTIAL,
    many: UNACCEPTABLE_CREDENTIAL,
    short: KAFKA_ERRORS.NONE,
    empty: UNACCEPTABLE_CREDENTIAL,
    unsalted: UNACCEPTABLE_CREDENTIAL,
    twice: DUPLICATE_RESOURCE,
    odd: UNSUPPORTED_SASL_MECHANISM,
    good: KAFKA_ERRORS.NONE,
  })
  const removal = {
    deletions: [
      { name: 'good', mechanism: 1 },
      { name: 'short', mechanism: 2 },
    ],
    upsertions: [],
  }
  assert.equal((await call(AlterUserScramCredentials, 0, removal)).results[0]!.errorCode, KAFKA_ERRORS.NONE)
  assert.equal(core.controller.image.security.credentials.size, 0)
  await core.stop()
})

const user = (entityName: string | null) => ({ entityType: 'user', entityName })
const client = (entityName: string | null) => ({ entityType: 'client-id', entityName })

test('quotas are set for users and client ids, found by filters, and removed', async () => {
  const { core, call } = await started()
  const set = (value: number) => [{ key: 'producer_byte_rate', value, remove: false }]
  const entities = [[user('alice')], [user('alice'), client('app')], [user(null)], [client('app')]]
  for (let version = 0; version <= 1; version++) {
    const entries = entities.map((entity, index) => ({ entity, ops: set(1000 + index) }))
    const checked = await call(AlterClientQuotas, version, { entries, validateOnly: true })
    assert.ok(checked.entries.every(({ errorCode }) => errorCode === KAFKA_ERRORS.NONE))
    assert.equal(core.controller.image.security.quotas.size, 0)
    await call(AlterClientQuotas, version, { entries, validateOnly: false })
    const find = async (components: readonly object[], strict: boolean): Promise<(number | undefined)[]> => {
      const response = await call(DescribeClientQuotas, version, { components, strict })
      assert.equal(response.errorCode, KAFKA_ERRORS.NONE)
      return (response.entries ?? []).map(({ values }) => values[0]?.value).sort()
    }
    const named = (entityType: string, match: string) => ({ entityType, matchType: 0, match })
    assert.deepEqual(await find([], false), [1000, 1001, 1002, 1003])
    assert.deepEqual(await find([], true), [])
    assert.deepEqual(await find([named('user', 'alice')], false), [1000, 1001])
    assert.deepEqual(await find([named('user', 'alice')], true), [1000])
    assert.deepEqual(await find([{ entityType: 'user', matchType: 1, match: null }], true), [1002])
    assert.deepEqual(await find([{ entityType: 'client-id', matchType: 2, match: null }], false), [1001, 1003])
    const ops = [{ key: 'producer_byte_rate', value: 0, remove: true }]
    await call(AlterClientQuotas, version, { entries: entities.map((entity) => ({ entity, ops })) })
    assert.equal(core.controller.image.security.quotas.size, 0)
  }
  const odd = [{ entityType: 'group', matchType: 2, match: null }]
  assert.equal((await call(DescribeClientQuotas, 1, { components: odd })).errorCode, KAFKA_ERRORS.UNSUPPORTED_VERSION)
  const nameless = [{ entityType: 'user', matchType: 0, match: null }]
  assert.equal((await call(DescribeClientQuotas, 1, { components: nameless })).errorCode, KAFKA_ERRORS.INVALID_REQUEST)
  await core.stop()
})

test('an unenforceable quota is rejected with the reason', async () => {
  const { core, call } = await started()
  const entry = (entity: readonly object[], ...ops: readonly (readonly [string, number])[]) => {
    return { entity, ops: ops.map(([key, value]) => ({ key, value, remove: false })) }
  }
  const rate = ['consumer_byte_rate', 5] as const
  const entries = [
    entry([user('a')], ['request_percentage', 0]),
    entry([user('b')], ['connection_creation_rate', 5]),
    entry([user('c')], ['unknown', 5]),
    entry([user('d')], ['consumer_byte_rate', 0]),
    entry([user('e')], ['consumer_byte_rate', 1.5]),
    entry([user('')], rate),
    entry([], rate),
    entry([user('f'), user('g')], rate),
    entry([{ entityType: 'ip', entityName: '10.0.0.1' }], rate),
    entry([{ entityType: 'ip', entityName: 'host.example' }], ['connection_creation_rate', 5]),
    entry([{ entityType: 'group', entityName: 'g' }], rate),
    entry([user('h')], rate, rate),
    entry([user('good')], rate, ['controller_mutation_rate', 1.5], ['request_percentage', 50]),
    entry([user('good')], rate),
  ]
  const response = await call(AlterClientQuotas, 1, { entries, validateOnly: false })
  assert.deepEqual(
    response.entries.map(({ errorCode }) => errorCode),
    entries.map((_, index) => (index === entries.length - 2 ? KAFKA_ERRORS.NONE : KAFKA_ERRORS.INVALID_REQUEST)),
  )
  assert.match(response.entries[0]!.errorMessage ?? '', /request_percentage/)
  assert.equal(core.controller.image.security.quotas.size, 3)
  await core.stop()
})

test('without permission nothing is shown or changed, and validation errors are hidden', async () => {
  const { core, call } = await started('on')
  const refused = KAFKA_ERRORS.CLUSTER_AUTHORIZATION_FAILED
  const upsertions = [await upsertion('alice', 1, 'x')]
  const entries = [{ entity: [user('a')], ops: [{ key: 'unknown', value: 1, remove: false }] }]
  assert.equal((await call(DescribeAcls, 3, EVERY)).errorCode, refused)
  assert.equal(
    (await call(CreateAcls, 3, { creations: [{ ...ACL, resourceName: '' }] })).results[0]!.errorCode,
    refused,
  )
  assert.equal((await call(DeleteAcls, 3, { filters: [EVERY] })).filterResults[0]!.errorCode, refused)
  assert.equal((await call(DescribeUserScramCredentials, 0, { users: null })).errorCode, refused)
  assert.equal((await call(AlterUserScramCredentials, 0, { deletions: [], upsertions })).results[0]!.errorCode, refused)
  assert.equal((await call(DescribeClientQuotas, 1, { components: [] })).errorCode, refused)
  assert.equal((await call(AlterClientQuotas, 1, { entries })).entries[0]!.errorCode, refused)
  const { acls, credentials, quotas } = core.controller.image.security
  assert.deepEqual([acls.size, credentials.size, quotas.size], [0, 0, 0])
  await core.stop()
})
