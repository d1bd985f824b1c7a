/**
 * The announced leader of each partition, so that any broker can direct clients to it.
 *
 * Invariant: a partition's epoch never decreases, regardless of the order of announcements.
 */
import { TOPIC_DELETED_AFTER_MS } from '../metadata/metadata-image.ts'
import type { PartitionLeader } from './cluster-types.ts'

export interface LeaderEntry {
  /** 32 hexadecimal digits. */
  readonly topicId: string
  readonly partition: number
  readonly leaderId: number
  readonly leaderEpoch: number
}

interface TopicLeaders {
  readonly partitions: Map<number, PartitionLeader>
  /** Whether the topic has appeared in this broker's metadata. */
  hasBeenInMetadata: boolean
  /** When the topic was first found to be missing from the metadata; null if it has never been missing. */
  missingSinceMs: number | null
}

const UNKNOWN: PartitionLeader = { leaderId: null, leaderEpoch: 0 }

export class LeaderTable {
  readonly #topics = new Map<string, TopicLeaders>()
  /** Number of observed leader changes. */
  leaderChangeCount = 0

  get(topicId: string, partition: number): PartitionLeader {
    return this.#topics.get(topicId)?.partitions.get(partition) ?? UNKNOWN
  }

  /**
   * Records an announced leader, unless the table has a leader with the same or a later epoch.
   * @returns whether the table has changed.
   */
  update({ topicId, partition, leaderId, leaderEpoch }: LeaderEntry): boolean {
    const known = this.get(topicId, partition)
    if (leaderEpoch < known.leaderEpoch) return false
    if (leaderEpoch === known.leaderEpoch && known.leaderId !== null) return false
    if (known.leaderId !== null && known.leaderId !== leaderId) this.leaderChangeCount++
    const topic = this.#topics.get(topicId) ?? { partitions: new Map(), hasBeenInMetadata: false, missingSinceMs: null }
    topic.partitions.set(partition, { leaderId, leaderEpoch })
    this.#topics.set(topicId, topic)
    return true
  }

  /**
   * Drops deleted topics.
   * @param exists whether the topic is in this broker's metadata.
   * @param nowMs monotonic time.
   */
  dropDeletedTopics(exists: (topicId: string) => boolean, nowMs: number): void {
    for (const [topicId, topic] of this.#topics) {
      if (exists(topicId)) {
        topic.hasBeenInMetadata = true
        continue
      }
      topic.missingSinceMs ??= nowMs
      if (topic.hasBeenInMetadata || nowMs - topic.missingSinceMs >= TOPIC_DELETED_AFTER_MS)
        this.#topics.delete(topicId)
    }
  }
}
