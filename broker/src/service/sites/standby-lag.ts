/** Derives the lag of the standby site from the reports of the leaders. */
import type { PartitionStandby, StandbyLag } from '@stratalog/proto'
import type { LearnerStatus, PartitionStatus, QuorumStatus, ReplicaStatus } from '../../cluster/cluster-types.ts'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { METADATA_PARTITION, METADATA_TOPIC } from '../../metadata/metadata-topic.ts'

const WORST_PARTITIONS_MAX = 10

type ReplicatedLog = Pick<PartitionStatus, 'topic' | 'partition' | 'leaderId' | 'replicas' | 'standbys'>

/** The most advanced replica outside the leader's site. During a switch, that can be a voter, and in either site. */
export function partitionStandby(image: MetadataImage, log: ReplicatedLog): PartitionStandby {
  const { topic, partition, leaderId, replicas, standbys = [] } = log
  const unmeasured = { topic, partition, brokerId: standbys[0]?.brokerId ?? null, lagMs: null, lagBytes: null }
  if (leaderId === null) return { ...unmeasured, state: 'unknown' }
  const isRemote = ({ brokerId, role }: ReplicaStatus): boolean =>
    role !== 'missing' && image.brokers.get(brokerId)?.site !== image.brokers.get(leaderId)?.site
  const [best]: LearnerStatus[] = [...replicas, ...standbys]
    .filter(isRemote)
    .sort((a, b) => (b.logEndOffset ?? 0) - (a.logEndOffset ?? 0) || Number(b.isLive) - Number(a.isLive))
  if (best === undefined) return { ...unmeasured, state: 'missing' }
  const voterLag = best.isCaughtUp ? 0 : null
  const { brokerId, isLive, lagMs = voterLag, lagBytes = voterLag } = best
  const state = isLive ? 'replicating' : 'unreachable'
  return { topic, partition, state, brokerId, lagMs: lagMs && Math.ceil(lagMs), lagBytes }
}

/** @param quorum null if no active controller responds. */
export function metadataStandby(image: MetadataImage, quorum: QuorumStatus | null): PartitionStandby {
  const { leaderId = null, voters = [], learners = [] } = quorum ?? {}
  const replicas = [...voters, ...learners]
  return partitionStandby(image, { topic: METADATA_TOPIC, partition: METADATA_PARTITION, leaderId, replicas })
}

/** The highest lag in time and the total lag in bytes, of the logs whose lag is known. */
export function knownLag(logs: readonly PartitionStandby[]): { readonly lagMs: number; readonly lagBytes: number } {
  return {
    lagMs: logs.reduce((highest, { lagMs }) => Math.max(highest, lagMs ?? 0), 0),
    lagBytes: logs.reduce((sum, { lagBytes }) => sum + (lagBytes ?? 0), 0),
  }
}

export function summarizeLag(partitions: readonly PartitionStandby[], metadata: PartitionStandby): StandbyLag {
  const logs = [...partitions, metadata]
  const isKnown = logs.every(({ lagMs, lagBytes }) => lagMs !== null && lagBytes !== null)
  const rankOf = ({ lagMs }: PartitionStandby): number => lagMs ?? Number.MAX_SAFE_INTEGER
  return {
    ...(isKnown ? knownLag(logs) : { lagMs: null, lagBytes: null }),
    partitionCount: partitions.length,
    missingCount: partitions.filter(({ state }) => state === 'missing').length,
    unknownCount: partitions.filter(({ state }) => state === 'unknown').length,
    metadata,
    worstPartitions: partitions
      .filter(({ state, lagBytes }) => state !== 'replicating' || lagBytes !== 0)
      .sort((a, b) => rankOf(b) - rankOf(a) || (b.lagBytes ?? 0) - (a.lagBytes ?? 0))
      .slice(0, WORST_PARTITIONS_MAX),
  }
}
