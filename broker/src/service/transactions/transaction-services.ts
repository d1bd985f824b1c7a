/** Assembles the broker's transaction services. */

import type { TransactionCoordinator } from '../../coordinator/transaction-host/transaction-coordinator.ts'
import type { QueueHost } from '../queues/queue-host.ts'
import type { ServiceContext } from '../service-context.ts'
import { BatchGate } from './batch-gate.ts'
import { LatestConnections } from './latest-connections.ts'
import { MarkerSender } from './marker-sender.ts'
import { OpenTransactions } from './open-transactions.ts'
import { ParticipantJoiner } from './participant-joiner.ts'
import { Participants } from './participants.ts'
import { RegisteredTransactions } from './registered-transactions.ts'
import { TransactionApi } from './transaction-api.ts'
import type { TransactionContext } from './transaction-context.ts'
import { TransactionDescriptions } from './transaction-descriptions.ts'
import { TransactionLocator, type TransactionLocatorOptions } from './transaction-locator.ts'
import { TransactionsTopic } from './transactions-topic.ts'
import { TransactionsV1 } from './transactions-v1.ts'

export interface TransactionServicesOptions extends ServiceContext, Pick<TransactionLocatorOptions, 'locator'> {
  readonly queues: Pick<QueueHost, 'openForWorkers' | 'discard'>
}

export class TransactionServices {
  readonly api: TransactionApi
  /** Serves Kafka protocol clients, which register a `transactional.id`. */
  readonly transactionRegistry: RegisteredTransactions
  /** Serves the additional requests of pre-KIP-890 clients. */
  readonly transactionsV1: TransactionsV1
  readonly connections: LatestConnections = new LatestConnections()
  readonly descriptions: TransactionDescriptions
  /** Holds each transactional batch until its partition has joined the transaction. */
  readonly batches: BatchGate
  readonly coordinator: TransactionCoordinator
  readonly open: OpenTransactions

  constructor(options: TransactionServicesOptions) {
    const parts = { ...options, transactionLocator: new TransactionLocator(options) }
    const sender = new MarkerSender(parts)
    options.transactions.setMarkerSender((markers, from) => sender.send(markers, from))
    const broker: TransactionContext = {
      ...parts,
      topic: new TransactionsTopic(parts),
      participants: new Participants(options),
      joins: new ParticipantJoiner(parts),
      connections: this.connections,
    }
    this.api = new TransactionApi(broker)
    this.transactionRegistry = new RegisteredTransactions(broker)
    this.transactionsV1 = new TransactionsV1(broker)
    this.descriptions = new TransactionDescriptions(broker)
    this.batches = new BatchGate(broker)
    this.coordinator = options.transactions
    this.open = new OpenTransactions(broker)
  }

  close(): void {
    this.open.close()
  }
}
