/**
 * A cluster as the source of a replay. Planning queries the leaders. Records are read from any replica, at a lower
 * priority than live consumers.
 */

import {
  type Client,
  checkedChoice,
  checkedInteger,
  formatAddress,
  invalidOption,
  type NumberRange,
  type OffsetQuery,
  type OffsetResult,
} from '@stratalog/client'
import { checkOptions, invariant, type OptionNames, type TopicPartition, topicPartitionKey } from '@stratalog/proto'
import { ISOLATIONS, type Isolation } from '../../isolation.ts'
import { checkedRack } from '../../options.ts'
import { type ReplayHost, wholeSplit } from '../manifest.ts'
import { PREFETCH_BYTES, RETRY_TIMEOUT_MS } from '../read-options.ts'
import { registrySchemas } from '../schemas/source-schemas.ts'
import type { Omission, ReplaySource, SourceCallOptions, SourceChunk, SourceTopic } from '../source.ts'
import { readCluster } from './cluster-read.ts'
import type { ClusterReadOptions } from './fetch-pull.ts'
import { shareAccess } from './source-access.ts'

export interface ClusterSourceOptions {
  /** The replicas to read from: any live replica (default), or only the leader. */
  readonly readFrom?: 'leader' | 'any' | undefined
  /** Prefers the replicas on brokers with this `broker.rack`, including standby replicas. Default: none. */
  readonly rack?: string | undefined
  /** Default `committed`: a replay waits for open transactions to end, and omits aborted records. */
  readonly isolation?: Isolation | undefined
  /** How long reads of a partition may keep failing before the error is final; 0..3,600,000 ms, default 120,000. */
  readonly retryTimeoutMs?: number | undefined
  /** Time without a message from the broker after which the source reconnects; 100..3,600,000 ms, default 15,000. */
  readonly stallTimeoutMs?: number | undefined
}

const OPTION_NAMES: OptionNames<ClusterSourceOptions> = {
  readFrom: true,
  rack: true,
  isolation: true,
  retryTimeoutMs: true,
  stallTimeoutMs: true,
}
const TRANSACTION_WAIT_MS = 30_000
const STALL_TIMEOUT_MS: NumberRange = { default: 15_000, min: 100, max: 3_600_000 }

/** Creates a source that reads from a cluster, starting on first use. The caller must close `client`. */
export function clusterSource(client: Client, options: ClusterSourceOptions = {}): ReplaySource {
  checkOptions('clusterSource', options, OPTION_NAMES)
  const rack = checkedRack(options.rack ?? '')
  if (rack !== '' && options.readFrom === 'leader') throw invalidOption('readFrom', 'leader', "'any' if rack is set")
  const readOptions = {
    ...(rack !== '' && { rack }),
    readFrom: checkedChoice('readFrom', options.readFrom, ['any', 'leader'] as const, 'any'),
    isolation: checkedChoice('isolation', options.isolation, ISOLATIONS, 'committed'),
    retryTimeoutMs: checkedInteger('retryTimeoutMs', options.retryTimeoutMs, RETRY_TIMEOUT_MS),
    stallTimeoutMs: checkedInteger('stallTimeoutMs', options.stallTimeoutMs, STALL_TIMEOUT_MS),
  }
  const { clientId, connectTimeoutMs, requestTimeoutMs, receiveMessageBytesMax } = client.options
  const bootstrap = client.options.bootstrap.map(formatAddress)
  const connection = { bootstrap, clientId, connectTimeoutMs, requestTimeoutMs, receiveMessageBytesMax }
  return {
    kind: 'cluster',
    spec: { kind: 'cluster', ...connection, ...readOptions },
    // The TLS settings and credentials that worker threads need to connect.
    access: () => shareAccess(client),
    clusterId: async (callOptions = {}) => (await client.admin.describeCluster(callOptions)).clusterId || null,
    schemas: async () => registrySchemas(client.schemas),
    topicNames: async (callOptions = {}) =>
      (await client.admin.listTopics({ ...callOptions, includeInternal: true })).map(({ name }) => name),
    async topic(name, callOptions = {}) {
      const [topic] = await client.admin.describeTopics([name], callOptions)
      invariant(topic !== undefined, 'every topic must have a result')
      const partitions = topic.partitions.map(({ partition }) => partition)
      return { topic: name, topicId: topic.topicId.toString('hex'), partitions }
    },
    async settings({ topic }, callOptions = {}) {
      const entries = await client.admin.describeTopicConfig(topic, callOptions)
      const valuesOf = (isOwn: boolean): Record<string, string> =>
        Object.fromEntries(
          entries.flatMap(({ key, value, source }) => ((source === 'topic') === isOwn ? [[key, value]] : [])),
        )
      return { configs: valuesOf(true), inheritedConfigs: valuesOf(false) }
    },
    omissions: (topic, selected, { signal } = {}) => heldBackTails(client, topic, selected, readOptions, signal),
    async bounds(partitions, callOptions = {}) {
      const queries = partitions.map(({ topic, partition }) => ({ topic, partition, position: 'latest' as const }))
      const results = await listOffsets(client, queries, { ...callOptions, isolation: readOptions.isolation })
      return results.map(({ logStartOffset, visibleEnd, lastStableOffset = 0 }) => ({
        logStartOffset,
        visibleEnd,
        ...(readOptions.isolation === 'committed' && lastStableOffset > visibleEnd && { stableEnd: lastStableOffset }),
      }))
    },
    async offsetsForTime(timeQueries, callOptions = {}) {
      const queries = timeQueries.map(({ topic, partition, timestampMs }) => {
        return { topic, partition, position: { timestamp: timestampMs } }
      })
      return (await listOffsets(client, queries, callOptions)).map(({ offset }) => offset)
    },
    committedOffsets: (groupId, partitions, callOptions = {}) =>
      committedOffsets(client, groupId, partitions, callOptions),
    async range(range, targetBytes, callOptions = {}) {
      const hosts = await hostsOf(client, range, callOptions)
      if (range.startOffset >= range.endOffset) return { points: [], hosts }
      const [result] = await client.admin.planSplits([{ ...range, targetBytes }], callOptions)
      invariant(result !== undefined, 'every query must have a result')
      if (result.error !== null) throw result.error
      const points = result.splits.map(({ startOffset, bytes, leaderEpoch }) => {
        return { offset: startOffset, bytes, leaderEpoch }
      })
      return { points, hosts, leaderEpochMax: result.leaderEpoch }
    },
    read: (split, callOptions) => readCluster(client, split, callOptions, readOptions),
    async [Symbol.asyncDispose]() {},
  }
}

/** Finds the partitions in which an open transaction hides records that may have been acknowledged. */
async function heldBackTails(
  client: Client,
  { topic, topicId }: SourceTopic,
  selected: readonly number[],
  readOptions: ClusterReadOptions,
  signal: AbortSignal | undefined,
): Promise<Omission[]> {
  if (readOptions.isolation !== 'committed') return []
  const queries = selected.map((partition) => ({ topic, partition, position: 'latest' as const }))
  const ends = await listOffsets(client, queries, { signal, isolation: 'uncommitted' })
  const omissions: Omission[] = []
  for (const { partition, visibleEnd: endOffset, lastStableOffset: startOffset = endOffset } of ends) {
    const tail = { topic, topicId, partition, startOffset, endOffset }
    const options = { fromOffset: startOffset, skipCorrupt: true, prefetchBytes: PREFETCH_BYTES.min, signal }
    const chunks = readCluster(client, wholeSplit(tail), options, { ...readOptions, isolation: 'uncommitted' })
    if (!(await hasSeveralProducers(chunks))) continue
    const reason = `an open transaction at offset ${startOffset} of ${topic}-${partition} holds back the records of other producers`
    const hint = 'Try again when it has ended; `stratalog transaction list` shows it.'
    omissions.push({ kind: 'tail', ...tail, waitMs: TRANSACTION_WAIT_MS, reason, hint })
  }
  return omissions
}

/** A producer has one open transaction at most, so none of its later records is committed. */
async function hasSeveralProducers(chunks: AsyncIterable<SourceChunk>): Promise<boolean> {
  const producerIds = new Set<unknown>()
  for await (const { batches } of chunks) {
    for (const { header } of batches) if (!header.control && producerIds.add(header.producerId).size > 1) return true
  }
  return false
}

async function listOffsets(
  client: Client,
  queries: readonly OffsetQuery[],
  callOptions: SourceCallOptions & { readonly isolation?: Isolation },
): Promise<OffsetResult[]> {
  const results = await client.admin.listOffsets(queries, callOptions)
  for (const { error } of results) if (error !== null) throw error
  return results
}

async function committedOffsets(
  client: Client,
  groupId: string,
  topicPartitions: readonly TopicPartition[],
  callOptions: SourceCallOptions,
): Promise<(number | null)[]> {
  const byTopic = Map.groupBy(topicPartitions, ({ topic }) => topic)
  const selection = Array.from(byTopic, ([topic, all]) => ({ topic, partitions: all.map((each) => each.partition) }))
  const offsets = new Map<string, number | null>()
  for (const { topic, partition, offset, error } of await client.admin.fetchOffsets(groupId, selection, callOptions)) {
    if (error !== null) throw error
    offsets.set(topicPartitionKey(topic, partition), offset)
  }
  return topicPartitions.map(({ topic, partition }) => offsets.get(topicPartitionKey(topic, partition)) ?? null)
}

/** The brokers with a replica of the partition, the leader first. */
async function hostsOf(
  client: Client,
  { topic, partition }: TopicPartition,
  options: SourceCallOptions,
): Promise<ReplayHost[]> {
  const { leaderId = null, replicas = [] } = (await client.metadata.topic(topic, options)).partitions[partition] ?? {}
  return [...new Set(leaderId === null ? replicas : [leaderId, ...replicas])].flatMap((brokerId) => {
    const broker = client.metadata.brokers.find((candidate) => candidate.brokerId === brokerId)
    return broker === undefined ? [] : [{ brokerId, host: broker.host, port: broker.port }]
  })
}
