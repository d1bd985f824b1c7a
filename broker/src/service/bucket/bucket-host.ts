/** Serves the requests in peer-requests.ts from this broker's tiered storage. */

import { isStratalogError, mapConcurrently, StratalogError } from '@stratalog/proto'
import type { TopicIdPartition } from '../../cluster/cluster-types.ts'
import { resolveTopicConfig } from '../../config/topic-config.ts'
import type { Partition } from '../../partition/partition.ts'
import type { Tiering } from '../../tiering/tiering.ts'
import type { ServiceContext } from '../service-context.ts'
import type { RetentionQuery } from '../statistics/peer-requests.ts'
import { unknownTopicId } from '../topics/topic-lookup.ts'
import { missingBucketError } from './bucket-errors.ts'
import {
  BUCKET_CHECK,
  BUCKET_CHECK_HISTORIES,
  BUCKET_EXPIRING_BYTES,
  BUCKET_OVERWRITE,
  BUCKET_OVERWRITE_CLUSTER,
  BUCKET_STATUS,
  BUCKET_SYNC,
  BUCKET_SYNC_CLUSTER,
  type BucketReport,
  type ProbeResult,
  type SyncResult,
} from './peer-requests.ts'

const ESTIMATES_IN_FLIGHT_MAX = 16

export function serveBucketRequests(broker: ServiceContext): void {
  const { requests } = broker
  requests.serve(BUCKET_STATUS, ({ topicIds }) => reportOf(broker.tiering, new Set(topicIds)))
  requests.serve(BUCKET_CHECK, () => check(broker))
  requests.serve(BUCKET_CHECK_HISTORIES, async () => {
    await broker.tiering?.checkNow()
    return null
  })
  requests.serve(BUCKET_SYNC, (partition) => sync(broker, partition, false))
  requests.serve(BUCKET_OVERWRITE, (partition) => sync(broker, partition, true))
  requests.serve(BUCKET_SYNC_CLUSTER, () => syncCluster(broker, false))
  requests.serve(BUCKET_OVERWRITE_CLUSTER, () => syncCluster(broker, true))
  requests.serve(BUCKET_EXPIRING_BYTES, (query) => expiringBytes(broker, query))
}

function reportOf(tiering: Tiering | null, topicIds: ReadonlySet<string>): BucketReport {
  if (tiering === null) return { usage: null, replicas: [] }
  const { url, memoryBytes, requestCounts } = tiering
  return {
    usage: { url, memoryBytes, requests: requestCounts, problems: tiering.brokerProblems() },
    replicas: tiering
      .statuses()
      .filter(({ topicId, isLeader, problem }) => topicIds.has(topicId) && (isLeader || problem !== null)),
  }
}

async function check(broker: ServiceContext): Promise<ProbeResult[]> {
  return (await tieringOf(broker).probeCluster(true)).map(({ brokerId, error }) => ({
    brokerId,
    error: error && { reason: error.code, message: error.message, hint: error.hint },
  }))
}

async function syncCluster(broker: ServiceContext, overwrites: boolean): Promise<null> {
  await tieringOf(broker).syncCluster(overwrites)
  return null
}

async function sync(broker: ServiceContext, name: TopicIdPartition, overwrites: boolean): Promise<SyncResult> {
  const { readableEnd, highWatermark } = uploadingLeader(broker, name).bounds()
  return {
    remoteEndOffset: await tieringOf(broker).sync(name, overwrites),
    hasOpenTransaction: readableEnd < highWatermark,
  }
}

/** Errors: retriable ones, if this broker does not lead the partition or has not applied its settings yet. */
function uploadingLeader({ image, registry }: ServiceContext, { topicId, partition }: TopicIdPartition): Partition {
  const topic = image().topicsById.get(topicId)
  if (topic === undefined) throw unknownTopicId(topicId)
  const replica = registry.get(topic.name, partition)
  if (isStratalogError(replica)) throw replica
  const state = replica.state()
  if (state.kind === 'unavailable') throw state.error
  if (replica.history?.mode === 'copy') return replica
  throw new StratalogError('LEADER_NOT_AVAILABLE', 'the leader has not enabled uploads yet')
}

async function expiringBytes(broker: ServiceContext, query: RetentionQuery): Promise<[number, number][]> {
  const { topicId, configs } = query
  const tiering = tieringOf(broker)
  const config = resolveTopicConfig(new Map(Object.entries(configs)), broker.topicDefaults)
  const leaders = tiering.statuses().filter((status) => status.topicId === topicId && status.isLeader)
  const rows: [number, number][] = []
  await mapConcurrently(leaders, ESTIMATES_IN_FLIGHT_MAX, async ({ partition }) => {
    rows.push([partition, await tiering.expiringBytes({ topicId, partition }, config)])
  })
  return rows
}

function tieringOf({ tiering, brokerId }: ServiceContext): Tiering {
  if (tiering === null) throw missingBucketError(brokerId)
  return tiering
}
