/** Generates random ACLs, and reports any difference between the authorization decisions of Kafka and Stratalog. */
import { randomInt } from 'node:crypto'
import { seededRandom } from '@stratalog/broker/testing'
import { DescribeCluster, DescribeGroups, InitProducerId, Metadata } from '@stratalog/kafka'
import { ACL_OPERATIONS, ACL_PERMISSIONS, PATTERN_TYPES, RESOURCE_TYPES } from '@stratalog/proto'
import type { Report } from '../report.ts'
import { AclBroker, type AclMessage, USER } from './acl-broker.ts'

const ROUND_COUNT = 50
const ACLS_MAX = 8
const NAMES = ['a', 'ab', 'abc', 'b']
const HOSTS = ['*', '*', '127.0.0.1', '127.0.0.0/8', '10.0.0.0/8', '::1']
const { topic, group, cluster } = RESOURCE_TYPES
const COMMON_OPERATIONS = ['all', 'describe', 'describe-configs', 'alter-configs'] as const
/** Stratalog refuses a deny ACL for any other operation, because it would have no effect. */
const DENIABLE_OPERATIONS: Readonly<Record<number, readonly (keyof typeof ACL_OPERATIONS)[]>> = {
  [topic]: [...COMMON_OPERATIONS, 'read', 'write', 'create', 'delete', 'alter'],
  [group]: [...COMMON_OPERATIONS, 'read', 'delete'],
  [cluster]: [...COMMON_OPERATIONS, 'create', 'alter', 'cluster-action', 'idempotent-write'],
}

/** @param addresses HOST:PORT of Apache Kafka and of Stratalog. Both must enforce ACLs and have the test users. */
export async function compareAcls(
  addresses: readonly [string, string],
  report: Report,
  isCheckSelected: (name: string) => boolean,
): Promise<void> {
  const seed = Number(process.env['TEST_SEED'] ?? randomInt(2 ** 31))
  const name = `rights: what ${ROUND_COUNT} sets of random ACLs allow, TEST_SEED=${seed}`
  if (!isCheckSelected(name)) return
  const random = seededRandom(seed)
  using kafka = await AclBroker.connect(addresses[0])
  using stratalog = await AclBroker.connect(addresses[1])
  const brokers = [kafka, stratalog]
  await Promise.all(brokers.map((broker) => broker.createTopics(NAMES)))
  await report.check(name, async () => {
    for (let round = 0; round < ROUND_COUNT; round++) {
      const acls = Array.from({ length: 1 + Math.floor(random() * ACLS_MAX) }, () => randomAcl(random))
      const [expected, found] = await Promise.all(brokers.map((broker) => authorizationsUnder(broker, acls)))
      if (expected !== found) throw new Error(`${JSON.stringify(acls)}\nKafka:     ${expected}\nStratalog: ${found}`)
    }
  })
}

function randomAcl(random: () => number): AclMessage {
  const oneOf = <Item>(items: readonly Item[]): Item => items[Math.floor(random() * items.length)]!
  const resourceType = oneOf([topic, topic, group, cluster])
  const isDeny = random() < 1 / 3
  const named = {
    resourceName: oneOf([...NAMES, '*']),
    resourcePatternType: oneOf([PATTERN_TYPES.literal, PATTERN_TYPES.prefixed]),
  }
  return {
    resourceType,
    ...(resourceType === cluster
      ? { resourceName: 'kafka-cluster', resourcePatternType: PATTERN_TYPES.literal }
      : named),
    principal: oneOf([`User:${USER}`, `User:${USER}`, 'User:*', 'User:bob']),
    host: oneOf(HOSTS),
    operation: isDeny
      ? ACL_OPERATIONS[oneOf(DENIABLE_OPERATIONS[resourceType]!)]
      : oneOf(Object.values(ACL_OPERATIONS)),
    permissionType: isDeny ? ACL_PERMISSIONS.deny : ACL_PERMISSIONS.allow,
  }
}

/** Returns the user's authorized operations on each resource as bit masks, and whether it gets a producer id. */
async function authorizationsUnder(broker: AclBroker, acls: readonly AclMessage[]): Promise<string> {
  await broker.setAcls(acls)
  const { topics } = await broker.kafka(Metadata, 12, {
    topics: NAMES.map((name) => ({ name })),
    includeTopicAuthorizedOperations: true,
  })
  const { groups } = await broker.kafka(DescribeGroups, 5, { groups: NAMES, includeAuthorizedOperations: true })
  const { clusterAuthorizedOperations } = await broker.kafka(DescribeCluster, 1, {
    includeClusterAuthorizedOperations: true,
  })
  const { errorCode } = await broker.kafka(InitProducerId, 4, { transactionalId: null })
  const bits = (operations: number): string => operations.toString(2)
  return JSON.stringify({
    topics: topics.map((each) => [each.name, each.errorCode, bits(each.topicAuthorizedOperations)].join(' ')).sort(),
    groups: groups.map((each) => [each.groupId, each.errorCode, bits(each.authorizedOperations)].join(' ')).sort(),
    cluster: bits(clusterAuthorizedOperations),
    producerId: errorCode,
  })
}
