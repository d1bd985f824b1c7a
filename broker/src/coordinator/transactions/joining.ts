/**
 * Adds participants (partitions and groups) to the transaction of a producer that has a transactional id. If no
 * transaction is open, this begins one.
 */
import type { StratalogError } from '@stratalog/proto'
import type { Producer } from './producer.ts'
import type { ProducerTable } from './producer-table.ts'
import { concurrentTransactionsError } from './transaction-errors.ts'
import { checkParticipants } from './transaction-limits.ts'
import type { Alias, Registration } from './transaction-records.ts'
import type { Change } from './transaction-requests.ts'
import { distinctParticipants, type Participant } from './transaction-types.ts'

export type RegisteredProducer = Producer & { readonly value: { readonly registration: Registration } }

/**
 * Checks whether the participants can join now.
 * @returns null if they can; otherwise INVALID_REQUEST, INVALID_GROUP_ID or CONCURRENT_TRANSACTIONS.
 */
export function checkJoinable(
  producer: RegisteredProducer,
  participants: readonly Participant[],
): StratalogError | null {
  const joined = distinctParticipants([...producer.value.registration.joined, ...participants])
  const error = checkParticipants(joined)
  if (error !== null) return error
  return producer.mustWaitFor(joined) ? concurrentTransactionsError(producer.transaction) : null
}

/**
 * Adds the participants. Requires that {@link checkJoinable} returned null.
 * @param alias the fixed id and epoch that a pre-KIP-890 client uses from now on; null for other clients.
 */
export function join(
  table: ProducerTable,
  producer: RegisteredProducer,
  participants: readonly Participant[],
  alias: Alias | null,
  nowMs: number,
): Change<null> {
  const { producerId, value } = producer
  const { registration } = value
  const joined = distinctParticipants([...registration.joined, ...participants])
  if (joined.length === registration.joined.length) return { records: [], response: null, markers: [] }
  const commits = producer.unconfirmedCommits()
  const record = table.set(producerId, { ...value, commits, registration: { ...registration, joined, alias } })
  for (const participant of participants) producer.addParticipant(participant, nowMs)
  table.schedule(producer)
  return { records: [record], response: null, markers: [] }
}
