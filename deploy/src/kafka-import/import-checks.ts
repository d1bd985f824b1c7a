/** Finds what prevents an import, what prevents its cutover, and what will behave differently afterwards. */
import { isIP } from 'node:net'
import type { Acl } from '@stratalog/client'
import { mapConcurrently } from '@stratalog/proto'
import { baseOffsetOf, decodeBatch } from '@stratalog/proto/records'
import type { SchemaKey } from '@stratalog/registry'
import { RegistryCopy } from '@stratalog/registry/state'
import { formatNames } from '../backup/backup-summary.ts'
import { REQUESTS_IN_FLIGHT_MAX } from '../backup/concurrency.ts'
import { LIKELY_ID_MAX, schemaKeysOf } from '../backup/parts/restore-schemas.ts'
import { catchUpWithCluster } from '../backup/registry-copies.ts'
import { TIERING_KEY } from '../backup/tiering-settings.ts'
import type { ImportContext, PlannedImport, TargetTopic } from './import-plan.ts'
import type { SourceBounds } from './kafka-cluster.ts'
import { fallbackOnKafka, KafkaError } from './kafka-error.ts'
import { PartitionReader } from './partition-reader.ts'
import type { SourceAccess, SourceGroup } from './source-state.ts'

const TIERING_KEYS = [TIERING_KEY, 'confluent.tier.enable', 'redpanda.remote.write']

/** By topic, then partition. */
export type AllBounds = ReadonlyMap<string, readonly SourceBounds[]>

export async function readBounds({ kafka }: ImportContext, topics: readonly PlannedImport[]): Promise<AllBounds> {
  const read = async ({ source }: PlannedImport) => [source.name, await kafka.bounds(source)] as const
  return new Map(await mapConcurrently(topics, REQUESTS_IN_FLIGHT_MAX, read))
}

/** Returns a sentence for each topic that cannot be imported. */
export async function findObstacles(
  context: ImportContext,
  topics: readonly TargetTopic[],
  bounds: AllBounds,
): Promise<string[]> {
  const check = async (topic: TargetTopic): Promise<string | null> => {
    const { name } = topic.source
    if (topic.rejection !== null) return `${name} cannot be created: ${topic.rejection}`
    if (!topic.isImported)
      return (await targetObstacle(context, topic)) ?? (await readObstacle(context, topic, bounds.get(name)!))
    const hasMoved = String(endsOf(bounds.get(name)!)) !== String(topic.note!.imported!.endOffsets)
    return hasMoved
      ? `${name} has changed in Kafka since its cutover: move its producers and copy those records yourself, or, if the target has no new records, delete it there`
      : null
  }
  return (await mapConcurrently(topics, REQUESTS_IN_FLIGHT_MAX, check)).filter((each) => each !== null)
}

async function targetObstacle(
  { client, kafka, target }: ImportContext,
  { source, existing, note }: TargetTopic,
): Promise<string | null> {
  if (existing === null || (note?.targetClusterId === target.clusterId && note.imported === undefined)) return null
  const { name, partitions } = existing
  if (partitions.length !== source.leaderIds.length)
    return `${name} exists in the target with ${partitions.length} partitions, not ${source.leaderIds.length}: delete it there`
  const queries = partitions.map(({ partition }) => ({ topic: name, partition, position: 'latest' as const }))
  for (const { error, highWatermark } of await client.admin.listOffsets(queries, { signal: kafka.signal })) {
    if (error !== null) throw error
    if (highWatermark > 0)
      return `${name} has records in the target: if it was imported before, give the --stage of that import`
  }
  return null
}

/** Reads the first batch of each partition, where an old message format would be. */
async function readObstacle(
  { kafka }: ImportContext,
  { source }: TargetTopic,
  bounds: readonly SourceBounds[],
): Promise<string | null> {
  try {
    for (const [partition, { startOffset, stableOffset }] of bounds.entries())
      if (startOffset < stableOffset)
        await new PartitionReader(kafka, source, partition, 1).read(startOffset, stableOffset)
    return null
  } catch (error) {
    if (!(error instanceof KafkaError) || error.isRetriable) throw error
    return error.kind === 'OFFSET_OUT_OF_RANGE' ? null : `${error.message}: ${error.hint}`
  }
}

/** Returns a sentence for each kind of activity in Kafka between two readings. */
export function findActivity(before: AllBounds, after: AllBounds, groups: readonly SourceGroup[]): string[] {
  const topicsWith = (test: (bounds: readonly SourceBounds[], name: string) => boolean): string[] =>
    [...after].flatMap(([name, bounds]) => (test(bounds, name) ? name : []))
  const hasMoved = (bounds: readonly SourceBounds[], name: string): boolean =>
    String(endsOf(bounds)) !== String(endsOf(before.get(name) ?? []))
  const groupsWith = (field: 'hasMembers' | 'isPending'): string[] =>
    groups.flatMap((group) => (group[field] ? group.groupId : []))
  return [
    ...listed('producers are writing to', topicsWith(hasMoved)),
    ...listed('transactions are open in', [
      ...topicsWith((bounds) => bounds.some((each) => each.stableOffset < each.endOffset)),
      ...groupsWith('isPending'),
    ]),
    ...listed('these groups have members:', groupsWith('hasMembers')),
  ]
}

export function findDifferences(topics: readonly TargetTopic[], groups: readonly SourceGroup[]): string[] {
  const listedIf = (text: string, test: (topic: TargetTopic) => unknown): string[] => {
    const names = topics.flatMap((topic) => (!topic.isImported && test(topic) ? topic.source.name : []))
    return listed(text, names)
  }
  const settingOf = ({ sourceConfigs }: TargetTopic, key: string): string | undefined =>
    sourceConfigs.find((each) => each.key === key)?.value
  return [
    ...listedIf(
      'retention counts from the import, so old records stay longer in',
      (topic) => settingOf(topic, 'retention.ms') !== '-1' && settingOf(topic, 'cleanup.policy')?.includes('delete'),
    ),
    ...listedIf(
      "a write needs a majority of the replicas, so these get the target's default replication factor:",
      ({ replicationFactor }) => replicationFactor === undefined,
    ),
    ...listedIf(
      'unclean leader election has no effect on',
      (topic) => settingOf(topic, 'unclean.leader.election.enable') === 'true',
    ),
    ...listed(
      'these settings are not copied:',
      topics.flatMap(({ source, droppedConfigs }) => droppedConfigs.map((each) => `${source.name} ${each}`)),
    ),
    ...listed(
      'these settings of existing topics in the target stay, although Kafka has other values:',
      topics.flatMap((topic) =>
        Object.entries(topic.isImported ? {} : (topic.existing?.configs ?? {})).flatMap(([key, value]) => {
          const inKafka = settingOf(topic, key) ?? value
          return inKafka === value || key === TIERING_KEY
            ? []
            : `${topic.source.name} ${key}=${value} (Kafka: ${inKafka})`
        }),
      ),
    ),
    ...listedIf(
      'these topics were imported before, and are created again:',
      ({ note, existing }) => note?.imported && existing === null,
    ),
    ...listedIf('these topics become tiered:', ({ isAttached }) => isAttached),
    ...listedIf(
      "these are tiered in Kafka, and get the target's default for that:",
      (topic) => !topic.isAttached && isTiered(topic),
    ),
    ...listed('Kafka Streams needs group.protocol=classic for', groupsOf(groups, 'streams')),
  ]
}

export function isTiered({ sourceConfigs }: PlannedImport): boolean {
  return sourceConfigs.some(({ key, value }) => TIERING_KEYS.includes(key) && value === 'true')
}

/** Extrapolates from a sample in the middle of each partition, because brokers report only the size on their disks. */
export async function estimateBytes(
  { kafka }: ImportContext,
  { source }: PlannedImport,
  bounds: readonly SourceBounds[],
): Promise<number> {
  let bytes = 0
  for (const [partition, { startOffset, stableOffset }] of bounds.entries()) {
    if (startOffset >= stableOffset) continue
    const offset = Math.floor((startOffset + stableOffset) / 2)
    const reader = new PartitionReader(kafka, source, partition, 16 * SAMPLE_BYTES)
    const { chunks, nextOffset } = await reader.read(offset, stableOffset)
    const offsetCount = nextOffset - Math.min(offset, chunks[0] ? baseOffsetOf(chunks[0], 0) : offset)
    bytes += (chunks.reduce((sum, { length }) => sum + length, 0) * (stableOffset - startOffset)) / offsetCount
  }
  return Math.round(bytes)
}

function groupsOf(groups: readonly SourceGroup[], type: string): string[] {
  return groups.flatMap(({ groupId, groupType }) => (groupType === type ? groupId : []))
}

const SAMPLE_BYTES = 64 * 1024
/** A last sample begins this many offsets before the end, where transaction markers may be. */
const TAIL_OFFSET_COUNT = 100
/** Binary keys and values may begin like a schema id, but rarely in many records. */
const LIKELY_SHARE_MIN = 0.01

/**
 * Returns a sentence for each reason not to import these topics without their registry. It reads samples at the start,
 * in the middle and at the end of each partition, so the time does not grow with the topics.
 * @param wantsSchemas if false, only an id that the target already uses is a reason.
 */
export async function findSchemaUse(
  { client, kafka }: ImportContext,
  topics: readonly TargetTopic[],
  bounds: AllBounds,
  wantsSchemas: boolean,
): Promise<string[]> {
  const pending = topics.filter(({ isImported }) => !isImported)
  const target = new RegistryCopy()
  await catchUpWithCluster(client, target, kafka.signal)
  const [colliding, framed] = [new Set<string>(), new Set<string>()]
  const tasks = pending.flatMap(({ source }) =>
    bounds.get(source.name)!.map((each, partition) => ({ source, partition, ...each })),
  )
  await mapConcurrently(tasks, REQUESTS_IN_FLIGHT_MAX, async ({ source, partition, startOffset, stableOffset }) => {
    const reader = new PartitionReader(kafka, source, partition, SAMPLE_BYTES)
    for (const offset of [
      startOffset,
      Math.floor((startOffset + stableOffset) / 2),
      stableOffset - TAIL_OFFSET_COUNT,
    ]) {
      if (offset < startOffset || offset >= stableOffset) continue
      const ifUnreadable = fallbackOnKafka(['OFFSET_OUT_OF_RANGE', 'INVALID_RECORD'], { chunks: [] })
      const { chunks } = await reader.read(offset, stableOffset).catch(ifUnreadable)
      const keys: SchemaKey[][] = []
      for (const batch of chunks) for (const record of await decodeBatch(batch)) keys.push(schemaKeysOf(record))
      if (keys.flat().some((key) => typeof key === 'number' && target.state.schema(key))) colliding.add(source.name)
      const likely = keys.flat().filter((key) => typeof key === 'string' || key < LIKELY_ID_MAX)
      if (wantsSchemas && likely.length > keys.length * LIKELY_SHARE_MIN) framed.add(source.name)
    }
  })
  const advice = 'give --from-registry URL, or --no-schemas if clients keep their registry or have none'
  const hasRegistry = wantsSchemas && pending.length > 0 && kafka.topics.has('_schemas')
  return [
    ...listed("without --from-registry URL, the target's own schemas would decode the records of", [...colliding]),
    ...listed('records name schema ids in', [...framed]).map((text) => `${text}: ${advice}`),
    ...(hasRegistry && framed.size === 0 ? [`Kafka has a schema registry: ${advice}`] : []),
  ]
}

/** Returns a sentence for each kind of state that an import cannot copy. */
export function findOmissions(groups: readonly SourceGroup[], access: SourceAccess): string[] {
  return [
    ...listed('the progress of share groups is not copied:', groupsOf(groups, 'share')),
    ...listed(
      'the user of the import may not read the offsets of these groups, which --group can leave out:',
      groups.flatMap(({ groupId, isDenied }) => (isDenied ? groupId : [])),
    ),
    ...(groups.some(({ groupId, offsets }) => groupId === '' && offsets.length > 0)
      ? ['the offsets of the group with an empty id are not copied']
      : []),
    ...listed(
      'these ACLs are not supported, so requests that they deny may be allowed:',
      access.acls
        .filter(isUnsupportedDenial)
        .map(({ principal, host, resourceType, name }) => `${principal} from ${host} on ${resourceType} ${name}`),
    ),
    ...listed(
      'the user of the import may not read these, and may not see all topics and groups either:',
      access.denied,
    ),
  ]
}

function isUnsupportedDenial({ permission, principal, host }: Acl): boolean {
  return permission === 'deny' && !(principal.startsWith('User:') && (host === '*' || isIP(host.split('/')[0]!) !== 0))
}

export function endsOf(bounds: readonly SourceBounds[]): number[] {
  return bounds.map(({ endOffset }) => endOffset)
}

export function listed(text: string, names: readonly string[]): string[] {
  return names.length === 0 ? [] : [`${text} ${formatNames(names)}`]
}
