/** The subcommands of `stratalog topic`. */

import type { AdminClient, PartitionDescription, TieredPartition, TopicMetadata } from '@stratalog/client'
import { formatCount, isStratalogError, pluralize } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import { usageError } from '../../diagnostics/command-error.ts'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { confirm } from '../confirm.ts'
import type { DeletionEnd } from '../input/record-position.ts'
import { formatTimestamp } from '../input/timestamp.ts'
import { assertNoMisplacedKeys } from '../key/misplaced-keys.ts'
import { printDone, printListing } from '../output/printer.ts'
import { formatBytes } from '../output/quantity.ts'
import { leftColumn, rightColumn } from '../output/table.ts'
import { formatNameList, type PendingChange, waitUntilDone } from '../output/waiting.ts'
import { printWarning } from '../output/warning.ts'
import { pendingMove } from '../partition/partition-waits.ts'
import {
  findTables,
  TABLE_LOCATION,
  warnIfMismatched,
  warnIfNoWriter,
  withLocationHint,
} from '../table/topic-tables.ts'
import { listDeletedTopics } from './deletion-actions.ts'
import {
  type DescribedPartition,
  printTopicDescriptions,
  remoteBytesOf,
  replicationFactorText,
  type TopicWithStatus,
  topicAsJson,
  withStatus,
} from './topic-description.ts'

type FactorOptions = ClusterOptions<'dryRun' | 'wait'>

const ENABLE = 'remote.storage.enable'
const DELETE_ON_DISABLE = 'remote.log.delete.on.disable'

interface CreateOptions extends ClusterOptions<'ifNotExists' | 'dryRun'> {
  readonly partitions?: number
  readonly replicationFactor?: number
  readonly config?: Readonly<Record<string, string>>
}

interface AlterOptions extends ClusterOptions<'wait' | 'dryRun' | 'yes'> {
  readonly config?: Readonly<Record<string, string>>
  readonly unset?: readonly string[]
  readonly replicationFactor?: number
}

interface DeleteRecordsOptions extends ClusterOptions<'force' | 'yes' | 'dryRun'> {
  readonly partition: number
  readonly before: DeletionEnd
}

export async function createTopic(name: string, options: CreateOptions): Promise<void> {
  await withClient(options, async ({ admin }) => {
    const { partitions: partitionCount, replicationFactor, config: configs, dryRun: validateOnly } = options
    try {
      const request = { name, partitionCount, replicationFactor, configs, validateOnly }
      const created = await withLocationHint(options, admin.createTopic(request))
      const topic = validateOnly ? created : await waitForLeaders(admin, created)
      const count = pluralize(topic.partitions.length, 'partition')
      const sentence = validateOnly
        ? `topic ${name} can be created with ${count}`
        : `created topic ${name} with ${count}`
      printDone(sentence, { created: !validateOnly, ...topicAsJson(topic) }, options.output)
      if (replicationFactor === 2) {
        const message = `a write needs a majority, so ${name} stops whenever one of its two replicas does`
        printWarning({ code: 'NO_FAULT_TOLERANCE', message, hint: 'use --replication-factor 3' }, options.output)
      }
      await warnIfNoWriter(admin, name, options)
    } catch (error) {
      if (!options.ifNotExists || !isStratalogError(error, 'TOPIC_ALREADY_EXISTS')) throw error
      printDone(`topic ${name} already exists`, { created: false, name }, options.output)
    }
  })
}

export async function forkTopic(
  source: string,
  name: string,
  options: Omit<CreateOptions, 'partitions' | 'ifNotExists'>,
): Promise<void> {
  await withClient(options, async ({ admin }) => {
    const { replicationFactor, config: configs, dryRun: validateOnly } = options
    const request = { source, name, replicationFactor, configs, validateOnly }
    const created = await withLocationHint(options, admin.forkTopic(request))
    const topic = validateOnly ? created : await waitForLeaders(admin, created)
    const details = `as ${name} with ${pluralize(topic.partitions.length, 'partition')}`
    const sentence = validateOnly ? `topic ${source} can be forked ${details}` : `forked topic ${source} ${details}`
    printDone(sentence, { created: !validateOnly, ...topicAsJson(topic) }, options.output)
    await warnIfNoWriter(admin, name, options)
  })
}

export async function listTopics(options: ClusterOptions<'internal' | 'deleted'>): Promise<void> {
  if (options.deleted) return await listDeletedTopics(options)
  const includeInternal = options.internal === true
  const [topics, statuses] = await withClient(options, ({ admin }) =>
    Promise.all([admin.listTopics({ includeInternal }), admin.describePartitions({ includeInternal })]),
  )
  // Uses the end offsets that the leaders report, because each broker knows only its own replicas' offsets.
  const rows = topics.map((topic) => withStatus(topic, statuses))
  const bucketColumn = rightColumn<TopicWithStatus>('IN BUCKET', (topic) => {
    const bytes = remoteBytesOf(topic)
    return bytes === null ? '-' : formatBytes(bytes)
  })
  printListing<TopicWithStatus>(
    rows,
    [
      leftColumn('NAME', ({ name }) => name),
      rightColumn('PARTITIONS', ({ partitions }) => partitions.length),
      rightColumn('REPLICAS', replicationFactorText),
      rightColumn('RECORDS (EST.)', (topic) => formatCount(sumOverPartitions(topic, recordCountOf))),
      rightColumn('SIZE', (topic) => formatBytes(sumOverPartitions(topic, ({ logBytes }) => logBytes))),
      ...(statuses.some(({ tiers }) => tiers !== undefined) ? [bucketColumn] : []),
    ],
    options.output,
    topicAsJson,
  )
}

function recordCountOf({ recordCount, visibleEnd, logStartOffset }: DescribedPartition): number {
  return recordCount ?? (visibleEnd ?? 0) - (logStartOffset ?? 0)
}

export async function describeTopics(names: readonly string[], options: ClusterOptions): Promise<void> {
  await withClient(options, async ({ admin }) => {
    const topics = await admin.describeTopics(names)
    const statuses: PartitionDescription[] = names.length === 0 ? [] : await admin.describePartitions({ topics: names })
    const configs = await Promise.all(names.map((name) => admin.describeTopicConfig(name)))
    const hasLocation = configs.flat().some(({ key, value }) => key === TABLE_LOCATION && value !== '')
    const tables = hasLocation ? await findTables(admin, names) : []
    printTopicDescriptions(
      topics.map((topic, index) => ({
        topic: withStatus(topic, statuses),
        configs: configs[index] ?? [],
        table: tables.find((table) => table.topic === topic.name),
      })),
      options.output,
    )
  })
}

export async function alterTopics(names: readonly string[], options: AlterOptions): Promise<void> {
  const { config: set, unset, replicationFactor, dryRun: validateOnly } = options
  if (replicationFactor !== undefined) return await changeReplicationFactor(names, replicationFactor, options)
  if (options.wait) throw usageError('--wait requires --replication-factor', 'settings change immediately')
  if (set === undefined && unset === undefined) {
    throw usageError('nothing to change', 'specify --config key=value, --unset key or --replication-factor count')
  }
  await withClient(options, async ({ admin }) => {
    // An invalid change of one topic leaves all unchanged.
    if (names.length > 1 && !validateOnly) {
      for (const name of names)
        await withLocationHint(options, admin.alterTopicConfig(name, { set, unset, validateOnly: true }))
    }
    for (const name of names) await alterSettings(admin, name, options)
  })
}

async function alterSettings(admin: AdminClient, name: string, options: AlterOptions): Promise<void> {
  const { config: set, unset, dryRun: validateOnly, output } = options
  if (!validateOnly && !options.yes) await confirmHistoryDeletion(admin, name, options)
  const topic = await withLocationHint(options, admin.alterTopicConfig(name, { set, unset, validateOnly }))
  const settings = Object.entries(topic.configs).map(([key, value]) => `${key}=${value}`)
  const settingsText = settings.length === 0 ? 'every setting at its default' : settings.join(', ')
  printDone(`topic ${name} ${validateOnly ? 'can have' : 'has'} ${settingsText}`, topicAsJson(topic), output)
  await warnIfNoWriter(admin, name, options)
  await warnIfMismatched(admin, name, [...Object.keys(set ?? {}), ...(unset ?? [])], output)
}

export async function addPartitions(
  name: string,
  options: ClusterOptions & { readonly partitions: number },
): Promise<void> {
  const topic = await withClient(options, async ({ admin }) =>
    waitForLeaders(admin, await admin.addPartitions(name, options.partitions)),
  )
  printDone(`topic ${name} has ${pluralize(topic.partitions.length, 'partition')}`, topicAsJson(topic), options.output)
}

/** Shows the range to delete and asks for confirmation. Deletes exactly that range, even if the log has grown since. */
export async function deleteRecords(topic: string, options: DeleteRecordsOptions): Promise<void> {
  const { partition, before, yes, dryRun, output } = options
  const name = `${topic}-${partition}`
  await withClient(options, async (client) => {
    const { admin } = client
    const beforeOffset = await resolveDeletionEnd(admin, { topic, partition }, before)
    const plan = await admin.deleteRecords({ topic, partition, beforeOffset, validateOnly: true })
    const { previousLogStartOffset, logStartOffset, visibleEnd } = plan
    const result = { topic, partition, ...plan }
    const remainingText =
      visibleEnd === logStartOffset ? 'nothing is left' : `${logStartOffset} to ${visibleEnd} (exclusive) stay`
    if (logStartOffset === previousLogStartOffset) {
      printDone(`${name} already begins at offset ${logStartOffset}`, { deleted: false, ...result }, output)
      return
    }
    const timeText = typeof before === 'object' ? `, before ${formatTimestamp(before.timestampMs)}` : ''
    const range = `offsets ${previousLogStartOffset} to ${logStartOffset} (exclusive) of ${name}${timeText}`
    if (!options.force) await assertNoMisplacedKeys(client, topic)
    if (dryRun) {
      printDone(`${range} would be deleted; ${remainingText}`, { deleted: false, ...result }, output)
      return
    }
    const warning = `This deletes ${range}; ${remainingText}.`
    await confirm({ warning, name, declinedMessage: `no records of ${name} were deleted` }, yes === true)
    const deleted = await admin.deleteRecords({ topic, partition, beforeOffset: logStartOffset })
    printDone(
      `deleted ${range}; it begins at ${deleted.logStartOffset}`,
      { deleted: true, topic, partition, ...deleted },
      output,
    )
  })
}

/**
 * Resolves `--before` to the first offset to keep. `null` means that all committed records are deleted. A time after
 * the last record has the same effect.
 */
async function resolveDeletionEnd(
  admin: AdminClient,
  topicPartition: { readonly topic: string; readonly partition: number },
  before: DeletionEnd,
): Promise<number | null> {
  if (typeof before !== 'object') return before === 'end' ? null : before
  const { timestampMs: timestamp } = before
  const [result] = await admin.listOffsets([{ ...topicPartition, position: { timestamp } }])
  if (result?.error) throw result.error
  return result?.offset ?? result?.visibleEnd ?? null
}

function sumOverPartitions(topic: TopicWithStatus, measure: (partition: DescribedPartition) => number): number {
  return topic.partitions.reduce((total, partition) => total + measure(partition), 0)
}

/**
 * Asks for confirmation before a change of settings deletes the records that are only in the bucket. A script gets a
 * warning instead, because it has consented with `remote.log.delete.on.disable`.
 * Resolves at once if the change keeps the history, or the disks have all of it. Errors: `USAGE`; those of the change.
 */
async function confirmHistoryDeletion(admin: AdminClient, name: string, options: AlterOptions): Promise<void> {
  const { config: set, unset, output } = options
  const keys = [...Object.keys(set ?? {}), ...(unset ?? [])]
  if (!keys.includes(ENABLE) && !keys.includes(DELETE_ON_DISABLE)) return
  const { configs } = await admin.alterTopicConfig(name, { set, unset, validateOnly: true })
  const current = await admin.describeTopicConfig(name)
  // The default behind an override that is being unset is unknown, and counts as the value that deletes.
  const settingOf = (key: string): string | undefined =>
    configs[key] ?? current.find((entry) => entry.key === key && entry.source !== 'topic')?.value
  if (settingOf(ENABLE) === 'true' || settingOf(DELETE_ON_DISABLE) === 'false') return
  const { partitions } = await admin.bucket.describe({ topic: name }).catch((error: unknown) => {
    // The topic has no history, or the cluster has no bucket.
    if (isStratalogError(error, 'INVALID_REQUEST') || isStratalogError(error, 'INVALID_CONFIG'))
      return { partitions: [] }
    throw error
  })
  const losses = partitions.flatMap(lossOf)
  if (losses.length === 0) return
  const effect = `permanently deletes the records that are only in the bucket (${formatNameList(losses)})`
  if (!process.stdin.isTTY) {
    const hint = 'add --yes to omit this warning'
    printWarning({ code: 'HISTORY_DELETED', message: `disabling remote storage ${effect}`, hint }, output)
    return
  }
  const warning = `Disabling remote storage ${effect}. To keep them and only stop uploads, set remote.log.copy.disable=true instead.`
  await confirm({ warning, name, declinedMessage: `disabling remote storage ${effect}, so nothing was changed` }, false)
}

/** A partition with a problem may have records in the bucket that its log lacks. */
function lossOf({ topic, partition, status, problems }: TieredPartition): string[] {
  if (status !== null && status.logStartOffset < status.localStartOffset)
    return [`${topic}-${partition}: offsets ${status.logStartOffset} to ${status.localStartOffset - 1}`]
  return status === null || problems.length > 0 ? [`${topic}-${partition}: unknown offsets`] : []
}

/**
 * Waits until every partition has a leader, and reports progress every two seconds. There is no overall time limit:
 * `waitUntilDone` throws only once elections stop making progress.
 */
async function waitForLeaders(admin: AdminClient, topic: TopicMetadata): Promise<TopicMetadata> {
  if (hasLeaders(topic)) return topic
  let current = topic
  let previousLeaderCount = -1
  return await waitUntilDone({
    poll: async () => {
      current = (await admin.describeTopics([topic.name]))[0]!
      return hasLeaders(current) ? current : null
    },
    explain: async () => {
      const { name, partitions } = current
      const leaderCount = partitions.filter(({ leader }) => leader !== null).length
      const isStuck = leaderCount === previousLeaderCount
      previousLeaderCount = leaderCount
      const reason = `${leaderCount} of ${pluralize(partitions.length, 'partition')} of ${name} have a leader`
      return { reason, hint: isStuck ? `see 'stratalog cluster health'; the topic exists` : null }
    },
  })
}

function hasLeaders({ partitions }: TopicMetadata): boolean {
  return partitions.every(({ leader }) => leader !== null)
}

/** `stratalog topic alter --replication-factor`. */
async function changeReplicationFactor(
  names: readonly string[],
  replicationFactor: number,
  options: FactorOptions,
): Promise<void> {
  const { dryRun, wait } = options
  await withClient(options, async ({ admin }) => {
    // An invalid change of one topic leaves all unchanged.
    if (names.length > 1 && !dryRun) {
      for (const name of names) await admin.changeReplicationFactor({ name, replicationFactor, validateOnly: true })
    }
    for (const name of names) {
      const topic = await admin.changeReplicationFactor({ name, replicationFactor, validateOnly: dryRun })
      if (!wait || dryRun) printChange(topic, replicationFactor, options)
    }
    if (!wait || dryRun) return
    for (const name of names)
      printChange(await waitUntilDone(pendingChange(admin, name, replicationFactor)), replicationFactor, options)
  })
}

function printChange(topic: TopicMetadata, replicationFactor: number, { dryRun, output }: FactorOptions): void {
  const { name } = topic
  const count = unfinishedOf(topic, replicationFactor).length
  const change = `${pluralize(count, 'partition')} of topic ${name} to replication factor ${replicationFactor}`
  const pendingText = dryRun
    ? `this would change ${change}`
    : `changing ${change}; see the progress with: ${cli`topic describe ${name}`}`
  const sentence = count === 0 ? `topic ${name} has replication factor ${replicationFactor}` : pendingText
  printDone(sentence, { moving: count > 0 && !dryRun, ...topicAsJson(topic) }, output)
}

/** The partitions that are being moved, or wait for a broker. */
function unfinishedOf({ partitions }: TopicMetadata, replicationFactor: number): TopicMetadata['partitions'] {
  return partitions.filter(
    ({ replicas, targetReplicas }) => targetReplicas.length > 0 || replicas.length !== replicationFactor,
  )
}

function pendingChange(admin: AdminClient, name: string, replicationFactor: number): PendingChange<TopicMetadata> {
  const describe = async (): Promise<TopicMetadata> => (await admin.describeTopics([name]))[0]!
  return {
    poll: async () => {
      const topic = await describe()
      return unfinishedOf(topic, replicationFactor).length === 0 ? topic : null
    },
    explain: async () => {
      const topic = await describe()
      const unfinished = unfinishedOf(topic, replicationFactor)
      const [first] = unfinished
      if (first === undefined) return { reason: 'the last move is completing', hint: null }
      const { partition, targetReplicas: to } = first
      if (to.length !== replicationFactor) {
        if (topic.wantedReplicationFactor === replicationFactor)
          return { reason: `${name}-${partition} waits for a broker`, hint: 'see `stratalog cluster health`' }
        return { reason: `the move of ${name}-${partition} was cancelled or changed`, hint: 'run the command again' }
      }
      const { reason, hint } = await pendingMove(admin, { topic: name, partition, to }).explain()
      return { reason: `${pluralize(unfinished.length, 'partition')} left; ${reason}`, hint }
    },
  }
}
