/**
 * Reconciles the Raft membership of each partition that this broker leads with the replicas in the metadata.
 *
 * The leader adds missing replicas as learners and, once they have caught up, swaps the voters in one joint change (see
 * RaftGroup.reconcile). For a move, it first needs the active controller's approval, and afterwards reports the
 * completion. Each step starts from the current state, so a new leader resumes where the previous one stopped. Only
 * partitions with a recent or pending change are checked.
 *
 * A completion unassigns the other replicas, or leaves them as standbys that may be unassigned at any time. No leader
 * may therefore make them voters again. Three rules ensure that:
 * 1. Before its first change in a term, a leader catches up with the metadata. It never acts on an older assignment
 *    than its predecessors did.
 * 2. It confirms its leadership before it reports a completion, so no later leader has changed the membership yet.
 * 3. The controller ignores the report if a move has started since the metadata on which it is based.
 */

import { isStratalogError } from '@stratalog/proto'
import { type ConfState, isJoint } from 'raft-ts'
import type { ControllerClient } from '../controller/controller-client.ts'
import type { MetadataImage, PartitionImage } from '../metadata/metadata-image.ts'
import { unapprovedReplicas } from '../metadata/promotions.ts'
import { standbyLearners } from '../metadata/sites.ts'
import type { Partition } from '../partition/partition.ts'
import { nodeOfReplica, type ReplicaId } from '../replication/raft-ids.ts'
import type { BrokerContext } from './broker-context.ts'
import { RestoreHolds } from './restore-holds.ts'

export interface ReconciledPartition
  extends Pick<
    Partition,
    'topic' | 'topicId' | 'partition' | 'isServing' | 'members' | 'reconcile' | 'confirmLeadership'
  > {
  bounds(): { readonly leaderEpoch: number }
}

const INTERVAL_MS = 200

type Context = Pick<BrokerContext, 'clock' | 'image' | 'logger'>
type Controller = Pick<ControllerClient, 'approvePromotion' | 'completeReassignment' | 'catchUp'>

export class ReplicaReconciler {
  readonly restoreHolds: RestoreHolds
  readonly #context: Context
  readonly #controller: () => Controller
  readonly #pending = new Set<ReconciledPartition>()
  /** Moves whose progress is being reported. */
  readonly #reporting = new Set<ReconciledPartition>()
  /** The leader epoch in which this broker last caught up with the metadata as the partition's leader. */
  readonly #caughtUpEpochs = new WeakMap<ReconciledPartition, number>()
  #isCatchingUp = false
  #cancelTimer: (() => void) | null = null
  #closed = false

  constructor(context: Context, controller: () => Controller) {
    this.restoreHolds = new RestoreHolds(context.clock)
    this.#context = context
    this.#controller = controller
  }

  /** Queues a partition for reconciliation. Call when its metadata has changed or this broker has become its leader. */
  schedule(partition: ReconciledPartition): void {
    if (this.#closed) return
    this.#pending.add(partition)
    this.#cancelTimer ??= this.#context.clock.every(INTERVAL_MS, () => this.#run())
  }

  close(): void {
    this.#closed = true
    this.#pending.clear()
    this.#cancelTimer?.()
    this.#cancelTimer = null
  }

  #run(): void {
    for (const partition of this.#pending) {
      if (this.#reconcileStep(partition)) this.#pending.delete(partition)
    }
    if (this.#pending.size > 0) {
      this.#catchUp([...this.#pending].filter((partition) => !this.#hasCaughtUp(partition)))
      return
    }
    this.#cancelTimer?.()
    this.#cancelTimer = null
  }

  /** Takes one reconciliation step. Returns true if this broker has nothing more to do for the partition. */
  #reconcileStep(partition: ReconciledPartition): boolean {
    const image = this.#context.image()
    const partitionImage = partitionImageOf(image, partition)
    if (partitionImage === null || !partition.isServing) return true
    const { replicas, target } = partitionImage
    const learners = standbyLearners(partitionImage)
    if (!this.#hasCaughtUp(partition)) return target === null && hasExactly(partition.members(), replicas, learners)
    if (target === null && this.restoreHolds.has(partition.topic) && hasExactly(partition.members(), replicas, []))
      return learners.length === 0
    const outcome = partition.reconcile(target ?? replicas, learners, unapprovedReplicas(partitionImage))
    if (outcome === 'not-leader') return true
    if (outcome === 'in-progress') return false
    if (target === null) return true
    if (this.#reporting.has(partition)) return false
    const move = [partition.topicId.toString('hex'), partition.partition, target] as const
    const controller = this.#controller()
    if (outcome === 'unapproved') this.#report(partition, () => controller.approvePromotion(...move))
    else {
      const complete = (): Promise<unknown> => controller.completeReassignment(...move, image.metadataOffset)
      partition.confirmLeadership(() => this.#report(partition, complete))
    }
    return false
  }

  #hasCaughtUp(partition: ReconciledPartition): boolean {
    return this.#caughtUpEpochs.get(partition) === partition.bounds().leaderEpoch
  }

  /** Catches up with the metadata once for all these partitions. */
  #catchUp(partitions: readonly ReconciledPartition[]): void {
    if (this.#isCatchingUp || partitions.length === 0) return
    this.#isCatchingUp = true
    const epochs = partitions.map((partition) => [partition, partition.bounds().leaderEpoch] as const)
    this.#controller()
      .catchUp()
      .then(
        () => {
          for (const [partition, leaderEpoch] of epochs) this.#caughtUpEpochs.set(partition, leaderEpoch)
        },
        (err: unknown) => this.#logUnlessRetriable({}, err),
      )
      .finally(() => {
        this.#isCatchingUp = false
      })
  }

  #report(partition: ReconciledPartition, send: () => Promise<unknown>): void {
    if (this.#reporting.has(partition)) return
    this.#reporting.add(partition)
    send()
      .catch((err: unknown) =>
        this.#logUnlessRetriable({ topic: partition.topic, partition: partition.partition }, err),
      )
      .finally(() => this.#reporting.delete(partition))
  }

  /** A failed request is repeated at the next interval, if it is still needed. */
  #logUnlessRetriable(fields: object, err: unknown): void {
    if (isStratalogError(err) && err.retriable) return
    this.#context.logger.warn({ ...fields, err }, 'could not report the progress of a partition move to the controller')
  }
}

/** Whether these replicas are the voters, and the standbys are the only other members. */
function hasExactly(members: ConfState, replicas: readonly ReplicaId[], standbys: readonly ReplicaId[]): boolean {
  const { voters, learners } = members
  if (isJoint(members) || learners.length !== standbys.length || voters.length !== replicas.length) return false
  if (!standbys.every((replica) => learners.includes(nodeOfReplica(replica)))) return false
  return replicas.every((replica) => voters.includes(nodeOfReplica(replica)))
}

/** The partition in the metadata; null after its topic was deleted. */
export function partitionImageOf(
  image: MetadataImage,
  { topicId, partition }: { readonly topicId: Buffer; readonly partition: number },
): PartitionImage | null {
  return image.topicsById.get(topicId.toString('hex'))?.partitions[partition] ?? null
}
