/** Assembles the broker's transaction services. */

import type { ClusterView } from '../../cluster/cluster-view.ts'
import type { GroupCoordinator } from '../../coordinator/group-host/group-coordinator.ts'
import type { TransactionCoordinator } from '../../coordinator/transaction-host/transaction-coordinator.ts'
import type { Partition } from '../../partition/partition.ts'
import type { ReplicaRegistry } from '../../replicas/replica-registry.ts'
import type { Clock } from '../../runtime/clock.ts'
import type { BrokerAddresses } from '../cluster/broker-addresses.ts'
import type { QueueHost } from '../queues/queue-host.ts'
import { BatchGate } from './batch-gate.ts'
import { LatestConnections } from './latest-connections.ts'
import { MarkerSender } from './marker-sender.ts'
import { OpenTransactions } from './open-transactions.ts'
import { ParticipantJoiner } from './participant-joiner.ts'
import { Participants } from './participants.ts'
import { RegisteredTransactions } from './registered-transactions.ts'
import { TransactionApi, type TransactionApiOptions } from './transaction-api.ts'
import { TransactionDescriptions } from './transaction-descriptions.ts'
import { TransactionLocator, type TransactionLocatorOptions } from './transaction-locator.ts'
import { TransactionsTopic, type TransactionsTopicOptions } from './transactions-topic.ts'
import { TransactionsV1 } from './transactions-v1.ts'

export interface TransactionServicesOptions
  extends Omit<TransactionApiOptions, 'participants' | 'transactionLocator' | 'topic'>,
    Omit<TransactionsTopicOptions, 'transactionLocator' | 'clock'>,
    Pick<TransactionLocatorOptions, 'locator'> {
  readonly registry: ReplicaRegistry
  readonly coordinator: GroupCoordinator
  readonly queues: Pick<QueueHost, 'openForWorkers' | 'discard'>
  readonly addresses: BrokerAddresses
  readonly clock: Clock
  readonly cluster: ClusterView
  /** Replicas that may have open transactions. */
  readonly transactionalReplicas: Set<Partition>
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
    const transactionLocator = new TransactionLocator(options)
    const participants = new Participants(options)
    const sender = new MarkerSender({ ...options, transactionLocator })
    options.transactions.setMarkerSender((markers, from) => sender.send(markers, from))
    const shared = { ...options, transactionLocator, topic: new TransactionsTopic({ ...options, transactionLocator }) }
    const joins = new ParticipantJoiner(shared)
    this.api = new TransactionApi({ ...shared, participants })
    this.transactionRegistry = new RegisteredTransactions({ ...shared, joins, connections: this.connections })
    this.transactionsV1 = new TransactionsV1({ ...shared, joins, connections: this.connections })
    this.descriptions = new TransactionDescriptions(options)
    this.batches = new BatchGate({ ...options, joins })
    this.coordinator = options.transactions
    this.open = new OpenTransactions({
      ...shared,
      partitions: options.transactionalReplicas,
      participants,
    })
  }

  close(): void {
    this.open.close()
  }
}
