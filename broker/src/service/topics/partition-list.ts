/**
 * Describes a topic's partitions for operators: replicas and rates, and for a single partition its leader history and
 * segments.
 */

import type { PartitionLeader, ReplicaStatus } from '../../cluster/cluster-types.ts'
import type { Leadership, SegmentDetails } from '../../partition/log-details.ts'
import type { ClusterApi, PartitionDetails } from '../cluster/cluster-api.ts'
import type { RequestContext } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'
import type { LeaderLogDetails } from '../statistics/peer-requests.ts'
import type { Statistics } from '../statistics/statistics.ts'
import type { Rates } from '../statistics/traffic-rates.ts'

export interface ListedPartition extends PartitionDetails {
  /** Null if the leader does not respond. */
  readonly rates: Rates | null
}

export interface InspectedPartition extends ListedPartition {
  /** By broker: the offset up to which its replica is flushed to disk. */
  readonly flushedEndOffsets: Readonly<Record<string, number>>
  /** The leader history, oldest first. `sinceAtMs` is when a leader took over; it is null for former leaders. */
  readonly leaders: ReadonlyArray<Leadership & { readonly sinceAtMs: number | null }>
  readonly segments: readonly SegmentDetails[]
  /** Null if the leader does not respond. */
  readonly segmentCount: number | null
}

export interface PartitionListOptions extends ServiceContext {
  readonly clusterApi: Pick<ClusterApi, 'partitions'>
  readonly statistics: Pick<Statistics, 'partitions' | 'leaderLog'>
}

export class PartitionList {
  readonly #options: PartitionListOptions

  constructor(options: PartitionListOptions) {
    this.#options = options
  }

  /** Errors: TOPIC_AUTHORIZATION_FAILED, UNKNOWN_TOPIC_OR_PARTITION. */
  async list(context: RequestContext, topic: string): Promise<readonly ListedPartition[]> {
    const { clusterApi, lookup, statistics } = this.#options
    const filter = { topics: [topic], includeInternal: true, onlyProblems: false }
    const partitions = await clusterApi.partitions(context, filter)
    const rates = await statistics.partitions(await lookup.topic(topic))
    return partitions.map((status) => ({ ...status, rates: rates[status.partition] ?? null }))
  }

  /** Errors: as for {@link list}. */
  async inspect(context: RequestContext, topic: string, partition: number): Promise<InspectedPartition> {
    const { lookup, statistics } = this.#options
    const partitions = await this.list(context, topic)
    const { topicId } = await lookup.partition(topic, partition)
    const status = partitions[partition]!
    const log = await statistics.leaderLog(topicId, partition)
    return {
      ...status,
      flushedEndOffsets: flushedEnds(status.replicas, log?.flushedEndOffset ?? null),
      leaders: log === null ? [] : leadersOf(log, status.log?.highWatermark ?? 0),
      segments: log?.segments ?? [],
      segmentCount: log?.segmentCount ?? null,
    }
  }
}

/**
 * Returns the leader history, ending with the current leader.
 * @param fallbackStartOffset the start offset to report for the current leader if it has written nothing yet.
 */
function leadersOf(
  log: LeaderLogDetails & PartitionLeader,
  fallbackStartOffset: number,
): InspectedPartition['leaders'] {
  const { leaderId, leaderEpoch, leaderSinceMs, leaders } = log
  const former = leaders.filter((each) => each.leaderEpoch < leaderEpoch)
  const startOffset = leaders.find((each) => each.leaderEpoch === leaderEpoch)?.startOffset ?? fallbackStartOffset
  return [
    ...former.map((leadership) => ({ ...leadership, sinceAtMs: null })),
    { leaderId, leaderEpoch, startOffset, sinceAtMs: leaderSinceMs },
  ]
}

/**
 * The flushed end offset of each replica. For a follower, this is its `logEndOffset`, because the leader learns only of
 * the offsets that the follower has flushed.
 */
function flushedEnds(replicas: readonly ReplicaStatus[], leaderFlushedEnd: number | null): Record<string, number> {
  const ends: Record<string, number> = {}
  for (const { brokerId, role, logEndOffset } of replicas) {
    const end = role === 'leader' ? leaderFlushedEnd : logEndOffset
    if (end !== null) ends[brokerId] = end
  }
  return ends
}
