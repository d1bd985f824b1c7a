/** The subcommands of `stratalog partition`. */

import {
  formatAddress,
  type LeaderDescription,
  type PartitionDescription,
  type PartitionTiers,
  type TopicMetadata,
} from '@stratalog/client'
import { pluralize } from '@stratalog/proto'
import { cli } from '@stratalog/proto/terminal-text'
import { type ClusterOptions, withClient } from '../cluster/connect.ts'
import { printDone, printList, printListing } from '../output/printer.ts'
import { formatBytes } from '../output/quantity.ts'
import { type Column, leftColumn, renderPairs, renderTable, rightColumn } from '../output/table.ts'
import { waitUntilDone } from '../output/waiting.ts'
import { desiredFactorText } from '../topic/topic-description.ts'
import { noSuchPartition } from './no-such-partition.ts'
import { pendingMove } from './partition-waits.ts'
import { describeLag, inSyncBrokerIds, REPLICA_COLUMNS, replicaRows, standbyColumns } from './replica-table.ts'

type ListedPartition = PartitionDescription & Pick<TopicMetadata, 'wantedReplicationFactor'>

const PARTITION_COLUMNS: readonly Column<ListedPartition>[] = [
  leftColumn('TOPIC', ({ topic }) => topic),
  rightColumn('PARTITION', ({ partition }) => partition),
  rightColumn('LEADER', ({ leaderId }) => leaderId ?? 'none'),
  rightColumn('EPOCH', ({ leaderEpoch }) => leaderEpoch),
  leftColumn('REPLICAS', (row) => row.replicas.map(({ brokerId }) => brokerId).join(',') + desiredFactorText(row)),
  leftColumn('IN SYNC', ({ replicas }) => inSyncBrokerIds(replicas).join(',') || 'none'),
  leftColumn('MOVING TO', ({ targetReplicas }) => targetReplicas.join(',') || '-'),
  rightColumn('END', ({ visibleEnd }) => visibleEnd ?? '?'),
  rightColumn('SIZE', ({ logBytes }) => formatBytes(logBytes)),
  leftColumn('STATE', ({ problems }) => problems.join(', ') || 'ok'),
]

export async function listPartitions(
  topics: readonly string[],
  options: ClusterOptions<'internal' | 'problems'>,
): Promise<void> {
  const { internal: includeInternal, problems: onlyProblems, output } = options
  const [partitions, allTopics] = await withClient(options, ({ admin }) =>
    Promise.all([
      admin.describePartitions({ topics, includeInternal, onlyProblems }),
      admin.listTopics({ includeInternal: true }),
    ]),
  )
  const factors = new Map(allTopics.map(({ name, wantedReplicationFactor }) => [name, wantedReplicationFactor]))
  const rows = partitions.map((partition): ListedPartition => {
    const wanted = factors.get(partition.topic) ?? partition.replicas.length
    return wanted === partition.replicas.length ? partition : { ...partition, wantedReplicationFactor: wanted }
  })
  printListing(rows, PARTITION_COLUMNS.toSpliced(-1, 0, ...standbyColumns(rows)), output)
}

/** Prints the details of one partition, or of all partitions of the topic if `partitionIndex` is undefined. */
export async function showPartitions(
  topic: string,
  partitionIndex: number | undefined,
  options: ClusterOptions,
): Promise<void> {
  const described = await withClient(options, ({ admin }) => admin.describePartitions({ topics: [topic] }))
  const shown =
    partitionIndex === undefined ? described : described.filter(({ partition }) => partition === partitionIndex)
  if (partitionIndex !== undefined && shown.length === 0) throw noSuchPartition(topic, partitionIndex, described.length)
  printList(shown, () => shown.map(renderPartition).join('\n'), options.output)
}

export async function movePartition(
  topic: string,
  partition: number,
  options: ClusterOptions<'dryRun' | 'wait'> & { readonly to: readonly number[] },
): Promise<void> {
  const { to: replicas, dryRun: validateOnly, wait, output } = options
  await withClient(options, async ({ admin }) => {
    let placement = await admin.movePartition({ topic, partition, replicas, validateOnly })
    const name = `${topic}-${partition}`
    const target = replicas.join(',')
    if (validateOnly) {
      printDone(`${name} can be moved to ${target}`, { moving: false, topic, partition, ...placement }, output)
      return
    }
    if (wait && placement.targetReplicas.length > 0) {
      const { replicas: finalReplicas } = await waitUntilDone(pendingMove(admin, { topic, partition, to: replicas }))
      placement = { replicas: finalReplicas, targetReplicas: [] }
    }
    const moving = placement.targetReplicas.length > 0
    const currentReplicas = placement.replicas.join(',')
    const progress = `see its progress with: ${cli`partition status ${topic} ${partition}`}`
    const sentence = moving
      ? `${name} is moving from ${currentReplicas} to ${target}; ${progress}`
      : `${name} is on ${currentReplicas}`
    printDone(sentence, { moving, topic, partition, ...placement }, output)
  })
}

export async function cancelMove(topic: string, partition: number, options: ClusterOptions): Promise<void> {
  const placement = await withClient(options, ({ admin }) => admin.cancelMove(topic, partition))
  const { replicas, targetReplicas } = placement
  const moving = targetReplicas.length > 0
  const sentence = moving
    ? `${topic}-${partition} is moving back to ${targetReplicas.join(',')}; see its progress with: ${cli`partition status ${topic} ${partition}`}`
    : `${topic}-${partition} stays on ${replicas.join(',')}`
  printDone(sentence, { moving, topic, partition, ...placement }, options.output)
}

export async function transferLeader(
  topic: string,
  partition: number,
  options: ClusterOptions & { readonly to?: number },
): Promise<void> {
  const leader = await withClient(options, ({ admin }) => admin.transferLeader(topic, partition, options.to ?? null))
  const sentence = `${topic}-${partition} is led by ${leaderText(leader)}`
  printDone(sentence, { topic, partition, ...leader }, options.output)
}

function renderPartition(partition: PartitionDescription): string {
  const { topic, partition: partitionIndex, leaderEpoch, targetReplicas, problems, replicas } = partition
  const summary = renderPairs([
    ['partition', `${topic}-${partitionIndex}`],
    ['leader', `${leaderText(partition)}, epoch ${leaderEpoch}`],
    [
      'in sync',
      `${inSyncBrokerIds(replicas).join(',') || 'none'} of ${replicas.map(({ brokerId }) => brokerId).join(',')}`,
    ],
    ['moving to', targetReplicas.length === 0 ? '-' : `${targetReplicas.join(',')} (${moveProgressText(partition)})`],
    ['records', `${partition.logStartOffset ?? '?'} to ${partition.visibleEnd ?? '?'} (exclusive)`],
    ['size', `${formatBytes(partition.logBytes)} in ${pluralize(partition.segmentCount, 'segment')} at the leader`],
    ...(partition.tiers === undefined ? [] : tierPairs(partition, partition.tiers)),
    ['state', problems.join(', ') || 'ok'],
  ])
  return `${summary}${renderTable(REPLICA_COLUMNS, replicaRows(partition))}`
}

function tierPairs({ logStartOffset }: PartitionDescription, tiers: PartitionTiers): [string, string][] {
  const { localStartOffset, remoteEndOffset, remoteBytes } = tiers
  return [
    ['log start', String(logStartOffset)],
    ['local start', String(localStartOffset)],
    ['remote end', remoteEndOffset === null ? '- (nothing is uploaded yet)' : `${remoteEndOffset} (exclusive)`],
    ['in bucket', formatBytes(remoteBytes)],
  ]
}

function moveProgressText({ replicas, targetReplicas }: PartitionDescription): string {
  const behind = replicas.filter(({ brokerId, caughtUp }) => targetReplicas.includes(brokerId) && !caughtUp)
  return behind.map(describeLag).join(', ') || 'all new replicas are caught up'
}

function leaderText({ leaderId, leader }: LeaderDescription): string {
  if (leaderId === null) return 'no broker'
  return leader === null ? `broker ${leaderId}` : `broker ${leaderId} (${formatAddress(leader)})`
}
