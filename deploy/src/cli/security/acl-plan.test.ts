import assert from 'node:assert/strict'
import { test } from 'node:test'
import { aclFilters, newAcls } from './acl-plan.ts'

test('every combination of users, resources, operations and addresses becomes an ACL', () => {
  const acls = newAcls({
    allow: ['alice', 'User:bob'],
    topic: ['a', 'b'],
    host: ['10.0.0.1', '10.0.0.2'],
    operation: ['read', 'write'],
  })
  assert.equal(acls.length, 16)
  assert.deepEqual([...new Set(acls.map(({ principal }) => principal))], ['User:alice', 'User:bob'])
  assert.deepEqual(acls[0], {
    resourceType: 'topic',
    name: 'a',
    pattern: 'literal',
    principal: 'User:alice',
    permission: 'allow',
    host: '10.0.0.1',
    operation: 'read',
  })
})

test('--producer with --consumer grants the permissions of both, without duplicates', () => {
  const acls = newAcls({
    allow: ['etl'],
    producer: true,
    consumer: true,
    prefix: true,
    cluster: true,
    topic: ['in-'],
    group: ['etl'],
    transactionalId: ['etl-'],
    operation: ['describe'],
  })
  const texts = acls.map(
    ({ resourceType, name, pattern, operation }) => `${resourceType} ${pattern} ${name} ${operation}`,
  )
  assert.deepEqual(texts, [
    'topic prefixed in- describe',
    'topic prefixed in- write',
    'topic prefixed in- create',
    'topic prefixed in- read',
    'group prefixed etl describe',
    'group prefixed etl read',
    'transactional-id prefixed etl- describe',
    'transactional-id prefixed etl- write',
    'cluster literal kafka-cluster describe',
  ])
})

test('ACL filters contain only the fields that the options specify', () => {
  assert.deepEqual(aclFilters({}, 'match'), [{}])
  assert.deepEqual(aclFilters({ user: ['a'], operation: ['read'] }, 'match'), [
    { principal: 'User:a', operation: 'read' },
  ])
  assert.deepEqual(aclFilters({ permission: 'deny', host: '*' }, 'literal'), [{ permission: 'deny', host: '*' }])
  const topic = { resourceType: 'topic', name: 't' }
  assert.deepEqual(aclFilters({ topic: ['t'] }, 'match'), [{ ...topic, pattern: 'match' }])
  assert.deepEqual(aclFilters({ topic: ['t'] }, 'literal'), [{ ...topic, pattern: 'literal' }])
  assert.deepEqual(aclFilters({ topic: ['t'], prefix: true }, 'match'), [{ ...topic, pattern: 'prefixed' }])
})
