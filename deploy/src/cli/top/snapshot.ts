/** Computes the data of `stratalog top` from two consecutive samples of the cluster. */
import type { BrokerDescription, ClusterDescription, GroupListing, PartitionDescription } from '@stratalog/client'

export interface ClusterSample {
  /** When the sample was taken, in ms on the monotonic clock. */
  readonly atMs: number
  readonly cluster: ClusterDescription
  readonly partitions: readonly PartitionDescription[]
  readonly groups: readonly GroupListing[]
}

export interface BrokerActivity
  extends Pick<BrokerDescription, 'brokerId' | 'leaderCount' | 'logBytes' | 'diskFreeBytes' | 'diskBytes'> {
  readonly state: string
  /** Write rate of the partitions that the broker leads; `null` for the first sample. */
  readonly recordsPerSecond: number | null
}

export interface TopicActivity {
  readonly topic: string
  readonly partitionCount: number
  readonly recordsPerSecond: number | null
  /** Total size of the leader replicas. */
  readonly logBytes: number
}

export interface GroupActivity extends Pick<GroupListing, 'groupId' | 'state' | 'memberCount'> {
  readonly lagRecords: number | null
  readonly lagMs: number | null
  /** The record that a member has been processing for a long time, such as `orders-3@481`; null if there is none. */
  readonly stuckOn: string | null
}

export interface Snapshot {
  readonly clusterId: string
  readonly problems: readonly string[]
  /** Write rate of the whole cluster. */
  readonly recordsPerSecond: number | null
  readonly brokers: readonly BrokerActivity[]
  /** Sorted by write rate, then by size, descending. */
  readonly topics: readonly TopicActivity[]
  /** Sorted by lag, descending. */
  readonly groups: readonly GroupActivity[]
}

/**
 * @param previousSample the previous sample; null for the first sample.
 * @param rowsMax maximum number of rows in the topic list and in the group list.
 */
export function snapshotOf(sample: ClusterSample, previousSample: ClusterSample | null, rowsMax: number): Snapshot {
  const { cluster, partitions } = sample
  const rateOf = createRateLookup(sample, previousSample)
  const totalRateOf = (chosen: readonly PartitionDescription[]): number | null =>
    previousSample === null ? null : chosen.reduce((sum, partition) => sum + rateOf(partition), 0)
  return {
    clusterId: cluster.clusterId,
    problems: cluster.causes.length > 0 ? cluster.causes.map(({ title }) => title) : cluster.problems,
    recordsPerSecond: totalRateOf(partitions),
    brokers: cluster.brokers.map(({ brokerId, state, leaderCount, logBytes, diskFreeBytes, diskBytes }) => {
      const recordsPerSecond = totalRateOf(partitions.filter(({ leaderId }) => leaderId === brokerId))
      return { brokerId, state, leaderCount, recordsPerSecond, logBytes, diskFreeBytes, diskBytes }
    }),
    topics: topicsOf(partitions, totalRateOf).slice(0, rowsMax),
    groups: sample.groups.map(activityOf).sort(byLag).slice(0, rowsMax),
  }
}

/** Returns a function that gives a partition's records per second, or 0 if either sample lacks its end offset. */
function createRateLookup(
  { atMs }: ClusterSample,
  previousSample: ClusterSample | null,
): (partition: PartitionDescription) => number {
  const previousEndOffsets = new Map(
    previousSample?.partitions.map((each) => [`${each.topic}-${each.partition}`, each.visibleEnd]),
  )
  const seconds = Math.max(1, atMs - (previousSample?.atMs ?? 0)) / 1000
  return ({ topic, partition, visibleEnd }) => {
    const previousEndOffset = previousEndOffsets.get(`${topic}-${partition}`) ?? null
    return previousEndOffset === null || visibleEnd === null ? 0 : Math.max(0, visibleEnd - previousEndOffset) / seconds
  }
}

function topicsOf(
  partitions: readonly PartitionDescription[],
  totalRateOf: (chosen: readonly PartitionDescription[]) => number | null,
): TopicActivity[] {
  const byTopic = Map.groupBy(partitions, ({ topic }) => topic)
  return Array.from(byTopic, ([topic, list]) => ({
    topic,
    partitionCount: list.length,
    recordsPerSecond: totalRateOf(list),
    logBytes: list.reduce((sum, { logBytes }) => sum + logBytes, 0),
  })).sort((a, b) => (b.recordsPerSecond ?? 0) - (a.recordsPerSecond ?? 0) || b.logBytes - a.logBytes)
}

function activityOf({ groupId, state, memberCount, progress }: GroupListing): GroupActivity {
  const [longestStall] = progress?.stalls ?? []
  const { lagRecords = null, lagMs = null } = progress ?? {}
  const stuckOn =
    longestStall === undefined ? null : `${longestStall.topic}-${longestStall.partition}@${longestStall.offset}`
  return { groupId, state, memberCount, lagRecords, lagMs, stuckOn }
}

function byLag(a: GroupActivity, b: GroupActivity): number {
  return (b.lagMs ?? -1) - (a.lagMs ?? -1) || (b.lagRecords ?? -1) - (a.lagRecords ?? -1)
}
