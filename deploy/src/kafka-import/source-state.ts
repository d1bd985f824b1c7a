/** Reads the state of the source other than records: settings, sizes, groups, ACLs, quotas and users. */
import type { Acl, EntityQuotas } from '@stratalog/client'
import {
  DescribeAcls,
  DescribeClientQuotas,
  DescribeConfigs,
  DescribeGroups,
  DescribeLogDirs,
  DescribeUserScramCredentials,
  ListGroups,
  OffsetFetch,
} from '@stratalog/kafka'
import {
  ACL_OPERATIONS,
  ACL_PERMISSIONS,
  mapConcurrently,
  nameOfCode,
  PATTERN_TYPES,
  RESOURCE_TYPES,
} from '@stratalog/proto'
import { REQUESTS_IN_FLIGHT_MAX } from '../backup/concurrency.ts'
import type { KafkaCluster, SourceTopic } from './kafka-cluster.ts'
import { checked, fallbackOnKafka, isKafkaError, KafkaError } from './kafka-error.ts'

export interface SourceConfig {
  readonly key: string
  readonly value: string
  /** Kafka also reports a value that follows from `log.retention.hours` and the like as a default. */
  readonly source: 'topic' | 'broker' | 'default'
}

export interface SourceGroup {
  readonly groupId: string
  readonly protocolType: string
  /** `classic`, `consumer`, `share` or `streams`; empty before Kafka 3.8. */
  readonly groupType: string
  readonly hasMembers: boolean
  /** Whether an open transaction has offsets of the group. */
  readonly isPending: boolean
  /** Whether the import's user may list the group, but not read its offsets. */
  readonly isDenied: boolean
  readonly offsets: readonly { topic: string; partition: number; offset: number; metadata: string }[]
}

export interface SourceAccess {
  readonly acls: readonly Acl[]
  readonly quotas: readonly EntityQuotas[]
  /** Those with SCRAM passwords. */
  readonly users: readonly string[]
  /** What the import's user may not read. */
  readonly denied: readonly string[]
}

const TOPIC_CONFIG = 1
const DEFAULT_CONFIG = 5
const ANY = 1
const ALL_ADDRESSES = [{ entityType: 'ip', matchType: 2, match: null }]
const ENTITY_FIELDS: Readonly<Record<string, string>> = { user: 'user', 'client-id': 'clientId', ip: 'ip' }

export function readConfigs(kafka: KafkaCluster, topic: SourceTopic): Promise<SourceConfig[]> {
  const resources = [{ resourceType: RESOURCE_TYPES.topic, resourceName: topic.name, configurationKeys: null }]
  return kafka.retrying(async () => {
    // Brokers can have different defaults, so the same one is asked each time.
    const { results } = await kafka.send(kafka.leaderOf(topic, 0), DescribeConfigs, [1, 4], { resources })
    return checked(results[0]!, `the settings of ${topic.name}`).configs.flatMap(
      ({ name: key, value, configSource }) => {
        const source = configSource === TOPIC_CONFIG ? 'topic' : configSource === DEFAULT_CONFIG ? 'default' : 'broker'
        return value === null ? [] : { key, value, source }
      },
    )
  })
}

/** Returns the bytes on the leaders' disks by topic. It omits topics for which a leader does not tell. */
export async function readSizes(kafka: KafkaCluster): Promise<Map<string, number>> {
  const sizes = new Map<string, number>()
  for (const brokerId of kafka.brokers.keys()) {
    const response = await kafka.send(brokerId, DescribeLogDirs, [1, 2], { topics: null }).catch((error: unknown) => {
      if (!(error instanceof KafkaError)) throw error
    })
    for (const { name, partitions } of response?.results.flatMap(({ topics }) => topics) ?? []) {
      for (const { partitionIndex, partitionSize } of partitions) {
        // Redpanda lists a partition again for its bucket, and so does Kafka while it moves to another disk.
        const key = `${name}/${partitionIndex}/${brokerId}`
        sizes.set(key, Math.max(sizes.get(key) ?? 0, partitionSize))
      }
    }
  }
  const totals = [...kafka.topics.values()].map(({ name, leaderIds }) => {
    const sizeOf = (partition: number): number =>
      sizes.get(`${name}/${partition}/${leaderIds[partition]}`) ?? Number.NaN
    return [name, leaderIds.reduce((sum, _, partition) => sum + sizeOf(partition), 0)] as const
  })
  return new Map(totals.filter(([, bytes]) => !Number.isNaN(bytes)))
}

export function readGroups(kafka: KafkaCluster): Promise<SourceGroup[]> {
  return kafka.retrying(async () => {
    await kafka.refresh()
    if (kafka.hasOfflineCoordinator)
      throw new KafkaError('COORDINATOR_NOT_AVAILABLE', 'some groups in Kafka have no coordinator')
    const groups: SourceGroup[] = []
    for (const brokerId of kafka.brokers.keys()) {
      const listed = checked(await kafka.send(brokerId, ListGroups, [0, 5], {}), 'the list of groups').groups
      const read = async ({ groupId, protocolType, groupState, groupType }: (typeof listed)[number]): Promise<void> => {
        const group = {
          groupId,
          protocolType,
          groupType,
          hasMembers: false,
          isPending: false,
          isDenied: false,
          offsets: [],
        }
        try {
          const hasMembers = !['Empty', 'Dead'].includes(groupState || (await readState(kafka, brokerId, groupId)))
          const committed = groupType === 'share' ? {} : await readOffsets(kafka, brokerId, groupId)
          groups.push({ ...group, hasMembers, ...committed })
        } catch (error) {
          if (!isKafkaError(error, 'GROUP_AUTHORIZATION_FAILED')) throw error
          groups.push({ ...group, isDenied: true })
        }
      }
      await mapConcurrently(listed, REQUESTS_IN_FLIGHT_MAX, read)
    }
    return groups.sort((a, b) => (a.groupId < b.groupId ? -1 : 1))
  })
}

/** For brokers whose list of groups has no states. */
async function readState(kafka: KafkaCluster, brokerId: number, groupId: string): Promise<string> {
  const { groups } = await kafka.send(brokerId, DescribeGroups, [0, 4], { groups: [groupId] })
  return checked(groups[0]!, `the state of group ${groupId}`).groupState
}

async function readOffsets(
  kafka: KafkaCluster,
  brokerId: number,
  groupId: string,
  requireStable = true,
): Promise<Pick<SourceGroup, 'offsets' | 'isPending'>> {
  const subject = `the offsets of group ${groupId}`
  try {
    const response = await kafka.send(brokerId, OffsetFetch, [2, 7], (version) => ({
      groupId,
      topics: null,
      requireStable: requireStable && version === 7,
    }))
    const offsets = checked(response, subject).topics.flatMap(({ name: topic, partitions }) =>
      partitions.flatMap((each) => {
        const { partitionIndex: partition, committedOffset: offset, metadata } = checked(each, subject)
        return offset < 0 ? [] : { topic, partition, offset, metadata: metadata ?? '' }
      }),
    )
    return { offsets, isPending: !requireStable }
  } catch (error) {
    if (!isKafkaError(error, 'UNSTABLE_OFFSET_COMMIT')) throw error
    return await readOffsets(kafka, brokerId, groupId, false)
  }
}

export async function readAccess(kafka: KafkaCluster): Promise<SourceAccess> {
  const denied: string[] = []
  const read = <Item>(subject: string, attempt: () => Promise<Item[]>): Promise<Item[]> =>
    kafka.retrying(attempt).catch((error: unknown) => {
      if (isKafkaError(error, 'CLUSTER_AUTHORIZATION_FAILED')) denied.push(subject)
      else if (!isKafkaError(error, 'SECURITY_DISABLED', 'UNSUPPORTED_VERSION')) throw error
      return []
    })
  const acls = await read('ACLs', async () => {
    const names = { resourceNameFilter: null, principalFilter: null, hostFilter: null }
    const filter = { ...names, resourceTypeFilter: ANY, patternTypeFilter: ANY, operation: ANY, permissionType: ANY }
    const { resources } = checked(await kafka.send(null, DescribeAcls, [1, 3], filter), 'the ACLs')
    return resources.flatMap(({ resourceType, resourceName: name, patternType, acls: entries }) =>
      entries.map(({ principal, host, operation, permissionType }) => ({
        resourceType: nameOfCode(RESOURCE_TYPES, resourceType),
        pattern: nameOfCode(PATTERN_TYPES, patternType),
        operation: nameOfCode(ACL_OPERATIONS, operation),
        permission: nameOfCode(ACL_PERMISSIONS, permissionType),
        name,
        principal,
        host,
      })),
    ) as Acl[]
  })
  // Kafka lists the quotas of addresses only if they are asked for.
  const quotas = await read('quotas', async () => [
    ...(await readQuotas(kafka, [])),
    // Kafka before 2.8 has none.
    ...(await readQuotas(kafka, ALL_ADDRESSES).catch(fallbackOnKafka(['UNSUPPORTED_VERSION', 'INVALID_REQUEST'], []))),
  ])
  const users = await read('users', async () => {
    const response = await kafka.send(null, DescribeUserScramCredentials, [0, 0], { users: null })
    return checked(response, 'the users').results.map(({ user }) => user)
  })
  return {
    acls,
    quotas: [...new Map(quotas.map((each) => [JSON.stringify(each.entity), each])).values()],
    users,
    denied,
  }
}

async function readQuotas(kafka: KafkaCluster, components: readonly object[]): Promise<EntityQuotas[]> {
  const { entries } = checked(await kafka.send(null, DescribeClientQuotas, [0, 1], { components }), 'the quotas')
  return (entries ?? []).map(({ entity, values }) => ({
    entity: Object.fromEntries(
      entity.map(({ entityType, entityName }) => [ENTITY_FIELDS[entityType] ?? entityType, entityName]),
    ),
    quotas: Object.fromEntries(values.map(({ key, value }) => [key, value])),
  }))
}
