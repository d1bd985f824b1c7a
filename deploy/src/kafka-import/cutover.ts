/**
 * Completes an import while Kafka is idle. Each step can be repeated, so the same command continues after a failure.
 * Invariant: a topic counts as imported only if Kafka was idle from before its last copy until after its verification.
 */

import { isPage } from '@stratalog/bucket'
import { delay } from '@stratalog/client'
import { createConsumer } from '@stratalog/consumer'
import { mapConcurrently } from '@stratalog/proto'
import { crc32c, decodeBatch, type LogRecord } from '@stratalog/proto/records'
import { summarizeProblems } from '../backup/backup-summary.ts'
import { REQUESTS_IN_FLIGHT_MAX } from '../backup/concurrency.ts'
import { CommandError } from '../diagnostics/command-error.ts'
import type { TopicCopier } from './copy-topics.ts'
import { type AllBounds, endsOf, findActivity, listed, readBounds } from './import-checks.ts'
import { findTopic, type ImportContext, type PlannedImport, selectSource, type TargetTopic } from './import-plan.ts'
import type { SourceBounds } from './kafka-cluster.ts'
import { fallbackOnKafka } from './kafka-error.ts'
import { PartitionReader } from './partition-reader.ts'
import type { SourceAccess, SourceGroup } from './source-state.ts'
import { digestOf } from './stage.ts'
import { missingOffsets, writeAccess, writeGroups } from './write-state.ts'
import { removeStaged, type WriteOptions, writeTopics } from './write-topics.ts'

type GroupOffset = SourceGroup['offsets'][number]

/**
 * Remembers the offsets, ACLs and quotas that cutovers have written. They may have been changed or removed in the target
 * since, which a later run must not undo.
 */
interface WrittenState {
  /** Omits the group with the empty id, which only Kafka accepts. */
  newOffsets(groups: readonly SourceGroup[]): SourceGroup[]
  newAccess(access: SourceAccess): SourceAccess
  addOffsets(groups: readonly SourceGroup[]): Promise<void>
  addAccess(access: SourceAccess): Promise<void>
}

async function readWrittenState(context: ImportContext, topics: readonly PlannedImport[]): Promise<WrittenState> {
  const { client, kafka, stage, target } = context
  const idOf = async ({ source: { name } }: PlannedImport) =>
    [name, (await findTopic(client, name, kafka.signal))?.topicId.toString('hex')] as const
  // In the target. A topic that is imported again needs its offsets again.
  const topicIds = new Map(await mapConcurrently(topics, REQUESTS_IN_FLIGHT_MAX, idOf))
  const digests = new Set(await stage.readDigests(target.foundingId))
  const itemOf = ({ groupId }: SourceGroup, offset: GroupOffset): object => ({
    groupId,
    topicId: topicIds.get(offset.topic),
    ...offset,
  })
  const isNew = (item: object): boolean => !digests.has(digestOf(item))
  const add = async (items: readonly object[]): Promise<void> => {
    for (const item of items) digests.add(digestOf(item))
    await stage.writeDigests(target.foundingId, [...digests])
  }
  return {
    newOffsets: (groups) =>
      groups
        .filter(({ groupId }) => groupId !== '')
        .map((group) => ({ ...group, offsets: group.offsets.filter((each) => isNew(itemOf(group, each))) })),
    newAccess: (access) => ({ ...access, acls: access.acls.filter(isNew), quotas: access.quotas.filter(isNew) }),
    addOffsets: (groups) => add(groups.flatMap((group) => group.offsets.map((each) => itemOf(group, each)))),
    addAccess: ({ acls, quotas }) => add([...acls, ...quotas]),
  }
}

const SAMPLE_BYTES = 64 * 1024

export interface ImportPlan {
  readonly topics: readonly TargetTopic[]
  readonly groups: readonly SourceGroup[]
  readonly skippedTopics: readonly string[]
  readonly skippedGroups: readonly string[]
  readonly access: SourceAccess
  readonly bounds: AllBounds
  /** The `performance.now()` time of `bounds`. */
  readonly boundsMs: number
}

export interface CutoverOptions extends WriteOptions {
  readonly copier: TopicCopier
  /** Whether to accept that the target rejects an ACL or a quota. */
  readonly allowsIncomplete: boolean
  /** Copies the schemas. */
  readonly beforeWrite: () => Promise<void>
}

/** End offsets must stay unchanged for this long before the target is changed. */
const IDLE_MS = 1000

/** Returns what is left to do. Errors: BLOCKED; INCOMPLETE; those of Kafka, the stage and the target. */
export async function cutOver(context: ImportContext, plan: ImportPlan, options: CutoverOptions): Promise<string[]> {
  const { client, kafka, stage } = context
  const { signal } = kafka
  const topics = plan.topics.filter(({ isImported }) => !isImported)
  await assertIdle(context, plan, 'nothing was changed in the target')
  const earlier = await readWrittenState(context, plan.topics)
  await assertNoMembers(context, earlier.newOffsets(plan.groups))
  for (const failure of (await options.copier.copy(topics, true)).values()) throw failure
  await delay(Math.max(0, plan.boundsMs + IDLE_MS - performance.now()), signal)
  await assertIdle(context, plan, 'nothing was changed in the target')
  await options.beforeWrite()
  if (topics.length > 0) await writeTopics(context, topics, options)
  const partitions = topics.flatMap((topic) =>
    plan.bounds.get(topic.source.name)!.map((bounds, partition) => ({ topic, partition, bounds })),
  )
  const differences = await mapConcurrently(partitions, REQUESTS_IN_FLIGHT_MAX, ({ topic, partition, bounds }) =>
    verifyPartition(context, topic, partition, bounds),
  )
  const groups = await assertIdle(context, plan, 'keep the clients away from the target')
  assertVerified(differences.filter((each) => each !== null))
  for (const { source } of topics) {
    const topicId = (await findTopic(client, source.name, signal))!.topicId.toString('hex')
    const imported = { topicId, endOffsets: endsOf(plan.bounds.get(source.name)!) }
    await stage.updateNote(source.name, { imported })
  }
  const written = await readWrittenState(context, plan.topics)
  assertVerified(listed('these groups lack offsets:', await writeGroups(context, written.newOffsets(groups))))
  await written.addOffsets(groups)
  const rejected = await writeAccess(context, written.newAccess(plan.access))
  if (rejected.length > 0 && !options.allowsIncomplete)
    throw new CommandError(
      'INCOMPLETE',
      summarizeProblems(rejected),
      'then run the command again with --allow-incomplete',
    )
  await written.addAccess(plan.access)
  const borrowed: string[] = []
  for (const topic of plan.topics) if (!(await removeStaged(context, topic))) borrowed.push(topic.source.name)
  return [
    ...rejected,
    ...listed(
      'run this command again later, while Kafka still runs, to remove the staged records once the brokers have their own copy of',
      borrowed,
    ),
  ]
}

/** Returns the groups as they are now. */
async function assertIdle(
  context: ImportContext,
  plan: ImportPlan,
  consequence: string,
): Promise<readonly SourceGroup[]> {
  const { topics, groups } = await selectSource(context)
  const planned = new Set(plan.topics.map(({ source }) => source.topicId))
  const added = topics.flatMap(({ source }) => (planned.has(source.topicId) ? [] : source.name))
  const activity = [
    ...findActivity(plan.bounds, await readBounds(context, topics), groups),
    ...listed('these topics are new:', added),
  ]
  if (activity.length === 0) return groups
  const hint = `${consequence}; stop those clients or --exclude their topics, and run the command again. --follow copies while Kafka is in use`
  throw new CommandError('BLOCKED', `Kafka is in use: ${activity.join('; ')}`, hint)
}

/** Members in the target would start at its first or last record, and keep the offsets from being set. */
async function assertNoMembers({ client, kafka }: ImportContext, groups: readonly SourceGroup[]): Promise<void> {
  const listing = await client.admin.listGroups({ signal: kafka.signal })
  const running = new Set(listing.groups.flatMap(({ groupId, memberCount }) => (memberCount > 0 ? groupId : [])))
  for (const group of groups.filter(({ groupId }) => running.has(groupId))) {
    if ((await missingOffsets(client, group, kafka.signal)).length === 0) continue
    const message = `group ${group.groupId} has members in the target, so it cannot get its offsets`
    throw new CommandError('BLOCKED', message, 'stop them, and run the command again')
  }
}

function assertVerified(differences: readonly string[]): void {
  if (differences.length === 0) return
  const hint = 'keep the clients on Kafka, delete these topics in the target, and run the command again'
  throw new CommandError('INCOMPLETE', `the verification has failed: ${summarizeProblems(differences)}`, hint)
}

/**
 * Compares a topic in the target with Kafka: its offsets, and the records at the start, in the middle and at the end of
 * each partition. Checksums cover all others on their way, so the time does not grow with the topic.
 * Returns the first difference; null if there is none.
 */
async function verifyPartition(
  context: ImportContext,
  topic: TargetTopic,
  partition: number,
  bounds: SourceBounds,
): Promise<string | null> {
  const { client, kafka, stage } = context
  const { source } = topic
  const name = `${source.name}-${partition}`
  const { startOffset, endOffset } = bounds
  const [found] = await client.admin.listOffsets([{ topic: source.name, partition, position: 'latest' }], {
    signal: kafka.signal,
  })
  const { error, logStartOffset, highWatermark, visibleEnd } = found!
  if (error !== null) throw error
  if (highWatermark < endOffset || visibleEnd > Math.max(endOffset, logStartOffset))
    return `${name} ends at ${visibleEnd} in the target, and at ${endOffset} in Kafka`
  const last = (await stage.manifestOf(source, partition))?.entries.at(-1)
  const lastRecordOffset = last === undefined || isPage(last) ? startOffset : last.endOffset - 1
  // Retention by size may already have deleted records in the target.
  const firstOffset = Math.max(startOffset, logStartOffset)
  for (const offset of new Set([firstOffset, Math.floor((firstOffset + endOffset) / 2), lastRecordOffset])) {
    if (offset < firstOffset || offset >= endOffset) continue
    // Retention may have deleted the sample meanwhile.
    const ifDeleted = fallbackOnKafka(['OFFSET_OUT_OF_RANGE'], undefined)
    const differing = await findDifference(context, topic, partition, offset, endOffset).catch(ifDeleted)
    if (differing !== undefined) return `offset ${differing} of ${name} differs from Kafka`
  }
  return null
}

async function findDifference(
  { client, kafka }: ImportContext,
  topic: TargetTopic,
  partition: number,
  offset: number,
  endOffset: number,
): Promise<number | undefined> {
  const { chunks, nextOffset } = await new PartitionReader(kafka, topic.source, partition, SAMPLE_BYTES).read(
    offset,
    endOffset,
  )
  const expected = new Map<number, string>()
  for (const batch of chunks) {
    for (const record of await decodeBatch(batch))
      if (record.offset >= offset) expected.set(record.offset, recordDigest(record))
  }
  await using consumer = createConsumer(client)
  const selection = { partitions: [{ topic: topic.source.name, partition, offset }], until: { offset: nextOffset } }
  const found = new Map<number, string>()
  for await (const record of await consumer.assign(selection, { signal: kafka.signal }))
    found.set(record.offset, recordDigest(record))
  // Either side may have compacted more than the other.
  const offsets =
    topic.tombstoneMs === null
      ? [...expected.keys(), ...found.keys()]
      : [...expected.keys()].filter((each) => found.has(each))
  return offsets.find((each) => expected.get(each) !== found.get(each))
}

function recordDigest({
  timestamp,
  key,
  value,
  headers,
}: Pick<LogRecord, 'timestamp' | 'key' | 'value' | 'headers'>): string {
  const fields = [key, value, ...headers.map((header) => header.value)].map((bytes) => bytes && crc32c(bytes))
  return JSON.stringify([timestamp, fields, headers.map((header) => header.key)])
}
