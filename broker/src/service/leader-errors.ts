/**
 * Adds the leader's id and address to an error response for a partition that another broker leads.
 *
 * If this broker's replica has failed or cannot be written, and the partition has other replicas, clients are redirected
 * to the leader. While there is no leader, they get a retriable error.
 */
import { type ErrorName, type LeaderHint, StratalogError } from '@stratalog/proto'
import type { ClusterView } from '../cluster/cluster-view.ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'

export interface LeaderErrorsOptions {
  readonly brokerId: number
  readonly image: () => MetadataImage
  readonly cluster: Pick<ClusterView, 'leaderOf'>
}

/** Errors after which the client should retry, on another broker or this one. */
export const LEADERSHIP_ERRORS: ReadonlySet<ErrorName> = new Set([
  'LEADER_NOT_AVAILABLE',
  'NOT_LEADER_OR_FOLLOWER',
  'REPLICA_NOT_AVAILABLE',
] as const)
/** Errors that mean that a partition's leader is temporarily missing or unreachable. A read may be retried. */
export const LEADERLESS_ERRORS: ReadonlySet<ErrorName> = new Set([...LEADERSHIP_ERRORS, 'BROKER_NOT_AVAILABLE'])
/** Errors that mean that this broker's replica has failed. */
const REPLICA_FAILURES: ReadonlySet<ErrorName> = new Set(['PARTITION_DAMAGED', 'STORAGE_ERROR'] as const)
/** Errors that concern only this broker. They are the best explanation until another broker leads. */
const TEMPORARY_REFUSALS: ReadonlySet<ErrorName> = new Set(['SHUTTING_DOWN', 'DISK_FULL'] as const)

export class LeaderErrors {
  readonly #options: LeaderErrorsOptions

  constructor(options: LeaderErrorsOptions) {
    this.#options = options
  }

  /** Converts an error for the client. An error that names no partition or is unrelated to leadership is unchanged. */
  of(error: StratalogError): StratalogError {
    const { topic, partition } = error
    if (topic === null || partition === null) return error
    const hasReplicaFailed = REPLICA_FAILURES.has(error.code)
    const isTemporary = TEMPORARY_REFUSALS.has(error.code)
    if (!hasReplicaFailed && !LEADERSHIP_ERRORS.has(error.code) && !isTemporary) return error
    const { image, brokerId, cluster } = this.#options
    const topicImage = image().topicsByName.get(topic)
    const assignment = topicImage?.partitions[partition]
    if (topicImage === undefined || assignment === undefined) return error
    const { leaderId, leaderEpoch } = cluster.leaderOf(topicImage.topicId, partition)
    const name = `${topic}-${partition}`
    if (leaderId !== null && leaderId !== brokerId) {
      const { host = null, port = null } = image().brokers.get(leaderId) ?? {}
      const text = `broker ${brokerId} does not lead ${name}; broker ${leaderId} does, since leader epoch ${leaderEpoch}`
      return toLeadershipError('NOT_LEADER_OR_FOLLOWER', text, error, { leaderId, leaderEpoch, host, port })
    }
    if (isTemporary || (hasReplicaFailed && assignment.replicas.length === 1)) return error
    const reason = hasReplicaFailed ? `: the replica on broker ${brokerId} has failed (${error.code})` : ''
    const noLeader = { leaderId: null, leaderEpoch, host: null, port: null }
    return toLeadershipError('LEADER_NOT_AVAILABLE', `${name} has no leader at the moment${reason}`, error, noLeader)
  }

  /**
   * The broker to which a client reading from this follower should switch: the leader, or else any other replica. Null
   * if this broker has no rack or there is no other replica.
   */
  fallbackReplicaOf(topic: string, partition: number): number | null {
    const { image, brokerId } = this.#options
    if (!image().brokers.get(brokerId)?.rack) return null
    const replicas = image().topicsByName.get(topic)?.partitions[partition]?.replicas ?? []
    const other = replicas.find((replica) => replica.brokerId !== brokerId)
    return other === undefined ? null : (this.otherLeaderOf(topic, partition) ?? other.brokerId)
  }

  /** The broker that leads a partition; null when this one does, or no leader is known. */
  otherLeaderOf(topic: string, partition: number): number | null {
    const { image, cluster, brokerId } = this.#options
    const topicImage = image().topicsByName.get(topic)
    const leaderId = topicImage === undefined ? null : cluster.leaderOf(topicImage.topicId, partition).leaderId
    return leaderId === brokerId ? null : leaderId
  }
}

function toLeadershipError(code: ErrorName, text: string, error: StratalogError, leader: LeaderHint): StratalogError {
  const { topic, partition, metadata } = error
  return StratalogError.withoutStack(code, text, {
    cause: error,
    metadata,
    leader,
    topic: topic!,
    partition: partition!,
  })
}
