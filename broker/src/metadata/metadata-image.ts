/**
 * The cluster state that results from applying all metadata records (apply-records.ts). Immutable: a change creates a
 * new image that shares the unchanged parts.
 *
 * Invariant: topicsByName and topicsById hold the same topics; partition ids of a topic are 0..n-1.
 * Invariant: no topic id is in both topicsById and retainedTopics.
 * Invariant: a registered controller has the same generation in `controllers` as in `brokers`.
 */

import type { BrokerProfile } from '../config/shared-settings.ts'
import type { StoredSettings } from '../config/stored-settings.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'
import { type BalanceImage, NO_BALANCING } from './balance-image.ts'
import type {
  BrokerRun,
  ClusterIntent,
  CommandResult,
  GracePeriod,
  PartitionRecord,
  Sites,
} from './metadata-records.ts'
import { EMPTY_SECURITY, type SecurityImage } from './security-image.ts'
import type { TopicOrigin } from './topic-origin.ts'

/** Number of recent commands whose results are kept for retries. */
export const RETAINED_COMMAND_COUNT = 1000

export type PartitionImage = PartitionRecord

/**
 * How long a topic that another broker refers to may be missing from this broker's metadata before it counts as
 * deleted. A leader can name a new topic before this broker has received its metadata.
 */
export const TOPIC_DELETED_AFTER_MS = 60_000

export interface TopicImage {
  readonly name: string
  /** The 16-byte id as 32 lower-case hexadecimal digits. A re-created topic has a new id. */
  readonly topicId: string
  /** By partition id. */
  readonly partitions: readonly PartitionImage[]
  /** Only the configs set on the topic itself, validated and stored as given. */
  readonly configs: ReadonlyMap<string, string>
  /** The name at its creation, which its directory in the bucket keeps. Absent unless it was undeleted under another. */
  readonly originalName?: string | undefined
  /** Present if the topic is a fork. */
  readonly origin?: TopicOrigin | undefined
}

/** A deleted topic that can still be undeleted. Its name is free for other topics. */
export interface RetainedTopic extends GracePeriod {
  /** The topic as it was when it was deleted. */
  readonly topic: TopicImage
  /** The brokers that have since reclaimed their replicas, lost their storage or left the cluster. */
  readonly lostBrokerIds: readonly number[]
}

/** A broker's latest registration and its administrative state. */
export interface BrokerImage extends BrokerRun {
  /** Generation of its replica of the metadata log. A replica's generation increases each time the replica is lost. */
  readonly metadataGeneration: number
  /** Whether the broker is drained for maintenance: it gives up its leaderships and receives no new replicas. */
  readonly isDrained: boolean
  /** Whether the broker's replicas are being moved away so that it can be removed permanently. */
  readonly isDecommissioning: boolean
  /** Its setting `broker.host`; absent if it has never had one. */
  readonly hostName?: string | undefined
  /** Absent until the broker has reported it. */
  readonly profile?: BrokerProfile | undefined
}

export interface RemovedBroker {
  readonly brokerId: number
  /** Generation of its last replica of the metadata log. */
  readonly metadataGeneration: number
  /** Data directories that may not register again. */
  readonly directoryIds: readonly string[]
  /** If a recovery has declared the broker lost, the number of controllers before that recovery. */
  readonly controllerCount?: number | undefined
}

export interface ExecutedCommand {
  /** 0, 1, 2... in the order of execution. */
  readonly serial: number
  readonly commandId: string
  readonly result: CommandResult
}

export interface MetadataImage {
  /** Exclusive end of the metadata log that this image contains. */
  readonly metadataOffset: number
  /** Null until the cluster is founded, that is, bootstrapped from empty data directories. */
  readonly clusterId: string | null
  readonly featureLevel: number
  /** Voters of the metadata quorum. */
  readonly controllers: readonly ReplicaId[]
  readonly topicsByName: ReadonlyMap<string, TopicImage>
  readonly topicsById: ReadonlyMap<string, TopicImage>
  /** By topic id. */
  readonly retainedTopics: ReadonlyMap<string, RetainedTopic>
  readonly brokers: ReadonlyMap<number, BrokerImage>
  readonly removedBrokers: ReadonlyMap<number, RemovedBroker>
  /**
   * Dynamic settings, by broker or under the key `all` for all brokers. There are no entries that are empty or that
   * belong to removed brokers.
   */
  readonly brokerSettings: StoredSettings
  readonly security: SecurityImage
  readonly balance: BalanceImage
  readonly sites: Sites
  readonly intent: ClusterIntent
  /** The first producer id that is not allocated yet. Ids are allocated in blocks. */
  readonly nextProducerId: number
  /** The last commands by id, the oldest first; at most {@link RETAINED_COMMAND_COUNT}. */
  readonly commands: ReadonlyMap<string, ExecutedCommand>
  /** Total number of executed commands, which is the serial of the next one. */
  readonly commandCount: number
}

/** Stands in until the cluster is bootstrapped or migrated, and is never stored. */
export const NO_INTENT: ClusterIntent = { controllerCount: 3, spreadsControllers: false, settings: null }

/** The image before any record. */
export const EMPTY_IMAGE: MetadataImage = {
  metadataOffset: 0,
  clusterId: null,
  featureLevel: 0,
  controllers: [],
  topicsByName: new Map(),
  topicsById: new Map(),
  retainedTopics: new Map(),
  brokers: new Map(),
  removedBrokers: new Map(),
  brokerSettings: new Map(),
  security: EMPTY_SECURITY,
  balance: NO_BALANCING,
  sites: { active: null, switch: null },
  intent: NO_INTENT,
  nextProducerId: 0,
  commands: new Map(),
  commandCount: 0,
}

export interface MetadataMembers {
  readonly voters: readonly ReplicaId[]
  readonly learners: readonly ReplicaId[]
}

/**
 * Returns the intended members of the metadata quorum, sorted by broker id. Controllers are voters, and all other
 * brokers are learners.
 */
export function metadataMembers(image: MetadataImage): MetadataMembers {
  const voting = new Set(image.controllers.map(({ brokerId }) => brokerId))
  const learners = [...image.brokers.values()]
    .filter(({ brokerId }) => !voting.has(brokerId))
    .map(({ brokerId, metadataGeneration }) => ({ brokerId, generation: metadataGeneration }))
  return { voters: [...image.controllers].sort(byBrokerId), learners: learners.sort(byBrokerId) }
}

/** Whether a data directory belongs to a broker that was decommissioned. Its broker id may have been reused since. */
export function isRemovedDirectory(image: Pick<MetadataImage, 'removedBrokers'>, directoryId: string): boolean {
  return image.removedBrokers.values().some(({ directoryIds }) => directoryIds.includes(directoryId))
}

/** Whether two lists hold the same replicas, in any order. */
export function sameReplicas(left: readonly ReplicaId[], right: readonly ReplicaId[]): boolean {
  return (
    left.length === right.length &&
    left.every(({ brokerId, generation }) => replicaOnBroker(right, brokerId)?.generation === generation)
  )
}

export function brokerIdsOf(members: readonly { readonly brokerId: number }[] = []): number[] {
  return members.map(({ brokerId }) => brokerId)
}

export function replicaOnBroker(replicas: readonly ReplicaId[], brokerId: number): ReplicaId | undefined {
  return replicas.find((replica) => replica.brokerId === brokerId)
}

/** The broker's voting or standby replica of a partition, or the one that it will have after a move. */
export function replicaOfPartition(
  { replicas, target, standbys }: PartitionImage,
  brokerId: number,
): ReplicaId | undefined {
  return (
    replicaOnBroker(replicas, brokerId) ??
    replicaOnBroker(target ?? [], brokerId) ??
    replicaOnBroker(standbys ?? [], brokerId)
  )
}

/** Whether the broker has replicas of a retained topic, and has not lost them. */
export function hasRetainedReplicas({ topic, lostBrokerIds }: RetainedTopic, brokerId: number): boolean {
  if (lostBrokerIds.includes(brokerId)) return false
  return topic.partitions.some((partition) => replicaOfPartition(partition, brokerId) !== undefined)
}

/** Whether the topic exists or can be undeleted. State that refers to the topic must be kept until this is false. */
export function isTopicStored(image: Pick<MetadataImage, 'topicsById' | 'retainedTopics'>, topicId: string): boolean {
  return image.topicsById.has(topicId) || image.retainedTopics.has(topicId)
}

/** A setting's value for all brokers; undefined if it has its default, or each broker uses its own. */
export function clusterSetting({ brokerSettings, intent }: MetadataImage, name: string): string | undefined {
  return brokerSettings.get('all')?.get(name) ?? intent.settings?.[name]
}

function byBrokerId(left: ReplicaId, right: ReplicaId): number {
  return left.brokerId - right.brokerId
}
