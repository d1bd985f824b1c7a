/** This broker's group and transaction coordinators, each backed by the partitions of an internal topic. */

import { TRANSACTION_EPOCH_MAX } from '@stratalog/proto/records'
import { budgetScaleOf } from '../config/memory-limit.ts'
import type { ControllerClient } from '../controller/controller-client.ts'
import { current, type Live } from '../runtime/live.ts'
import { CoordinatorTopicsWatcher, type CoordinatorTopicsWatcherOptions } from './coordinator-topics-watcher.ts'
import { GroupCoordinator, type GroupCoordinatorOptions } from './group-host/group-coordinator.ts'
import { TransactionCoordinator } from './transaction-host/transaction-coordinator.ts'
import type { TransactionConfig } from './transactions/transaction-requests.ts'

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
