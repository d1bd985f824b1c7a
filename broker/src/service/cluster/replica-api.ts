/**
 * The admin API for replicas: reassignments, leader elections and disk usage. Any broker serves it for the whole
 * cluster, but reports only its own disk.
 */

import { StratalogError } from '@stratalog/proto'
import type { QuorumStatus, ReplicaStatus } from '../../cluster/cluster-types.ts'
import type { RequestContext } from '../request-context.ts'
import type { ServiceContext } from '../service-context.ts'
import type { PartitionName, ReplicaAssignment } from './cluster-api.ts'
import { replicaAssignment } from './cluster-api.ts'

export interface MovingPartition extends PartitionName, ReplicaAssignment {}

export interface StoredPartition extends PartitionName {
  /** Total size of the segment files. */
  readonly logBytes: number
  /** The number of committed offsets that the replica lacks. */
  readonly lagOffsets: number
}

export interface LogDirectory {
  readonly path: string
  /** Null until the disk has been measured. */
  readonly disk: { readonly freeBytes: number; readonly totalBytes: number } | null
  readonly partitions: readonly StoredPartition[]
}

export interface QuorumMember extends ReplicaStatus {
  /** Identifies the broker's data directory. */
  readonly directoryId: string
  /** The time at which it was last caught up, ms since 1970; null if unknown. */
  readonly caughtUpAtMs: number | null
  /** The time of its last response to the leader, ms since 1970; null if unknown. */
  readonly lastResponseAtMs: number | null
}

export interface QuorumDescription extends Omit<QuorumStatus, 'voters' | 'learners'> {
  readonly voters: readonly QuorumMember[]
  readonly learners: readonly QuorumMember[]
  /** The voters' peer addresses. */
  readonly endpoints: readonly { readonly brokerId: number; readonly host: string; readonly port: number }[]
}

export class ReplicaApi {
  readonly #broker: ServiceContext

  constructor(broker: ServiceContext) {
    this.#broker = broker
  }

  /**
   * Partitions that are being moved, by topic and partition.
   * @param requested the partitions to check; null = all.
   */
  moves(context: RequestContext, requested: readonly PartitionName[] | null): readonly MovingPartition[] {
    this.#broker.access.assertOnCluster(context, 'describe')
    const { topicsByName } = this.#broker.controller().image
    return (requested ?? this.#allPartitions()).flatMap(({ topic, partition }) => {
      const assigned = topicsByName.get(topic)?.partitions[partition]
      return assigned?.target ? [{ topic, partition, ...replicaAssignment(assigned) }] : []
    })
  }

  /** Lists all partitions, including internal ones, for a cluster-wide leader election. Sorted by topic and index. */
  electablePartitions(context: RequestContext): readonly PartitionName[] {
    this.#broker.access.assertOnCluster(context, 'alter')
    return this.#allPartitions()
  }

  #allPartitions(): PartitionName[] {
    const topics = [...this.#broker.controller().image.topicsByName.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
    return topics.flatMap(({ name, partitions }) => partitions.map(({ partition }) => ({ topic: name, partition })))
  }

  /**
   * Transfers leadership to the preferred replica.
   * Errors: UNKNOWN_TOPIC_OR_PARTITION, INELIGIBLE_REPLICA, LEADER_NOT_AVAILABLE.
   * @returns false if it is already the leader.
   */
  async electPreferredLeader(context: RequestContext, { topic, partition }: PartitionName): Promise<boolean> {
    const { cluster, lookup, access } = this.#broker
    access.assertOnCluster(context, 'alter')
    const { topicId, replicas } = await lookup.partition(topic, partition)
    const preferred = replicas[0]!.brokerId
    const { leaderId } = cluster.leaderOf(topicId, partition)
    if (leaderId === preferred) return false
    if (leaderId === null) throw leaderlessError(topic, partition)
    await cluster.transferLeadership(topicId, partition, preferred)
    return true
  }

  /**
   * Handles a request for an unclean leader election without performing one. Succeeds if the partition has a leader.
   * Errors: UNKNOWN_TOPIC_OR_PARTITION, ELIGIBLE_LEADERS_NOT_AVAILABLE.
   */
  async assertHasLeader(context: RequestContext, { topic, partition }: PartitionName): Promise<void> {
    this.#broker.access.assertOnCluster(context, 'alter')
    const { topicId } = await this.#broker.lookup.partition(topic, partition)
    if (this.#broker.cluster.leaderOf(topicId, partition).leaderId !== null) return
    const text = `${topic}-${partition} has no leader, and gets one as soon as a majority of its replicas is up; an unclean election could lose data`
    throw new StratalogError('ELIGIBLE_LEADERS_NOT_AVAILABLE', text, { topic, partition })
  }

  /** Describes this broker's log directory. */
  logDirectory(context: RequestContext): LogDirectory {
    const { registry, cluster, dataDirectory, access } = this.#broker
    access.assertOnCluster(context, 'describe')
    const partitions = [...registry.all()].map((replica) => {
      const { highWatermark, logEndOffset } = replica.bounds()
      const { topic, partition } = replica
      const lagOffsets = Math.max(0, highWatermark - logEndOffset)
      return { topic, partition, logBytes: replica.logBytes, lagOffsets }
    })
    return { path: dataDirectory ?? '', disk: cluster.disk, partitions }
  }

  /**
   * Describes the log directory for a request that moves replicas between directories. A broker has only one directory,
   * so such a move is either a no-op or impossible.
   * Errors: CLUSTER_AUTHORIZATION_FAILED.
   */
  directoryForMoves(context: RequestContext): LogDirectory {
    this.#broker.access.assertOnCluster(context, 'alter')
    return this.logDirectory(context)
  }

  /** The replicas of the metadata log. Errors: LEADER_NOT_AVAILABLE. */
  async quorum(context: RequestContext): Promise<QuorumDescription> {
    const { cluster, clock, controller, access } = this.#broker
    access.assertOnCluster(context, 'describe')
    const quorum = await cluster.quorumAfterElection()
    const nowMs = clock.nowMs()
    const { brokers } = controller().image
    const member = (replica: ReplicaStatus): QuorumMember => ({
      ...replica,
      directoryId: brokers.get(replica.brokerId)?.directoryId ?? '',
      caughtUpAtMs: replica.isCaughtUp ? nowMs : null,
      lastResponseAtMs: replica.isLive ? nowMs : null,
    })
    const endpoints = quorum.voters.flatMap(({ brokerId }) => {
      const broker = brokers.get(brokerId)
      return broker === undefined ? [] : [{ brokerId, host: broker.peerHost, port: broker.peerPort }]
    })
    return { ...quorum, voters: quorum.voters.map(member), learners: quorum.learners.map(member), endpoints }
  }
}

function leaderlessError(topic: string, partition: number): StratalogError {
  return new StratalogError('LEADER_NOT_AVAILABLE', `${topic}-${partition} has no leader`, { topic, partition })
}
