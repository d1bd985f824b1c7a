/** Creates the transaction state topic on demand, when the cluster's first transaction needs it. */

import { StratalogError } from '@stratalog/proto'
import { waitForCluster } from '../../cluster/cluster-wait.ts'
import type { ServiceContext } from '../service-context.ts'
import type { TransactionLocator } from './transaction-locator.ts'

export interface TransactionsTopicOptions extends ServiceContext {
  readonly transactionLocator: TransactionLocator
}

/** Maximum time that the first transaction waits for the new topic's leaders. */
const LEADERS_TIMEOUT_MS = 5000

export class TransactionsTopic {
  readonly #options: TransactionsTopicOptions
  #creating: Promise<unknown> | null = null

  constructor(options: TransactionsTopicOptions) {
    this.#options = options
  }

  /**
   * Creates the topic if necessary, and waits until `isReady` reports that the partitions it needs have leaders.
   * Errors: COORDINATOR_NOT_AVAILABLE; controller errors.
   */
  async ensureReady(isReady: () => boolean): Promise<void> {
    const { transactionLocator, controller, cluster, clock } = this.#options
    if (transactionLocator.topic === null) {
      this.#creating ??= controller()
        .ensureTransactionsTopic()
        .finally(() => {
          this.#creating = null
        })
      await this.#creating
    }
    if (await waitForCluster(cluster, clock, isReady, LEADERS_TIMEOUT_MS)) return
    throw new StratalogError('COORDINATOR_NOT_AVAILABLE', 'no transaction coordinator is available')
  }
}
