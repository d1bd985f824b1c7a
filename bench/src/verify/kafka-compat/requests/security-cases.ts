/** Kafka compatibility test cases for the requests that administer users, ACLs and quotas. */
import { setTimeout as sleep } from 'node:timers/promises'
import {
  AlterClientQuotas,
  AlterUserScramCredentials,
  CreateAcls,
  DeleteAcls,
  DescribeAcls,
  DescribeClientQuotas,
  DescribeUserScramCredentials,
} from '@stratalog/kafka'
import { ACL_OPERATIONS, ACL_PERMISSIONS, PATTERN_TYPES, RESOURCE_TYPES } from '@stratalog/proto'
import { ANY, EVERY_ACL } from './acl-filter.ts'
import { type RequestCase, type RequestTarget, requestCase } from './request-case.ts'

const ACL = {
  resourceType: RESOURCE_TYPES.topic,
  resourceName: 'guarded',
  resourcePatternType: PATTERN_TYPES.literal,
  principal: 'User:alice',
  host: '*',
  operation: ACL_OPERATIONS.read,
  permissionType: ACL_PERMISSIONS.allow,
}

async function createAcls({ connection }: RequestTarget, creations: readonly object[]): Promise<number[]> {
  const { results } = await connection.call(CreateAcls, 3, { creations })
  return results.map(({ errorCode }) => errorCode)
}

async function describeAclCounts({ connection }: RequestTarget, filter: object) {
  const { errorCode, resources } = await connection.call(DescribeAcls, 3, { ...EVERY_ACL, ...filter })
  return [errorCode, resources.map(({ resourceName, acls }) => `${resourceName} ${acls.length}`).sort()]
}

const acls: readonly RequestCase[] = [
  requestCase(
    'CreateAcls: rejected entries',
    (target) =>
      createAcls(target, [
        { ...ACL, resourceName: '' },
        { ...ACL, principal: 'alice' },
        { ...ACL, resourceType: RESOURCE_TYPES.cluster, resourceName: 'other' },
        { ...ACL, host: '10.0.0.0/99' },
        { ...ACL, resourcePatternType: PATTERN_TYPES.match },
        { ...ACL, resourceType: ANY },
        { ...ACL, operation: ANY },
        { ...ACL, permissionType: ANY },
      ]),
    'INVALID_REQUEST for each invalid entry',
  ),
  requestCase('DescribeAcls and DeleteAcls: filters', async (target) => {
    const created = await createAcls(target, [
      ACL,
      ACL,
      { ...ACL, operation: ACL_OPERATIONS.write },
      { ...ACL, resourceName: 'gua', resourcePatternType: PATTERN_TYPES.prefixed },
      { ...ACL, resourceName: '*', principal: 'User:*' },
    ])
    const topicFilter = { resourceTypeFilter: RESOURCE_TYPES.topic, resourceNameFilter: 'guarded' }
    const found = []
    for (const filter of [
      {},
      topicFilter,
      { ...topicFilter, patternTypeFilter: PATTERN_TYPES.match },
      { ...topicFilter, patternTypeFilter: PATTERN_TYPES.literal },
      { ...topicFilter, patternTypeFilter: PATTERN_TYPES.prefixed },
      { principalFilter: 'User:*' },
      { operation: ACL_OPERATIONS.write },
      { resourceTypeFilter: RESOURCE_TYPES.cluster },
    ]) {
      found.push(await describeAclCounts(target, filter))
    }
    const filters = [{ ...EVERY_ACL, ...topicFilter }, EVERY_ACL, { ...EVERY_ACL, principalFilter: 'User:nobody' }]
    const { filterResults } = await target.connection.call(DeleteAcls, 3, { filters })
    const deleted = filterResults.map(({ errorCode, matchingAcls }) => [errorCode, matchingAcls.length])
    return [created, found, deleted, await describeAclCounts(target, {})]
  }),
]

const SCRAM_CREDENTIAL = { salt: Buffer.from('some salt'), saltedPassword: Buffer.alloc(32, 7), iterations: 4096 }

async function alterUsers({ connection }: RequestTarget, upsertions: readonly object[], deletions: readonly object[]) {
  const { results } = await connection.call(AlterUserScramCredentials, 0, { upsertions, deletions })
  return results.map(({ user, errorCode }) => `${user}: ${errorCode}`).sort()
}

const users: readonly RequestCase[] = [
  requestCase('AlterUserScramCredentials: invalid users are rejected individually', (target) =>
    alterUsers(
      target,
      [
        { name: 'good', mechanism: 1, ...SCRAM_CREDENTIAL },
        { name: '', mechanism: 1, ...SCRAM_CREDENTIAL },
        { name: 'few', mechanism: 1, ...SCRAM_CREDENTIAL, iterations: 4095 },
        { name: 'many', mechanism: 1, ...SCRAM_CREDENTIAL, iterations: 16385 },
        { name: 'odd', mechanism: 7, ...SCRAM_CREDENTIAL },
        { name: 'twice', mechanism: 1, ...SCRAM_CREDENTIAL },
        { name: 'twice', mechanism: 1, ...SCRAM_CREDENTIAL },
      ],
      [{ name: 'nobody', mechanism: 1 }],
    ),
  ),
  requestCase('DescribeUserScramCredentials: all, and by name', async (target) => {
    const send = async (names: readonly string[] | null) => {
      const request = { users: names?.map((name) => ({ name })) ?? null }
      const { errorCode, results } = await target.connection.call(DescribeUserScramCredentials, 0, request)
      const found = results.map((each) => JSON.stringify([each.user, each.errorCode, each.credentialInfos]))
      return [errorCode, found.sort()]
    }
    return [await send(null), await send(['good', 'nobody', 'nobody', 'other'])]
  }),
  requestCase('AlterUserScramCredentials: a user is deleted', async (target) => {
    const removal = [{ name: 'good', mechanism: 1 }]
    return [await alterUsers(target, [], removal), await alterUsers(target, [], removal)]
  }),
]

const user = (entityName: string | null) => ({ entityType: 'user', entityName })
const client = (entityName: string | null) => ({ entityType: 'client-id', entityName })

async function alterQuotas(
  { connection }: RequestTarget,
  changes: readonly (readonly [readonly object[], string, number | null])[],
) {
  const entries = changes.map(([entity, key, value]) => {
    return { entity, ops: [{ key, value: value ?? 0, remove: value === null }] }
  })
  const response = await connection.call(AlterClientQuotas, 1, { entries, validateOnly: false })
  return response.entries
    .map(({ entity, errorCode }) => `${entity.map((part) => JSON.stringify(part)).sort()}: ${errorCode}`)
    .sort()
}

/** Kafka's broker applies a change shortly after its controller has acknowledged it. */
const APPLY_DELAY_MS = 1000
const PRODUCER_RATE_KEY = 'producer_byte_rate'

const quotas: readonly RequestCase[] = [
  requestCase('AlterClientQuotas: rejected entries', (target) =>
    alterQuotas(target, [
      [[user('a')], 'no_such_rate', 5],
      [[user('b')], PRODUCER_RATE_KEY, 1.5],
      [[user('c')], 'connection_creation_rate', 5],
      [[{ entityType: 'ip', entityName: '10.0.0.1' }], PRODUCER_RATE_KEY, 5],
      [[user('')], PRODUCER_RATE_KEY, 5],
      [[{ entityType: 'group', entityName: 'g' }], PRODUCER_RATE_KEY, 5],
    ]),
  ),
  requestCase('DescribeClientQuotas: filters', async (target) => {
    const entities = [[user('alice')], [user('alice'), client('app')], [user(null)], [client('app')]]
    const setResults = await alterQuotas(
      target,
      entities.map((entity, index) => [entity, PRODUCER_RATE_KEY, 1000 + index]),
    )
    await sleep(APPLY_DELAY_MS)
    const found = []
    for (const [strict, ...components] of [
      [false],
      [true],
      [false, { entityType: 'user', matchType: 0, match: 'alice' }],
      [true, { entityType: 'user', matchType: 0, match: 'alice' }],
      [true, { entityType: 'user', matchType: 1, match: null }],
      [false, { entityType: 'client-id', matchType: 2, match: null }],
      [false, { entityType: 'group', matchType: 2, match: null }],
      [false, { entityType: 'user', matchType: 0, match: null }],
      [false, { entityType: 'user', matchType: 2, match: null }, { entityType: 'ip', matchType: 2, match: null }],
    ] as const) {
      const response = await target.connection.call(DescribeClientQuotas, 1, { components, strict })
      const values = response.entries?.flatMap((entry) => entry.values.map(({ value }) => value)).sort()
      found.push([response.errorCode, values ?? null])
    }
    const removeResults = await alterQuotas(
      target,
      entities.map((entity) => [entity, PRODUCER_RATE_KEY, null]),
    )
    return [setResults, found, removeResults]
  }),
]

export const securityCases: readonly RequestCase[] = [...acls, ...users, ...quotas]
