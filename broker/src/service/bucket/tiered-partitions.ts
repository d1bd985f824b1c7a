/** Combines the brokers' reports into the tiered storage status of each partition. */
import type { TopicImage } from '../../metadata/metadata-image.ts'
import type { BucketReport, ReportedReplica } from './peer-requests.ts'

export type LeaderTiers = Omit<ReportedReplica, 'topicId' | 'partition' | 'isLeader' | 'uploadIntervalMs' | 'problem'>

export interface TieredPartition {
  readonly topic: string
  readonly partition: number
  /** Null if the partition has no leader. */
  readonly leaderId: number | null
  readonly isUploadEnabled: boolean
  /** Null if no leader reports the partition; `problems` then has the reason. */
  readonly status: LeaderTiers | null
  /** The failures of all replicas, one sentence each. */
  readonly problems: readonly string[]
}

type Replica = ReportedReplica & { readonly brokerId: number }

export class TieredPartitions {
  /** By topic id and partition. */
  readonly #replicas = new Map<string, Replica[]>()
  readonly #reports: ReadonlyMap<number, BucketReport>

  /** @param reports by broker id; only of the brokers that have responded. */
  constructor(reports: ReadonlyMap<number, BucketReport>) {
    this.#reports = reports
    for (const [brokerId, { replicas }] of reports) {
      for (const replica of replicas) {
        const key = `${replica.topicId} ${replica.partition}`
        this.#replicas.getOrInsert(key, []).push({ ...replica, brokerId })
      }
    }
  }

  /** Whether a leader reports objects in the bucket, which it can even if the topic is no longer tiered. */
  hasHistory({ topicId, partitions }: TopicImage): boolean {
    return partitions.some(({ partition }) => this.#of(topicId, partition).some(({ objectCount }) => objectCount > 0))
  }

  /** @param knownLeaderId the leader according to this broker, which decides if two brokers claim to lead. */
  describe(
    topic: TopicImage,
    partition: number,
    knownLeaderId: number | null,
    isUploadEnabled: boolean,
  ): TieredPartition {
    const replicas = this.#of(topic.topicId, partition)
    const leaders = replicas.filter(({ isLeader }) => isLeader)
    const leader = leaders.find(({ brokerId }) => brokerId === knownLeaderId) ?? leaders[0]
    const problems = replicas.flatMap(({ brokerId, problem }) =>
      problem === null ? [] : `broker ${brokerId}: ${problem}`,
    )
    for (const { brokerId } of topic.partitions[partition]!.replicas) {
      if (this.#reports.get(brokerId)?.usage === null) problems.push(`broker ${brokerId} has no remote.storage.url`)
    }
    if (leader === undefined) {
      problems.unshift(knownLeaderId === null ? 'no leader' : `no status from the leader, broker ${knownLeaderId}`)
    } else if (isUploadOverdue(leader)) problems.unshift('the upload is overdue')
    return {
      topic: topic.name,
      partition,
      leaderId: leader?.brokerId ?? knownLeaderId,
      isUploadEnabled,
      status: leader === undefined ? null : tiersOf(leader),
      problems,
    }
  }

  #of(topicId: string, partition: number): readonly Replica[] {
    return this.#replicas.get(`${topicId} ${partition}`) ?? []
  }
}

/** Whether a record has waited for more than two upload intervals. */
export function isUploadOverdue({ pendingAgeMs, uploadIntervalMs }: ReportedReplica): boolean {
  return pendingAgeMs > 2 * uploadIntervalMs
}

function tiersOf(leader: ReportedReplica): LeaderTiers {
  const { logStartOffset, localStartOffset, remoteEndOffset, remoteBytes, objectCount, pendingBytes, pendingAgeMs } =
    leader
  return { logStartOffset, localStartOffset, remoteEndOffset, remoteBytes, objectCount, pendingBytes, pendingAgeMs }
}
