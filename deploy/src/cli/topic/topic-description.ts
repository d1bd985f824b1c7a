/** Formats topics as tables for `stratalog topic describe`, and as JSON. */
import {
  type ConfigEntry,
  formatAddress,
  type PartitionDescription,
  type PartitionMetadata,
  type TableInfo,
  type TopicMetadata,
} from '@stratalog/client'
import { type OutputFormat, printList } from '../output/printer.ts'
import { formatBytes } from '../output/quantity.ts'
import { type Column, leftColumn, renderPairs, renderTable, rightColumn } from '../output/table.ts'
import { inSyncBrokerIds, standbyColumns } from '../partition/replica-table.ts'
import { tableAsJson, tableSummary } from '../table/table-text.ts'

/** A partition with the offsets, size and replicas that its leader reports. */
export interface DescribedPartition
  extends PartitionMetadata,
    Pick<PartitionDescription, 'standbys' | 'problems' | 'tiers'> {
  readonly replicaStates: PartitionDescription['replicas']
  readonly recordCount?: number | undefined
}

export interface TopicWithStatus extends TopicMetadata {
  readonly partitions: readonly DescribedPartition[]
}

export interface DescribedTopic {
  readonly topic: TopicWithStatus
  readonly configs: readonly ConfigEntry[]
  readonly table?: TableInfo | undefined
}

export function printTopicDescriptions(described: readonly DescribedTopic[], format: OutputFormat): void {
  const data = described.map(({ topic, configs, table }) => ({
    ...topicAsJson(topic),
    // The brokers set this one, also in an upgrade, which must not look like a change of the user's settings.
    configs: Object.fromEntries(Object.entries(topic.configs).filter(([key]) => key !== 'keys.moved')),
    effectiveConfigs: configs,
    ...(table && { table: tableAsJson(table) }),
  }))
  printList(data, () => described.map(renderTopic).join('\n'), format)
}

/**
 * Adds the status that the partition leaders report. A partition that is not in `statuses` keeps its plain metadata.
 */
export function withStatus(topic: TopicMetadata, statuses: readonly PartitionDescription[]): TopicWithStatus {
  const statusByPartition = new Map(
    statuses.filter((status) => status.topic === topic.name).map((each) => [each.partition, each]),
  )
  const partitions = topic.partitions.map((partition) => {
    const status = statusByPartition.get(partition.partition)
    if (status === undefined) return { ...partition, replicaStates: [], problems: [] }
    const { logStartOffset, visibleEnd, highWatermark, logBytes, segmentCount, problems, replicas, tiers } = status
    const log = logStartOffset === null ? {} : { logStartOffset, visibleEnd, highWatermark, logBytes, segmentCount }
    const { recordCount, standbys } = status
    return {
      ...partition,
      ...log,
      recordCount,
      problems,
      replicaStates: replicas,
      ...(tiers && { tiers }),
      ...(standbys && { standbys }),
    }
  })
  return { ...topic, partitions }
}

/** Converts a topic for JSON output: its id becomes hexadecimal text, and errors become plain objects. */
export function topicAsJson(topic: TopicMetadata): Record<string, unknown> {
  const { topicId, partitions, ...rest } = topic
  const [replicationFactorMin, replicationFactorMax] = replicationFactorRange(topic)
  return {
    ...rest,
    replicationFactorMin,
    replicationFactorMax,
    topicId: topicId.toString('hex'),
    partitions: partitions.map(partitionAsJson),
  }
}

/** Returns the replication factor, or a range such as `1-3` if the partitions differ. */
export function replicationFactorText(topic: TopicMetadata): string {
  const [min, max] = replicationFactorRange(topic)
  return `${min === max ? min : `${min}-${max}`}${desiredFactorText(topic)}`
}

export function desiredFactorText({ wantedReplicationFactor }: Pick<TopicMetadata, 'wantedReplicationFactor'>): string {
  return wantedReplicationFactor === undefined ? '' : ` (${wantedReplicationFactor} desired)`
}

/** The size of the topic's history in the bucket; null if the topic is not tiered. */
export function remoteBytesOf({ partitions }: TopicWithStatus): number | null {
  const tiered = partitions.flatMap(({ tiers }) => tiers ?? [])
  return tiered.length === 0 ? null : tiered.reduce((sum, { remoteBytes }) => sum + remoteBytes, 0)
}

function replicationFactorRange({ partitions, replicationFactor }: TopicMetadata): readonly [number, number] {
  const counts = partitions.map(({ replicas }) => replicas.length)
  return counts.length === 0 ? [replicationFactor, replicationFactor] : [Math.min(...counts), Math.max(...counts)]
}

function partitionAsJson(partition: PartitionMetadata): Record<string, unknown> {
  const { error, ...rest } = partition
  return { ...rest, error: error === null ? null : { code: error.code, message: error.message } }
}

function renderTopic({ topic, configs, table }: DescribedTopic): string {
  const [min, max] = replicationFactorRange(topic)
  const head = renderPairs([
    ['topic', topic.name],
    ['id', topic.topicId.toString('hex')],
    ['partitions', String(topic.partitions.length)],
    [
      'replication factor',
      `${min === max ? min : `${min} to ${max} (differs between partitions)`}${desiredFactorText(topic)}`,
    ],
    ...(table === undefined ? [] : [['table', tableSummary(table)] as const]),
  ])
  const columns = [
    ...PARTITION_COLUMNS,
    ...(remoteBytesOf(topic) === null ? [] : [BUCKET_COLUMN]),
    ...standbyColumns(topic.partitions),
    STATE_COLUMN,
  ]
  return `${head}\n${renderTable(SETTING_COLUMNS, configs)}\n${renderTable(columns, topic.partitions)}`
}

const SETTING_COLUMNS: readonly Column<ConfigEntry>[] = [
  leftColumn('SETTING', ({ key }) => key),
  leftColumn('VALUE', ({ value }) => value),
  leftColumn('FROM', ({ source, note }) => (note === undefined ? source : `${source} (${note})`)),
]

const PARTITION_COLUMNS: readonly Column<DescribedPartition>[] = [
  rightColumn('PARTITION', ({ partition }) => partition),
  leftColumn('LEADER', ({ leader, leaderId }) => (leader === null ? 'none' : `${leaderId} (${formatAddress(leader)})`)),
  rightColumn('EPOCH', ({ leaderEpoch }) => leaderEpoch),
  leftColumn('REPLICAS', ({ replicas }) => replicas.join(',')),
  leftColumn('LIVE', ({ liveReplicas }) => liveReplicas.join(',') || 'none'),
  leftColumn('IN SYNC', ({ replicaStates }) => inSyncBrokerIds(replicaStates).join(',') || 'none'),
  rightColumn('START', ({ logStartOffset }) => logStartOffset ?? '?'),
  rightColumn('END', ({ visibleEnd }) => visibleEnd ?? '?'),
  rightColumn('SIZE', ({ logBytes }) => formatBytes(logBytes)),
  rightColumn('SEGMENTS', ({ segmentCount }) => segmentCount),
]
const BUCKET_COLUMN = rightColumn<DescribedPartition>('IN BUCKET', ({ tiers }) =>
  tiers === undefined ? '?' : formatBytes(tiers.remoteBytes),
)
const STATE_COLUMN = leftColumn('STATE', stateOf)

function stateOf({ error, problems, targetReplicas }: DescribedPartition): string {
  if (error !== null) return `${error.code}: ${error.message}`
  const moving = targetReplicas.length === 0 ? [] : [`moving to ${targetReplicas.join(',')}`]
  return [...problems, ...moving].join(', ') || 'ok'
}
