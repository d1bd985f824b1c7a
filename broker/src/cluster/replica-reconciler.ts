/**
 * Reconciles the Raft membership of each partition that this broker leads with the replicas in the metadata.
 *
 * The leader adds missing replicas as learners and, once they have caught up, swaps the voters in one joint change (see
 * RaftGroup.reconcile). For a move, it first needs the active controller's approval, and afterwards reports the
 * completion. Each step starts from the current state, so a new leader resumes where the previous one stopped. Only
 * partitions with a recent or pending change are checked.
 */

import { isStratalogError } from '@stratalog/proto'
import type { MetadataImage, PartitionImage } from '../metadata/metadata-image.ts'
import { unapprovedReplicas } from '../metadata/promotions.ts'
import type { ReconcileResult } from '../replication/group-members.ts'
import type { ReplicaId } from '../replication/raft-ids.ts'
import type { BrokerContext } from './broker-context.ts'

export interface ReconciledPartition {
  readonly topic: string
  /** 16 bytes. */
  readonly topicId: Buffer
  readonly partition: number
  /** Takes one step towards exactly these voters; see RaftGroup. */
  reconcile(
    voters: readonly ReplicaId[],
    learners: readonly ReplicaId[],
    unapproved: readonly ReplicaId[],
  ): ReconcileResult
}

const INTERVAL_MS = 200

type Context = Pick<BrokerContext, 'clock' | 'image' | 'logger'>
type MoveReport = (topicId: string, partition: number, target: readonly ReplicaId[]) => Promise<unknown>
type Controller = Readonly<Record<'approvePromotion' | 'completeReassignment', MoveReport>>

export class ReplicaReconciler {
  readonly #context: Context
  readonly #controller: () => Controller
  readonly #pending = new Set<ReconciledPartition>()
  /** Moves whose progress is being reported. */
  readonly #reporting = new Set<ReconciledPartition>()
  #cancelTimer: (() => void) | null = null
  #closed = false

  constructor(context: Context, controller: () => Controller) {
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
    if (this.#pending.size > 0) return
    this.#cancelTimer?.()
    this.#cancelTimer = null
  }

  /** Takes one reconciliation step. Returns true if this broker has nothing more to do for the partition. */
  #reconcileStep(partition: ReconciledPartition): boolean {
    const image = this.#context.image()
    const partitionImage = partitionImageOf(image, partition)
    if (partitionImage === null) return true
    const { replicas, target } = partitionImage
    const outcome = partition.reconcile(target ?? replicas, [], unapprovedReplicas(image, partitionImage))
    if (outcome === 'not-leader') return true
    if (outcome === 'in-progress') return false
    if (target === null) return true
    this.#report(outcome === 'done' ? 'completeReassignment' : 'approvePromotion', partition, target)
    return false
  }

  #report(kind: keyof Controller, partition: ReconciledPartition, target: readonly ReplicaId[]): void {
    if (this.#reporting.has(partition)) return
    this.#reporting.add(partition)
    const controller = this.#controller()
    controller[kind](partition.topicId.toString('hex'), partition.partition, target)
      .catch((err: unknown) => {
        // The report is retried at the next interval, unless the move was cancelled.
        if (isStratalogError(err) && err.retriable) return
        const fields = { topic: partition.topic, partition: partition.partition, err }
        this.#context.logger.warn(fields, 'could not report the progress of a partition move to the controller')
      })
      .finally(() => this.#reporting.delete(partition))
  }
}

/** The partition in the metadata; null after its topic was deleted. */
export function partitionImageOf(
  image: MetadataImage,
  { topicId, partition }: { readonly topicId: Buffer; readonly partition: number },
): PartitionImage | null {
  return image.topicsById.get(topicId.toString('hex'))?.partitions[partition] ?? null
}
