/** `stratalog bucket verify URL`: audits tiered history from this machine, and prints the result. */
import {
  isLostObject,
  listClusterIds,
  listClusterManifests,
  listPartitions,
  listTopicLocations,
  listTopicNames,
  type ObjectStore,
  openStore,
  parsePathOrUrl,
  partitionDirectory,
  readClusterManifest,
  readCurrentManifest,
  readSchemaEntries,
  SubdirectoryStore,
  type TopicLocation,
} from '@stratalog/bucket'
import { formatCount, mapConcurrently, pluralize } from '@stratalog/proto'
import { escapeLine } from '@stratalog/proto/terminal-text'
import { checkedEntry } from '@stratalog/registry/state'
import { REQUESTS_IN_FLIGHT_MAX } from '../../backup/concurrency.ts'
import { CommandError } from '../../diagnostics/command-error.ts'
import { type LocalOptions, printDocument, printList } from '../output/printer.ts'
import { ProgressLine } from '../output/progress.ts'
import { formatBytes } from '../output/quantity.ts'
import { type Column, leftColumn, renderTable, rightColumn } from '../output/table.ts'
import { ShutdownSignal } from '../shutdown-signal.ts'
import { auditPartition, type HistoryProblem, nullIfLost } from './verify-partition.ts'

export interface VerifiedPartition {
  readonly clusterId: string
  readonly topic: string
  readonly topicId: string
  readonly partition: number
  /** The history's range; null if the partition has no readable manifest. */
  readonly startOffset: number | null
  readonly endOffset: number | null
  readonly objectCount: number
  readonly bytes: number
  /** Their keys are relative to the bucket's URL. */
  readonly problems: readonly HistoryProblem[]
}

interface HistoryAuditOptions {
  /** A name or id. Every topic that matches is audited. */
  readonly topic: string | undefined
  readonly isDeep: boolean
  readonly signal: AbortSignal
  readonly onObject: (bytes: number) => void
}

/** In a deep audit, each partition holds up to 16 MiB. */
const PARTITIONS_IN_FLIGHT_MAX = 8

interface VerifiedSchemas {
  readonly clusterId: string
  readonly foundingId: string | null
  /** Null if the files cannot be read. */
  readonly schemaCount: number | null
  /** Describes a missing or corrupt object; null if there is none. */
  readonly problem: string | null
  /** Whether the registry was unavailable when the manifest was written. */
  readonly isOutdated: boolean
}

export type VerifyBucketOptions = LocalOptions<'deep'> & { readonly topic?: string }

interface BucketReport {
  readonly url: string
  readonly isDeep: boolean
  /** Whether no problem was found. */
  readonly isIntact: boolean
  readonly partitions: readonly VerifiedPartition[]
  readonly schemas: readonly VerifiedSchemas[]
}

const COLUMNS: readonly Column<VerifiedPartition>[] = [
  leftColumn('CLUSTER', ({ clusterId }) => clusterId),
  leftColumn('TOPIC', ({ topic }) => topic),
  leftColumn('TOPIC ID', ({ topicId }) => topicId),
  rightColumn('PARTITION', ({ partition }) => partition),
  rightColumn('START', ({ startOffset }) => (startOffset === null ? '-' : formatCount(startOffset))),
  rightColumn('END', ({ endOffset }) => (endOffset === null ? '-' : formatCount(endOffset))),
  rightColumn('OBJECTS', ({ objectCount }) => formatCount(objectCount)),
  rightColumn('SIZE', ({ bytes }) => formatBytes(bytes)),
  leftColumn('STATE', ({ problems, endOffset }) => {
    if (problems.length > 0) return `corrupt (${problems.length})`
    return endOffset === null ? 'no manifest yet' : 'intact'
  }),
]

/** Errors: `HISTORY_CORRUPT`, `INCOMPLETE` (exit status 6); `NOT_FOUND`; INVALID_CONFIG; the store's error. */
export async function verifyBucket(url: string, options: VerifyBucketOptions): Promise<void> {
  const report = await createReport(url, options)
  const { partitions } = report
  if (options.output === 'jsonl') printList(partitions, () => '', options.output)
  else printDocument(report, () => renderReport(report), options.output)
  const corrupt = partitions.filter(({ problems }) => problems.length > 0)
  const [first] = corrupt
  if (first === undefined) return assertSchemasIntact(report)
  const example = describeProblem(first, first.problems[0]!)
  throw new CommandError(
    'HISTORY_CORRUPT',
    `the history of ${pluralize(corrupt.length, 'partition')} is corrupt or incomplete; first: ${example}`,
    'restore the objects from a copy of the bucket; `stratalog replay --skip-corrupt` exports the remaining records',
  )
}

function assertSchemasIntact({ schemas }: BucketReport): void {
  const corrupt = schemas.find(({ problem, isOutdated }) => problem !== null || isOutdated)
  if (corrupt === undefined) return
  if (corrupt.isOutdated) throw new CommandError('INCOMPLETE', describeSchemas(corrupt), 'run `stratalog bucket sync`')
  const hint =
    'restore the object from a copy of the bucket, or restart the active controller, which then saves it again'
  throw new CommandError('HISTORY_CORRUPT', describeSchemas(corrupt), hint)
}

async function createReport(url: string, { topic, deep, output }: VerifyBucketOptions): Promise<BucketReport> {
  const store = openStore(parsePathOrUrl(url))
  const isDeep = deep === true
  using shutdown = new ShutdownSignal()
  const progressLine = new ProgressLine(output)
  const progress = { objectCount: 0, bytes: 0 }
  const onObject = (bytes: number): void => {
    progress.objectCount++
    progress.bytes += bytes
    progressLine.show(`checked ${pluralize(progress.objectCount, 'object')}, ${formatBytes(progress.bytes)}`, progress)
  }
  try {
    const partitions = await auditHistory(store, { topic, isDeep, signal: shutdown.signal, onObject })
    const schemas = await auditSchemas(store, shutdown.signal)
    const isIntact =
      partitions.every(({ problems }) => problems.length === 0) && schemas.every(({ problem }) => problem === null)
    return { url: store.url, isDeep, isIntact, partitions, schemas }
  } catch (error) {
    throw shutdown.explain(error, 'stopped before all objects were checked', 'run the command again')
  } finally {
    progressLine.stop()
    await store.close()
  }
}

function renderReport({ partitions, schemas, isDeep }: BucketReport): string {
  const problems = partitions.flatMap((partition) => partition.problems.map((each) => describeProblem(partition, each)))
  const objectCount = partitions.reduce((sum, partition) => sum + partition.objectCount, 0)
  const depth = isDeep ? 'content' : 'size'
  const note = isDeep ? '' : '; --deep also verifies their content'
  const lines = [
    ...problems,
    ...schemas.map(describeSchemas),
    `checked the ${depth} of ${pluralize(objectCount, 'object')}${note}`,
  ]
  return renderTable(COLUMNS, partitions) + lines.map((line) => `${escapeLine(line)}\n`).join('')
}

function describeProblem({ topic, partition }: VerifiedPartition, problem: HistoryProblem): string {
  const { key, startOffset, endOffset, reason } = problem
  const offsets = startOffset === null ? 'all offsets' : `offsets ${startOffset} to ${endOffset}`
  return `${topic}-${partition}, ${offsets}: ${key}: ${reason}`
}

function describeSchemas({ clusterId, schemaCount, problem, isOutdated }: VerifiedSchemas): string {
  if (schemaCount === null) return `the manifest or the schemas of cluster ${clusterId} cannot be read: ${problem}`
  const note = isOutdated ? '; the registry was unavailable, so newer ones may be missing' : ''
  return `cluster ${clusterId} has ${pluralize(schemaCount, 'intact schema')}${note}`
}

/**
 * Audits the current cluster manifests of a bucket, and the schema registries that they name.
 * Reads every byte. Clusters without a registry are omitted. Errors: the store's.
 */
async function auditSchemas(store: ObjectStore, signal: AbortSignal): Promise<VerifiedSchemas[]> {
  const verified: VerifiedSchemas[] = []
  for (const { clusterId, foundingId, key } of await listClusterManifests(store, { signal })) {
    try {
      const { schemas, omissions } = await readClusterManifest(store, key, { signal })
      if (schemas === undefined) continue
      await readSchemaEntries(store, schemas, checkedEntry, { signal })
      const isOutdated = omissions.some(({ part }) => part === 'schemas')
      verified.push({ clusterId, foundingId, schemaCount: schemas.schemaCount, problem: null, isOutdated })
    } catch (error) {
      if (!isLostObject(error)) throw error
      verified.push({ clusterId, foundingId, schemaCount: null, problem: error.message, isOutdated: false })
    }
  }
  return verified
}

/** Returns the partitions by cluster, directory and number. Errors: `NOT_FOUND`; the store's. */
async function auditHistory(store: ObjectStore, options: HistoryAuditOptions): Promise<VerifiedPartition[]> {
  const { topic, isDeep, signal, onObject } = options
  const all = await findTopics(store, signal)
  const topics = topic === undefined ? all : await selectTopics(store, all, topic, signal)
  const locations = await flatMapConcurrently(topics, async (location) =>
    (await listPartitions(store, location, { signal })).map((partition) => ({ ...location, partition })),
  )
  return await mapConcurrently(locations, PARTITIONS_IN_FLIGHT_MAX, async (location): Promise<VerifiedPartition> => {
    const { clusterId, directoryName, topicId, partition } = location
    const auditOptions = { topicId, partition, isDeep, signal, onObject }
    const directory = partitionDirectory(location, partition)
    const { manifest, problems } = await auditPartition(store, directory, auditOptions)
    return {
      clusterId,
      topic: manifest?.topic ?? directoryName,
      topicId,
      partition,
      startOffset: manifest?.startOffset ?? null,
      endOffset: manifest?.endOffset ?? null,
      objectCount: manifest?.objectCount ?? 0,
      bytes: manifest?.bytes ?? 0,
      problems: problems.map((problem) => ({ ...problem, key: `${directory}/${problem.key}` })),
    }
  })
}

async function findTopics(store: ObjectStore, signal: AbortSignal): Promise<TopicLocation[]> {
  const topics: TopicLocation[][] = []
  for (const clusterId of await listClusterIds(store, { signal })) {
    const names = await listTopicNames(store, clusterId, { signal })
    topics.push(await flatMapConcurrently(names, (name) => listTopicLocations(store, clusterId, name, { signal })))
  }
  if (topics.length > 0) return topics.flat()
  const hint = "specify the brokers' remote.storage.url; for a backup, use `stratalog backup verify`"
  throw new CommandError('NOT_FOUND', `${store.url} has no tiered history`, hint)
}

/** A topic that was undeleted under another name has that name only in its manifests. */
async function selectTopics(
  store: ObjectStore,
  topics: readonly TopicLocation[],
  nameOrId: string,
  signal: AbortSignal,
): Promise<TopicLocation[]> {
  const selected = await flatMapConcurrently(topics, async (topic) => {
    if (topic.directoryName === nameOrId || topic.topicId === nameOrId) return [topic]
    const [partition] = await listPartitions(store, topic, { signal })
    if (partition === undefined) return []
    const directory = new SubdirectoryStore(store, partitionDirectory(topic, partition))
    const manifest = await readCurrentManifest(directory, { signal }).catch(nullIfLost)
    return manifest?.topic === nameOrId ? [topic] : []
  })
  if (selected.length > 0) return selected
  const hint = 'a tiered topic appears after its first upload; omit --topic to see all topics'
  throw new CommandError('NOT_FOUND', `${store.url} has no topic ${nameOrId}`, hint)
}

/** Returns the results in the order of the items. */
async function flatMapConcurrently<Item, Result>(
  items: readonly Item[],
  task: (item: Item) => Promise<readonly Result[]>,
): Promise<Result[]> {
  return (await mapConcurrently(items, REQUESTS_IN_FLIGHT_MAX, task)).flat()
}
