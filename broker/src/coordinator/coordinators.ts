/** This broker's group and transaction coordinators, each backed by the partitions of an internal topic. */

import { StratalogError } from '@stratalog/proto'
import { TRANSACTION_EPOCH_MAX } from '@stratalog/proto/records'
import { budgetScaleOf } from '../config/memory-limit.ts'
import type { ControllerClient } from '../controller/controller-client.ts'
import type { MetadataImage, TopicImage } from '../metadata/metadata-image.ts'
import { OFFSETS_TOPIC } from '../metadata/offsets-topic.ts'
import { assignedReplicas } from '../metadata/sites.ts'
import { TRANSACTIONS_TOPIC } from '../metadata/transactions-topic.ts'
import type { Partition } from '../partition/partition.ts'
import type { ReplicaRegistry } from '../replicas/replica-registry.ts'
import { current, type Live } from '../runtime/live.ts'
import { GroupCoordinator, type GroupCoordinatorOptions, type HostedReplicas } from './group-host/group-coordinator.ts'
import { TopicCatalogBuilder } from './topic-catalog-builder.ts'
import { TransactionCoordinator } from './transaction-host/transaction-coordinator.ts'
import type { TransactionConfig } from './transactions/transaction-requests.ts'

interface CoordinatorTopicsWatcherOptions {
  readonly brokerId: number
  readonly controller: ControllerClient
  readonly registry: ReplicaRegistry
  readonly groups: GroupCoordinator
  readonly transactions: TransactionCoordinator
}

/**
 * Opens a coordinator for each local replica of `__consumer_offsets` and `__transaction_state`, and passes topic changes
 * to the group coordinator.
 */
class CoordinatorTopicsWatcher {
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

export interface CoordinatorsOptions extends Omit<GroupCoordinatorOptions, 'catchUpMetadata'> {
  /** Returns the controller client, which exists once the broker has opened its metadata replica. */
  readonly controller: () => ControllerClient
  readonly memoryLimitBytes?: number | undefined
  readonly transactionTimeoutMaxMs: Live<number>
  readonly transactionalIdExpirationMs: Live<number>
}

const PRODUCER_COUNT_MAX = 100_000
const PRODUCER_COUNT_MIN = 10_000

function transactionConfig(options: CoordinatorsOptions): TransactionConfig {
  return {
    timeoutDefaultMs: 10_000,
    get timeoutMaxMs() {
      return current(options.transactionTimeoutMaxMs)
    },
    producerExpiryMs: 3_600_000,
    get registrationExpiryMs() {
      return current(options.transactionalIdExpirationMs)
    },
    producerCountMax: Math.max(
      PRODUCER_COUNT_MIN,
      Math.floor(PRODUCER_COUNT_MAX * budgetScaleOf(options.memoryLimitBytes ?? null)),
    ),
    producerEpochMax: TRANSACTION_EPOCH_MAX,
  }
}

export class Coordinators {
  readonly groups: GroupCoordinator
  readonly transactions: TransactionCoordinator

  constructor(options: CoordinatorsOptions) {
    const { controller, checkpointBytesMin } = options
    this.groups = new GroupCoordinator({ ...options, catchUpMetadata: async () => await controller().catchUp() })
    this.transactions = new TransactionCoordinator({
      ...options,
      config: transactionConfig(options),
      logBytesMin: checkpointBytesMin,
      newProducerId: () => controller().producerIds.allocate(),
    })
  }

  /** Problem descriptions for operators. */
  problems(): string[] {
    return [...this.groups.problems(), ...this.transactions.problems()]
  }

  /**
   * Starts the coordinators. Must be called after the partitions have been opened.
   * @returns a function that stops the coordinators.
   */
  start(parts: Omit<CoordinatorTopicsWatcherOptions, 'groups' | 'transactions'>): () => Promise<void> {
    const { groups, transactions } = this
    const watcher = new CoordinatorTopicsWatcher({ ...parts, groups, transactions })
    return () => {
      watcher.close()
      transactions.close()
      return groups.close()
    }
  }
}
