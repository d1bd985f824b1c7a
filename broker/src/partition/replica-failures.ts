/**
 * Handles the failure of a replica: stops it, and reports it to the cluster if it has lost acknowledged records.
 *
 * A replica that failed without losing such records (STORAGE_ERROR) may be reopened. One that lost them
 * (PARTITION_DAMAGED) is reported once and rebuilt as a new replica with the next *generation* number.
 */

import { StratalogError } from '@stratalog/proto'
import type { NodeId } from 'raft-ts'
import { replicaOfNode } from '../replication/raft-ids.ts'
import type { FailedReplica } from './open-replica.ts'
import { publicError } from './partition-errors.ts'
import type { PartitionContext, PartitionSpec, ReplicaParts } from './partition-types.ts'
import { markDiverged, removeStaleReplicas } from './replica-directory.ts'

export interface FailureListener {
  /**
   * Called once, after the replica has stopped serving.
   * @param error the error for waiting producers.
   */
  onStoppedServing(error: StratalogError): void
}

const NO_NODES: readonly NodeId[] = []

export class ReplicaFailures {
  readonly #spec: PartitionSpec
  readonly #parts: ReplicaParts
  readonly #listener: FailureListener
  #reportedLostNodes: readonly NodeId[] = NO_NODES
  #mayHaveStaleDirectories: boolean

  constructor(spec: PartitionSpec, parts: ReplicaParts, listener: FailureListener) {
    this.#spec = spec
    this.#parts = parts
    this.#listener = listener
    this.#mayHaveStaleDirectories = spec.generation > 0
  }

  /** The state needed to reopen the replica after a failure of the disk or the store; null in all other cases. */
  stateForReopen(): FailedReplica | null {
    const { errors, log } = this.#parts
    if (errors.terminalError?.code !== 'STORAGE_ERROR') return null
    return { generation: this.#spec.generation, flushedEnd: log.flushedEndOffset }
  }

  /** Stops the replica permanently. Only the first error takes effect. */
  stopServing(error: StratalogError): void {
    const { errors, group } = this.#parts
    if (errors.terminalError !== null) return
    errors.terminalError = error
    group.halt()
    this.#listener.onStoppedServing(errors.terminalErrorForClients() ?? error)
  }

  /**
   * Handles a failed write or sync, which loses the unflushed data. A replica that acknowledged more than it flushed,
   * as `flush.policy=replicated` allows, must be rebuilt. A partition's only replica cannot be rebuilt, so it reopens
   * with the flushed data.
   */
  onLogFailed(error: StratalogError): void {
    const { topic, partition, group, log } = this.#parts
    const { acknowledgedEnd, isSoleVoter } = group
    const { flushedEndOffset } = log
    const text = `${error.message}; it has acknowledged up to ${acknowledgedEnd} and is durable up to ${flushedEndOffset}`
    if (isSoleVoter || acknowledgedEnd <= flushedEndOffset) this.stopServing(error)
    else this.onCorruption(new StratalogError('PARTITION_DAMAGED', text, { topic, partition, cause: error }))
  }

  /** Handles missing or corrupt data below the flushed end: this replica no longer votes or acknowledges. */
  onCorruption(thrown: unknown): void {
    const { topic, partition, group, errors, context } = this.#parts
    const error = publicError(thrown, this.#parts)
    if (errors.terminalError !== null) return
    context.logger.error({ topic, partition, err: error, hint: error.hint }, 'the partition is corrupt')
    this.stopServing(error)
    this.#report(group.nodeId, error)
  }

  /** Handles evidence that `node`, which is this replica or one of its followers, has lost acknowledged records. */
  onReplicaLost(node: NodeId, detail: string): void {
    const { topic, partition, group } = this.#parts
    const { brokerId, generation } = replicaOfNode(node)
    const text = `generation ${generation} of ${topic}-${partition} on broker ${brokerId} has lost records that it had acknowledged: ${detail}`
    const error = new StratalogError('PARTITION_DAMAGED', text, { topic, partition })
    if (node === group.nodeId) this.onCorruption(error)
    else this.#report(node, error)
  }

  /** Handles evidence that the leader's log does not continue this one, which may have the only copy of its records. */
  onDiverged(detail: string): void {
    const { topic, topicId, partition, directory } = this.#spec
    const { group, errors, context } = this.#parts
    if (errors.terminalError !== null) return
    const text = `partition ${topic}-${partition} on broker ${context.brokerId} has diverged: ${detail}. The leader was probably restored from a snapshot`
    const hint = 'The replica is moved to DATA/set-aside, where `stratalog replay --data` reads it, and is rebuilt.'
    const error = new StratalogError('PARTITION_DAMAGED', text, { topic, partition, hint })
    this.stopServing(error)
    // Without the mark, the rebuild would delete the records.
    markDiverged(context.fileSystem, directory).then(
      () =>
        context.onReplicaLost({ topic, topicId, partition, ...replicaOfNode(group.nodeId), error, isDiverged: true }),
      (err: unknown) => context.logger.error({ topic, partition, err }, 'a diverged replica cannot be set aside'),
    )
  }

  /**
   * Deletes the directories of this replica's older generations. Called once the replica is a voter, when they are no
   * longer needed.
   */
  removeStaleDirectories(): void {
    if (!this.#mayHaveStaleDirectories) return
    this.#mayHaveStaleDirectories = false
    const { topic, partition, directory } = this.#spec
    const { context } = this.#parts
    removeStaleReplicas(context, directory).catch((error: unknown) => {
      context.logger.warn({ topic, partition, err: error }, 'an abandoned replica could not be removed')
    })
  }

  /**
   * A standby never becomes a voter. Its older generations are deleted once it has all that its leader has committed,
   * including an entry of that leader's epoch.
   * @param committedEnd the end of what is committed and on this replica's disk.
   */
  removeStaleDirectoriesOfStandby(committedEnd: number): void {
    const { group, log } = this.#parts
    if (!this.#mayHaveStaleDirectories || !group.isStandby) return
    if (group.leaderCommit === 0 || committedEnd < group.leaderCommit) return
    if (log.epochs.epochAt(committedEnd - 1) === group.leaderEpoch) this.removeStaleDirectories()
  }

  #report(node: NodeId, error: StratalogError): void {
    if (this.#reportedLostNodes.includes(node)) return
    this.#reportedLostNodes = [...this.#reportedLostNodes, node]
    reportLost(this.#spec, this.#parts.context, node, error)
  }
}

/** Reports to the cluster that a replica has lost acknowledged records. */
export function reportLost(spec: PartitionSpec, context: PartitionContext, node: NodeId, error: StratalogError): void {
  const { topic, topicId, partition } = spec
  context.onReplicaLost({ topic, topicId, partition, ...replicaOfNode(node), error })
}
