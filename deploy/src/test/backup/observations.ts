/**
 * Reads every kind of cluster state as clients see it. The results are normalized, so that a cluster and its restored
 * copy compare equal.
 */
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
import { resumesAtLogStart } from '../../backup/parts/save-records.ts'
import { type InProcessCluster, type SeenRecord, textOf } from '../cluster/in-process-cluster.ts'
import { connectToCoordinator } from './backup-fixture.ts'
import { GROUP_RESOURCE } from './group-steps.ts'
import { COMPACTED_TOPIC, groupsOf, PASSWORDS, QUEUES, ROUTED, SHARE_GROUPS, SUBJECTS } from './history.ts'

type Observation = (cluster: InProcessCluster, topics: readonly TopicMetadata[]) => Promise<unknown>

const isQueue = (name: string): boolean => QUEUES.includes(name)
const isDeadLetterTopic = (name: string): boolean => name.endsWith('.dead')

export const OBSERVATIONS: Readonly<Record<StateKind, Observation>> = {
  topic: (cluster, topics) =>
    byTopic(
      topics,
      () => true,
      (topic) => describeTopic(cluster, topic),
    ),
  'compacted-topic': (cluster, topics) =>
    byTopic(
      topics,
      (name) => name === COMPACTED_TOPIC,
      async ({ name }) => latestValues(await cluster.records(name)),
    ),
  transaction: async ({ client }) => await client.admin.transactions.list(),
  'consumer-group': describeGroups,
  'classic-group': listKafkaGroups,
  'share-group': describeShareGroups,
  queue: (cluster, topics) =>
    byTopic(topics, isQueue, ({ name }) =>
      Promise.all(groupsOf(name).map((group) => describeQueue(cluster, name, group))),
    ),
  'queue-controls': async (cluster, topics) => ({
    ...(await byTopic(topics, isQueue, ({ name }) =>
      Promise.all(groupsOf(name).map((group) => queueControls(cluster, name, group))),
    )),
    ...(await byTopic(
      topics,
      (name) => name === ROUTED.queue,
      () => describeRoutedQueue(cluster),
    )),
  }),
  'dead-letter': (cluster, topics) =>
    byTopic(topics, isDeadLetterTopic, ({ name }) => describeQueue(cluster, name, name)),
  'delayed-job': (cluster, topics) => byTopic(topics, isQueue, ({ name }) => delayedJobs(cluster, name, false)),
  schedule: (cluster, topics) => byTopic(topics, isQueue, ({ name }) => delayedJobs(cluster, name, true)),
  schema: describeSchemas,
  user: describeUsers,
  acl: async ({ client }) => (await client.admin.security.listAcls()).map((acl) => JSON.stringify(acl)).sort(),
  quota: ({ client }) => client.admin.security.listQuotas(),
  'dynamic-setting': async ({ client }) => {
    const entries = await client.admin.describeBrokerConfig(1)
    return entries.filter(({ source }) => source === 'broker' || source === 'all-brokers')
  },
}

export async function observe(cluster: InProcessCluster): Promise<Record<string, unknown>> {
  const topics = await cluster.topics()
  const all = Object.entries(OBSERVATIONS).map(async ([kind, observation]) => [
    kind,
    await observation(cluster, topics),
  ])
  return Object.fromEntries(await Promise.all(all))
}

/** Returns each queue's unfinished jobs. Omits offsets and times, because a delayed job gets them when it is due. */
export async function observeJobs(cluster: InProcessCluster): Promise<unknown> {
  return await byTopic(await cluster.topics(), isQueue, async ({ name: queue }) => {
    const { scheduled } = await cluster.client.call(QueuesService.describeQueue, { queue })
    const { jobs } = await cluster.client.call(QueuesService.peekJobs, { queue, count: 1000 })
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
  cluster: InProcessCluster,
  { name, partitions, replicationFactor }: TopicMetadata,
): Promise<unknown> {
  const { admin } = cluster.client
  const configs = (await admin.describeTopicConfig(name)).map(({ key, value }) => `${key}=${value}`)
  const offsetResults = await admin.listOffsets(
    partitions.map(({ partition }) => ({ topic: name, partition, position: 'latest' })),
  )
  for (const { error } of offsetResults) assert.equal(error, null)
  // A queue's offset ranges are omitted, because the two clusters delete finished jobs at different times.
  // The other observations show the jobs with their offsets.
  if (isQueue(name) || isDeadLetterTopic(name) || name === ROUTED.queue)
    return { replicationFactor, configs, partitionCount: partitions.length }
  // The offsets of an emptied partition may differ, because deleting all records also writes a control batch.
  const ranges = offsetResults.map(({ logStartOffset: start, visibleEnd: end }) =>
    start === end && end > 0 ? 'emptied' : [start, end],
  )
  return { replicationFactor, configs, ranges, records: name === COMPACTED_TOPIC ? null : await cluster.records(name) }
}

function latestValues(records: readonly SeenRecord[]): SeenRecord[] {
  const latest = new Map(records.map((record) => [record.key, record]))
  return [...latest.values()].filter(({ value }) => value !== null).sort((a, b) => a.offset - b.offset)
}

async function describeGroups(cluster: InProcessCluster): Promise<unknown> {
  const { admin } = cluster.client
  const { groups, errors } = await admin.listGroups()
  assert.deepEqual(errors, [])
  const described = groups.map(async ({ groupId, state, protocolType, isClassic }) => {
    const committed = await admin.fetchOffsets(groupId).catch((error: unknown) => {
      if (isStratalogError(error, 'INCONSISTENT_GROUP_PROTOCOL')) return []
      throw error
    })
    const offsets = await Promise.all(committed.map((offset) => describeOffset(cluster, offset)))
    return { groupId, state, protocolType, isClassic, offsets: offsets.sort() }
  })
  return await Promise.all(described)
}

/** Formats a committed offset. Every offset from which a consumer would resume at the log start is shown as `start`. */
async function describeOffset(
  { client }: InProcessCluster,
  { topic, topicId, partition, offset, metadata }: CommittedOffset,
): Promise<string> {
  const [bounds] = await client.admin.listOffsets([{ topic, partition, position: 'latest' }])
  const { logStartOffset, error } = bounds!
  assert.equal(error, null)
  const position = { topic, topicId: topicId.toString('hex'), partition, offset: offset! }
  const isAtStart = offset === logStartOffset || (await resumesAtLogStart(client, position, logStartOffset))
  return `${topic}-${partition}@${isAtStart ? 'start' : offset} ${metadata}`
}

async function listKafkaGroups(cluster: InProcessCluster): Promise<unknown> {
  const lists = cluster.brokers.map(async (_, index) => {
    using kafka = await cluster.connectKafka(index + 1)
    const { errorCode, groups } = await kafka.call(ListGroups, 5, {})
    assert.equal(errorCode, 0)
    return groups.map(({ groupId, groupType, groupState, protocolType }) =>
      [groupId, groupType, groupState, protocolType].join(),
    )
  })
  return (await Promise.all(lists)).flat().sort()
}

async function describeShareGroups(cluster: InProcessCluster, topics: readonly TopicMetadata[]): Promise<unknown> {
  const described = SHARE_GROUPS.map(async (groupId) => {
    using kafka = await connectToCoordinator(cluster, groupId)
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
        ({ name }) => describeQueue(cluster, name, groupId),
      ),
    }
  })
  return await Promise.all(described)
}

async function describeQueue({ client }: InProcessCluster, queue: string, group: string): Promise<unknown> {
  const { ready, taken, delayed, scheduled, dead } = await client.call(QueuesService.describeQueue, { queue, group })
  const { jobs } = await client.call(QueuesService.peekJobs, { queue, group, count: 1000 })
  const unfinishedJobs = jobs.map(({ delivery, putAtMs, ...job }) => {
    return [delivery?.partition, delivery?.offset, delivery?.attempt, putAtMs, contentOf(job)]
  })
  return { ready, taken, delayed, scheduled, dead, open: unfinishedJobs }
}

/**
 * Like any group that has not started, the own group shows every job that is not deleted yet. Only those without a
 * binding are independent of timing. {@link describeGroups} shows that a restore has not started it.
 */
async function describeRoutedQueue(cluster: InProcessCluster): Promise<unknown> {
  const { queue, group, key } = ROUTED
  const { jobs } = await cluster.client.call(QueuesService.peekJobs, { queue, count: 1000 })
  const unrouted = jobs.filter((job) => Buffer.from(job.key!).toString() !== key)
  return {
    unrouted: unrouted.map((job) => [job.delivery?.offset, contentOf(job)]),
    jobs: await describeQueue(cluster, queue, group),
    controls: await queueControls(cluster, queue, group),
  }
}

async function queueControls({ client }: InProcessCluster, queue: string, group: string): Promise<unknown> {
  const { paused, rateLimit, bindings, formerBindings } = (
    await client.call(QueuesService.describeQueue, { queue, group })
  ).controls!
  return {
    paused,
    rateLimit: [rateLimit?.max, rateLimit?.periodMs],
    formerBindings: formerBindings!.map((former) => [former.bindings!.length, former.startOffsets, former.endOffsets]),
    bindings: bindings!.map(({ keyPattern, headers }) => [
      keyPattern,
      headers!.map(({ key, value }) => [key, value ? Buffer.from(value).toString('hex') : null]),
    ]),
  }
}

/** Lists delayed jobs with their due times, which only this call reveals. {@link observeJobs} checks their delivery. */
async function delayedJobs({ client }: InProcessCluster, queue: string, isSchedule: boolean): Promise<unknown> {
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

async function describeSchemas({ client: { schemas } }: InProcessCluster): Promise<unknown> {
  const settings = [null, ...SUBJECTS].map(async (subject) => [
    await schemas.compatibility(subject, { defaultToGlobal: true }),
    await schemas.mode(subject, { defaultToGlobal: true }),
  ])
  const versionsOf = async (subject: string): Promise<unknown> => {
    const numbers = await schemas.versions(subject, { deleted: true })
    return await Promise.all(numbers.map((version) => schemas.version(subject, version, { deleted: true })))
  }
  const versions = schemas.subjects({ deleted: true }).then((subjects) => Promise.all(subjects.map(versionsOf)))
  return await Promise.all([schemas.subjects(), versions, ...settings])
}

/** Lists the users, and which passwords authenticate them. */
async function describeUsers({ client, bootstrap }: InProcessCluster): Promise<unknown> {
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
