/** Topic metadata as plain values, converted from the API's messages. */
import { fromErrorDetail, StratalogError, type stratalog } from '@stratalog/proto'
import { toPartitionState } from './admin/admin-messages.ts'
import type { PartitionState } from './admin/admin-types.ts'

export interface PartitionMetadata extends PartitionState {
  /** Ids of the brokers that host its replicas, the preferred leader first. */
  readonly replicas: readonly number[]
  /** The `replicas` that the responding broker can reach. */
  readonly liveReplicas: readonly number[]
  /** The brokers with a standby replica that the responding broker can reach; absent if there are none. */
  readonly liveStandbys?: readonly number[]
  /** The reason why the partition is unavailable, or `null`. */
  readonly error: StratalogError | null
}

/** Partitions are in order of their numbers. */
export interface TopicMetadata {
  readonly name: string
  /** 16 bytes; changes when a topic is deleted and created again. */
  readonly topicId: Buffer
  readonly partitions: readonly PartitionMetadata[]
  /** Settings that differ from the broker's defaults. */
  readonly configs: Readonly<Record<string, string>>
  /** The number of replicas of partition 0. Other partitions may have a different number. */
  readonly replicationFactor: number
  /**
   * The number of replicas that partition 0 should have. Present only if it differs from `replicationFactor`: during a
   * move, or after a recovery until the lost replicas are replaced.
   */
  readonly wantedReplicationFactor?: number
  /** Present if nobody has chosen the replication factor, so that it follows the cluster's size. */
  readonly hasDefaultReplicationFactor?: boolean
  readonly internal: boolean
}

export function toTopicMetadata(info: stratalog.v1.TopicInfo): TopicMetadata | StratalogError {
  const name = info.name
  if (info.error) return fromErrorDetail(info.error, { topic: name })
  const partitions = info.partitions.map((partition) => toPartitionMetadata(name, partition))
  partitions.sort((a, b) => a.partition - b.partition)
  return {
    name,
    // A copy in the shared pool would keep all of that alive while the topic is cached.
    topicId: Buffer.from(Uint8Array.from(info.topicId).buffer),
    partitions,
    configs: info.configs,
    replicationFactor: info.replicationFactor,
    ...(info.wantedReplicationFactor ? { wantedReplicationFactor: info.wantedReplicationFactor } : {}),
    ...(info.hasDefaultReplicationFactor && { hasDefaultReplicationFactor: true }),
    internal: info.internal,
  }
}

/** Returns the topic of a response that must contain one. If the topic has an error, throws that error. */
export function expectTopic(info: stratalog.v1.TopicInfo | null | undefined): TopicMetadata {
  if (!info) throw new StratalogError('UNKNOWN_SERVER_ERROR', "the broker's response lacks the topic")
  const topic = toTopicMetadata(info)
  if (topic instanceof StratalogError) throw topic
  return topic
}

/** The error for a partition that the topic does not have. */
export function missingPartition(topic: string, partition: number, partitionCount: number): StratalogError {
  const text = `topic ${topic} has ${partitionCount} partitions, 0..${partitionCount - 1}; there is no partition ${partition}`
  return new StratalogError('UNKNOWN_TOPIC_OR_PARTITION', text, { topic, partition })
}

function toPartitionMetadata(topic: string, info: stratalog.v1.PartitionInfo): PartitionMetadata {
  const state = toPartitionState(info)
  return {
    ...state,
    // Copied, because decoded lists have spare capacity, which adds up in a cache of many partitions.
    replicas: [...info.replicas],
    liveReplicas: [...info.liveReplicas],
    ...(info.liveStandbys.length ? { liveStandbys: info.liveStandbys } : {}),
    error: info.error ? fromErrorDetail(info.error, { topic, partition: state.partition }) : null,
  }
}
