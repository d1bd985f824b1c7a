/** Client-visible observations of every kind of state, in a form that is equal for a cluster and its restored copy. */
import assert from 'node:assert/strict'
import {
  type CommittedOffset,
  createClient,
  isStratalogError,
  SILENT_LOGGER,
  type TopicMetadata,
} from '@stratalog/client'
import { DescribeConfigs, DescribeShareGroupOffsets, ListGroups } from '@stratalog/kafka'
import { BackupService, QueuesService, type StateKind, type stratalog } from '@stratalog/proto'
import { resumesAtStart } from '../../cli/backup/resumed-offsets.ts'
import { GROUP_RESOURCE } from './group-steps.ts'
import { COMPACTED_TOPIC, groupsOf, PASSWORDS, QUEUES, SHARE_GROUPS } from './history.ts'
import { type BackupTestCluster, type SeenRecord, textOf } from './site.ts'

type Observation = (site: BackupTestCluster, topics: readonly TopicMetadata[]) => Promise<unknown>

const isQueue = (name: string): boolean => QUEUES.includes(name)
const isDead = (name: string): boolean => name.endsWith('.dead')

export const OBSERVATIONS: Readonly<Record<StateKind, Observation>> = {
  topic: (site, topics) =>
    byTopic(
      topics,
      () => true,
      (topic) => describeTopic(site, topic),
    ),
  'compacted-topic': (site, topics) =>
    byTopic(
      topics,
      (name) => name === COMPACTED_TOPIC,
      async ({ name }) => latestValues(await site.records(name)),
    ),
  transaction: async ({ client }) => await client.admin.transactions.list(),
  'consumer-group': describeGroups,
  'classic-group': listKafkaGroups,
  'share-group': describeShareGroups,
  queue: (site, topics) =>
    byTopic(topics, isQueue, ({ name }) =>
      Promise.all(groupsOf(name).map((group) => describeQueue(site, name, group))),
    ),
  'queue-controls': (site, topics) =>
    byTopic(topics, isQueue, ({ name }) =>
      Promise.all(groupsOf(name).map((group) => queueControls(site, name, group))),
    ),
  'dead-letter': (site, topics) => byTopic(topics, isDead, ({ name }) => describeQueue(site, name, name)),
  'delayed-job': (site, topics) => byTopic(topics, isQueue, ({ name }) => delayedJobs(site, name, false)),
  schedule: (site, topics) => byTopic(topics, isQueue, ({ name }) => delayedJobs(site, name, true)),
  user: describeUsers,
  acl: async ({ client }) => (await client.admin.security.listAcls()).map((acl) => JSON.stringify(acl)).sort(),
  quota: ({ client }) => client.admin.security.listQuotas(),
  'dynamic-setting': async ({ client }) => {
    const entries = await client.admin.describeBrokerConfig(1)
    return entries.filter(({ source }) => source === 'broker' || source === 'all-brokers')
  },
}

export async function observe(site: BackupTestCluster): Promise<Record<string, unknown>> {
  const topics = await site.topics()
  const all = Object.entries(OBSERVATIONS).map(async ([kind, observation]) => [kind, await observation(site, topics)])
  return Object.fromEntries(await Promise.all(all))
}

/** The jobs that each group has left, without the offsets and times that a job gets when it becomes due. */
export async function observeJobs(site: BackupTestCluster): Promise<unknown> {
  return await byTopic(await site.topics(), isQueue, async ({ name: queue }) => {
    const { scheduled } = await site.client.call(QueuesService.describeQueue, { queue })
    const { jobs } = await site.client.call(QueuesService.peekJobs, { queue, count: 1000 })
    return { scheduled, jobs: jobs.map((job) => JSON.stringify([job.delivery?.partition, contentOf(job)])).sort() }
  })
}

async function byTopic(
  topics: readonly TopicMetadata[],
  isWanted: (name: string) => boolean,
  observation: (topic: TopicMetadata) => Promise<unknown>,
): Promise<Record<string, unknown>> {
  const wanted = topics.filter(({ name }) => isWanted(name))
  return Object.fromEntries(await Promise.all(wanted.map(async (topic) => [topic.name, await observation(topic)])))
}

async function describeTopic(
  site: BackupTestCluster,
  { name, partitions, replicationFactor }: TopicMetadata,
): Promise<unknown> {
  const { admin } = site.client
  const configs = (await admin.describeTopicConfig(name)).map(({ key, value }) => `${key}=${value}`)
  const offsetResults = await admin.listOffsets(
    partitions.map(({ partition }) => ({ topic: name, partition, position: 'latest' })),
  )
  for (const { error } of offsetResults) assert.equal(error, null)
  // A queue's offset ranges are omitted, because each cluster deletes finished jobs at different times.
  // The other observations show the jobs with their offsets.
  if (isQueue(name)) return { replicationFactor, configs, partitionCount: partitions.length }
  // The offsets of an emptied partition may differ, because deleting all records also writes a control batch.
  const ranges = offsetResults.map(({ logStartOffset: start, visibleEnd: end }) =>
    start === end && end > 0 ? 'emptied' : [start, end],
  )
  return { replicationFactor, configs, ranges, records: name === COMPACTED_TOPIC ? null : await site.records(name) }
}

function latestValues(records: readonly SeenRecord[]): SeenRecord[] {
  const latest = new Map(records.map((record) => [record.key, record]))
  return [...latest.values()].filter(({ value }) => value !== null).sort((a, b) => a.offset - b.offset)
}

async function describeGroups(site: BackupTestCluster): Promise<unknown> {
  const { admin } = site.client
  const { groups, errors } = await admin.listGroups()
  assert.deepEqual(errors, [])
  const described = groups.map(async ({ groupId, state, protocolType, isClassic }) => {
    const committed = await admin.fetchOffsets(groupId).catch((error: unknown) => {
      if (isStratalogError(error, 'INCONSISTENT_GROUP_PROTOCOL')) return []
      throw error
    })
    const offsets = await Promise.all(committed.map((offset) => describeOffset(site, offset)))
    return { groupId, state, protocolType, isClassic, offsets: offsets.sort() }
  })
  return await Promise.all(described)
}

/** Formats a committed offset. Every offset from which a consumer would resume at the log start is shown as `start`. */
async function describeOffset(
  { client }: BackupTestCluster,
  { topic, topicId, partition, offset, metadata }: CommittedOffset,
): Promise<string> {
  const [bounds] = await client.admin.listOffsets([{ topic, partition, position: 'latest' }])
  const { logStartOffset, error } = bounds!
  assert.equal(error, null)
  const position = { topic, topicId: topicId.toString('hex'), partition, offset: offset! }
  const isAtStart = offset === logStartOffset || (await resumesAtStart(client, position, logStartOffset))
  return `${topic}-${partition}@${isAtStart ? 'start' : offset} ${metadata}`
}

async function listKafkaGroups(site: BackupTestCluster): Promise<unknown> {
  const lists = site.brokers.map(async (_, index) => {
    using kafka = await site.connectKafka(index + 1)
    const { errorCode, groups } = await kafka.call(ListGroups, 5, {})
    assert.equal(errorCode, 0)
    return groups.map(({ groupId, groupType, groupState, protocolType }) =>
      [groupId, groupType, groupState, protocolType].join(),
    )
  })
  return (await Promise.all(lists)).flat().sort()
}

async function describeShareGroups(site: BackupTestCluster, topics: readonly TopicMetadata[]): Promise<unknown> {
  const described = SHARE_GROUPS.map(async (groupId) => {
    using kafka = await site.connectKafkaCoordinator(groupId)
    const resources = [{ resourceType: GROUP_RESOURCE, resourceName: groupId, configurationKeys: null }]
    const [result] = (await kafka.call(DescribeConfigs, 4, { resources })).results
    assert.equal(result!.errorCode, 0)
    const [group] = (await kafka.call(DescribeShareGroupOffsets, 1, { groups: [{ groupId, topics: null }] })).groups
    return {
      settings: result!.configs.map(({ name, value }) => `${name}=${value}`),
      errorCode: group!.errorCode,
      offsets: group!.topics.map(({ topicName, partitions }) => [
        topicName,
        partitions.map(({ startOffset, lag }) => [startOffset, lag]),
      ]),
      records: await byTopic(
        topics,
        (name) => name === 'shared',
        ({ name }) => describeQueue(site, name, groupId),
      ),
    }
  })
  return await Promise.all(described)
}

async function describeQueue({ client }: BackupTestCluster, queue: string, group: string): Promise<unknown> {
  const { ready, taken, delayed, scheduled, dead } = await client.call(QueuesService.describeQueue, { queue, group })
  const { jobs } = await client.call(QueuesService.peekJobs, { queue, group, count: 1000 })
  const unfinishedJobs = jobs.map(({ delivery, putAtMs, ...job }) => {
    return [delivery?.partition, delivery?.offset, delivery?.attempt, putAtMs, contentOf(job)]
  })
  return { ready, taken, delayed, scheduled, dead, open: unfinishedJobs }
}

async function queueControls({ client }: BackupTestCluster, queue: string, group: string): Promise<unknown> {
  const { paused, rateLimit, bindings } = (await client.call(QueuesService.describeQueue, { queue, group })).controls!
  return {
    paused,
    rateLimit: [rateLimit?.max, rateLimit?.periodMs],
    bindings: bindings!.map(({ keyPattern, headers }) => [
      keyPattern,
      headers!.map(({ key, value }) => [key, value ? Buffer.from(value).toString('hex') : null]),
    ]),
  }
}

/** Lists delayed jobs with their due times, which only this call reveals. {@link observeJobs} checks their delivery. */
async function delayedJobs({ client }: BackupTestCluster, queue: string, isSchedule: boolean): Promise<unknown> {
  const { jobs } = await client.call(BackupService.exportDelayedJobs, { queue })
  const wanted = jobs.filter(({ everyMs, cron }) => Boolean(everyMs || cron) === isSchedule)
  return wanted.map((job) => ({ ...job, ...contentOf(job) }))
}

function contentOf({ key, value, headers }: Pick<stratalog.v1.Job.$Properties, 'key' | 'value' | 'headers'>): object {
  return {
    key: textOf(key),
    value: textOf(value),
    headers: (headers ?? []).map((each) => [each.key, textOf(each.value)]),
  }
}

/** Lists the users, and which passwords authenticate them. */
async function describeUsers({ client, bootstrap }: BackupTestCluster): Promise<unknown> {
  const described = (await client.admin.security.listUsers()).map(async (user) => {
    const outcomes = PASSWORDS.map(async (password) => {
      await using userClient = createClient({ bootstrap, auth: { user: user.name, password }, logger: SILENT_LOGGER })
      return await userClient.admin.describeCluster().then(
        () => 'accepted',
        (error: { readonly code: string }) => error.code,
      )
    })
    return { ...user, outcomes: await Promise.all(outcomes) }
  })
  return await Promise.all(described)
}
