/**
 * Opens a coordinator for each local replica of `__consumer_offsets` and `__transaction_state`, and passes topic changes
 * to the group coordinator.
 */
import { StratalogError } from '@stratalog/proto'
import type { ControllerClient } from '../controller/controller-client.ts'
import type { MetadataImage, TopicImage } from '../metadata/metadata-image.ts'
import { OFFSETS_TOPIC } from '../metadata/offsets-topic.ts'
import { assignedReplicas } from '../metadata/sites.ts'
import { TRANSACTIONS_TOPIC } from '../metadata/transactions-topic.ts'
import type { Partition } from '../partition/partition.ts'
import type { ReplicaRegistry } from '../replicas/replica-registry.ts'
import type { GroupCoordinator, HostedReplicas } from './group-host/group-coordinator.ts'
import { TopicCatalogBuilder } from './topic-catalog-builder.ts'
import type { TransactionCoordinator } from './transaction-host/transaction-coordinator.ts'

export interface CoordinatorTopicsWatcherOptions {
  readonly brokerId: number
  readonly controller: ControllerClient
  readonly registry: ReplicaRegistry
  readonly groups: GroupCoordinator
  readonly transactions: TransactionCoordinator
}

export class CoordinatorTopicsWatcher {
  readonly #options: CoordinatorTopicsWatcherOptions
  readonly #catalog = new TopicCatalogBuilder()
  readonly #unsubscribes: ReadonlyArray<() => void>
  #image: MetadataImage | null = null

  /** Must be called after the registry has opened the replicas of the metadata image. */
  constructor(options: CoordinatorTopicsWatcherOptions) {
    const { controller, registry } = options
    this.#options = options
    this.#unsubscribes = [controller.onChange(() => this.#update()), registry.onChange(() => this.#update())]
    this.#update()
  }

  close(): void {
    for (const stop of this.#unsubscribes) stop()
  }

  #update(): void {
    const { controller, groups, transactions } = this.#options
    const { image } = controller
    if (image !== this.#image) {
      this.#image = image
      groups.topicsChanged(this.#catalog.build(image))
    }
    const offsetsTopic = image.topicsByName.get(OFFSETS_TOPIC)
    if (offsetsTopic !== undefined) void groups.updateReplicas(this.#hostedReplicasOf(offsetsTopic))
    const transactionsTopic = image.topicsByName.get(TRANSACTIONS_TOPIC)
    if (transactionsTopic !== undefined) transactions.host(this.#hostedReplicasOf(transactionsTopic))
  }

  #hostedReplicasOf({ name, topicId, partitions }: TopicImage): HostedReplicas {
    const { brokerId, registry } = this.#options
    const open = new Map<number, Partition>()
    const assigned = new Set<number>()
    for (const { partition, ...members } of partitions) {
      const isLocal = assignedReplicas(members).some((replica) => replica.brokerId === brokerId)
      if (!isLocal) continue
      assigned.add(partition)
      const found = registry.get(name, partition)
      if (!(found instanceof StratalogError)) open.set(partition, found)
    }
    return { topic: name, topicId, partitionCount: partitions.length, open, assigned }
  }
}
