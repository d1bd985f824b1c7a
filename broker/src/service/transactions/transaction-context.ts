/** What the transaction services share. */
import type { ServiceContext } from '../service-context.ts'
import type { LatestConnections } from './latest-connections.ts'
import type { ParticipantJoiner } from './participant-joiner.ts'
import type { Participants } from './participants.ts'
import type { TransactionLocator } from './transaction-locator.ts'
import type { TransactionsTopic } from './transactions-topic.ts'

export interface TransactionContext extends ServiceContext {
  readonly transactionLocator: TransactionLocator
  readonly topic: TransactionsTopic
  readonly participants: Participants
  readonly joins: ParticipantJoiner
  readonly connections: LatestConnections
}
