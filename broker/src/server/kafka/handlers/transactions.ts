/**
 * EndTxn, AddPartitionsToTxn, AddOffsetsToTxn and TxnOffsetCommit, and InitProducerId with a transactional id.
 *
 * With `transaction.version` 2, partitions and groups are added implicitly and each transaction has its own epoch.
 * Pre-KIP-890 clients use older request versions. They add partitions and groups with explicit requests, and keep one
 * epoch for all transactions. The service `transactionsV1` handles those requests. The service `transactionRegistry`
 * registers the transactional ids of all clients, and handles the requests of `transaction.version` 2.
 *
 * ListTransactions, DescribeTransactions, DescribeProducers and WriteTxnMarkers serve the tool `kafka-transactions`.
 */
import {
  AddOffsetsToTxn,
  AddPartitionsToTxn,
  DescribeProducers,
  DescribeTransactions,
  type Draft,
  EndTxn,
  type InitProducerIdRequest,
  type InitProducerIdResponse,
  KAFKA_ERRORS,
  ListTransactions,
  TxnOffsetCommit,
  WriteTxnMarkers,
} from '@stratalog/kafka'
import { isStratalogError, type StratalogError } from '@stratalog/proto'
import type { ClientServices } from '../../../service/client-services.ts'
import type { RegisteredTransactions } from '../../../service/transactions/registered-transactions.ts'
import {
  type RegisteredSummary,
  transactionalIdMatcher,
} from '../../../service/transactions/transaction-descriptions.ts'
import type { TransactionServices } from '../../../service/transactions/transaction-services.ts'
import { kafkaErrorCode, transactionErrorCode } from '../error-codes.ts'
import { type KafkaContext, type KafkaHandler, kafkaHandler } from '../handler.ts'
import { mapDistinct } from '../item-results.ts'
import { commitOffsets } from './group-offsets.ts'

const STATES: Readonly<Record<RegisteredSummary['state'], string>> = {
  empty: 'Empty',
  open: 'Ongoing',
  committing: 'PrepareCommit',
  committed: 'CompleteCommit',
  aborted: 'CompleteAbort',
}
/** Kafka's transaction states that never occur in Stratalog, but are valid in a filter. */
const OTHER_STATES: readonly string[] = ['PrepareAbort', 'Dead', 'PrepareEpochFence']

/** The first request versions whose clients understand the error PRODUCER_FENCED. */
const FENCED_SINCE = { initProducerId: 4, others: 2 }
/** From this version of EndTxn and TxnOffsetCommit on, each transaction has its own epoch. */
const EPOCH_PER_TRANSACTION_SINCE = 5

export function transactionHandlers(services: ClientServices): readonly KafkaHandler[] {
  const { transactions } = services
  return [
    endTxnHandler(transactions),
    addPartitionsHandler(transactions),
    addOffsetsHandler(transactions),
    offsetCommitHandler(services),
    listHandler(transactions),
    describeHandler(transactions),
    producersHandler(transactions),
    markersHandler(transactions),
  ]
}

/** InitProducerId with a transactional id. */
export async function registerProducer(
  transactions: RegisteredTransactions,
  context: KafkaContext,
  { transactionalId, transactionTimeoutMs, producerId, producerEpoch }: InitProducerIdRequest,
): Promise<Draft<InitProducerIdResponse>> {
  const currentProducer = producerId < 0 ? null : { producerId, producerEpoch }
  try {
    return await transactions.register(context, transactionalId ?? '', transactionTimeoutMs, currentProducer)
  } catch (error) {
    return { errorCode: errorCodeOf(error, context, FENCED_SINCE.initProducerId), producerId: -1, producerEpoch: -1 }
  }
}

function endTxnHandler({ transactionRegistry, transactionsV1, connections }: TransactionServices): KafkaHandler {
  return kafkaHandler(EndTxn, [0, 5], async (context, request) => {
    const { transactionalId, producerId, producerEpoch, committed } = request
    const transaction = { producerId, producerEpoch }
    const outcome = committed ? 'commit' : 'abort'
    try {
      if (context.apiVersion >= EPOCH_PER_TRANSACTION_SINCE) {
        return await transactionRegistry.end(context, transactionalId, transaction, outcome)
      }
      if (connections.isRequestAbandoned(context, transactionalId)) {
        // The client has abandoned this request; running it would end the client's next transaction.
        context.connection.destroy()
        return null
      }
      await transactionsV1.end(context, { transactionalId, transaction }, outcome)
      return {}
    } catch (error) {
      return { errorCode: errorCodeOf(error, context) }
    }
  })
}

/** Handles AddPartitionsToTxn up to version 3. Later versions are used only between Kafka brokers. */
function addPartitionsHandler({ transactionsV1 }: TransactionServices): KafkaHandler {
  return kafkaHandler(AddPartitionsToTxn, [0, 3], async (context, request) => {
    const topics = request.v3AndBelowTopics
    const transactionIdentity = {
      transactionalId: request.v3AndBelowTransactionalId,
      transaction: { producerId: request.v3AndBelowProducerId, producerEpoch: request.v3AndBelowProducerEpoch },
    }
    const partitions = topics.flatMap(({ name: topic, partitions: partitionIndexes }) => {
      return partitionIndexes.map((partition) => ({ topic, partition }))
    })
    const failed = (error: unknown): readonly number[] => partitions.map(() => errorCodeOf(error, context))
    const codes = await transactionsV1.addPartitions(context, transactionIdentity, partitions).then(codesOf, failed)
    const codeIterator = codes.values()
    return {
      resultsByTopicV3AndBelow: topics.map(({ name, partitions: partitionIndexes }) => ({
        name,
        resultsByPartition: partitionIndexes.map((partitionIndex) => {
          return { partitionIndex, partitionErrorCode: codeIterator.next().value ?? 0 }
        }),
      })),
    }
  })
}

/** The error code of each partition. If any partition fails, none is added: the others get OPERATION_NOT_ATTEMPTED. */
function codesOf(errors: readonly (StratalogError | null)[]): readonly number[] {
  if (errors.every((error) => error === null)) return errors.map(() => 0)
  return errors.map((error) => (error === null ? KAFKA_ERRORS.OPERATION_NOT_ATTEMPTED : transactionErrorCode(error)))
}

function addOffsetsHandler({ transactionsV1 }: TransactionServices): KafkaHandler {
  return kafkaHandler(AddOffsetsToTxn, [0, 4], async (context, request) => {
    const { transactionalId, producerId, producerEpoch, groupId } = request
    try {
      await transactionsV1.addGroup(context, { transactionalId, transaction: { producerId, producerEpoch } }, groupId)
      return {}
    } catch (error) {
      return { errorCode: errorCodeOf(error, context) }
    }
  })
}

function offsetCommitHandler({
  transactions: { transactionRegistry, transactionsV1 },
  groups,
}: ClientServices): KafkaHandler {
  return kafkaHandler(TxnOffsetCommit, [0, 6], (context, request) => {
    const { transactionalId, groupId, producerId, producerEpoch } = request
    const transaction = { producerId, producerEpoch }
    // Returns the transaction that the offsets belong to. From version 5, this request also adds the group to it.
    const resolveTransaction = async () => {
      if (context.apiVersion < EPOCH_PER_TRANSACTION_SINCE)
        return await transactionsV1.internalIdFor(groupId, { transactionalId, transaction })
      await transactionRegistry.addGroup(transactionalId, transaction, groupId)
      return transaction
    }
    return commitOffsets(
      request,
      async (identity, offsets) => {
        transactionRegistry.assertUsable(context, transactionalId)
        return await groups.classic.commitOffsets(context, groupId, identity, offsets, resolveTransaction)
      },
      offsetErrorCode,
    )
  })
}

function errorCodeOf(error: unknown, { apiVersion }: KafkaContext, fencedSince = FENCED_SINCE.others): number {
  const code = transactionErrorCode(error)
  return code === KAFKA_ERRORS.PRODUCER_FENCED && apiVersion < fencedSince ? KAFKA_ERRORS.INVALID_PRODUCER_EPOCH : code
}

/** The error code for TxnOffsetCommit. Member epoch errors are fatal to clients, so they become ILLEGAL_GENERATION. */
function offsetErrorCode(error: unknown): number {
  if (isStratalogError(error, 'PRODUCER_FENCED')) return KAFKA_ERRORS.INVALID_PRODUCER_EPOCH
  if (isStratalogError(error, 'STALE_MEMBER_EPOCH')) return KAFKA_ERRORS.ILLEGAL_GENERATION
  if (isStratalogError(error, 'FENCED_MEMBER_EPOCH')) return KAFKA_ERRORS.ILLEGAL_GENERATION
  // This error comes from the transaction coordinator, not the group's. COORDINATOR_LOAD_IN_PROGRESS makes the client
  // retry without looking up the group coordinator again.
  if (isStratalogError(error, 'CONCURRENT_TRANSACTIONS')) return KAFKA_ERRORS.COORDINATOR_LOAD_IN_PROGRESS
  return transactionErrorCode(error)
}

/** Lists only the transactions that this broker coordinates; clients query all brokers and merge the responses. */
function listHandler({ descriptions }: TransactionServices): KafkaHandler {
  return kafkaHandler(ListTransactions, [0, 2], async (context, request) => {
    const { stateFilters, producerIdFilters, durationFilter, transactionalIdPattern } = request
    const known = [...Object.values(STATES), ...OTHER_STATES]
    const unknownStateFilters = stateFilters.filter((state) => !known.includes(state))
    try {
      const matchesId = transactionalIdPattern ? transactionalIdMatcher(transactionalIdPattern) : () => true
      const all = await descriptions.list(context)
      const listed = all.filter(({ transactionalId, transaction, state, ageMs }) => {
        const matchesState = stateFilters.length === 0 || stateFilters.includes(STATES[state])
        const matchesProducer = producerIdFilters.length === 0 || producerIdFilters.includes(transaction.producerId)
        const matchesDuration = durationFilter < 0 || (ageMs !== null && ageMs > durationFilter)
        return matchesState && matchesProducer && matchesDuration && matchesId(transactionalId)
      })
      return {
        unknownStateFilters,
        transactionStates: listed.map(({ transactionalId, transaction, state }) => {
          return { transactionalId, producerId: transaction.producerId, transactionState: STATES[state] }
        }),
      }
    } catch (error) {
      return { errorCode: transactionErrorCode(error) }
    }
  })
}

function describeHandler({ descriptions }: TransactionServices): KafkaHandler {
  return kafkaHandler(DescribeTransactions, [0, 0], async (context, { transactionalIds }) => {
    const describe = async (transactionalId: string) => {
      try {
        const found = await descriptions.describe(context, transactionalId)
        if (found === null) return { transactionalId, errorCode: KAFKA_ERRORS.TRANSACTIONAL_ID_NOT_FOUND }
        const { transaction, state, timeoutMs, beganAtMs, topics } = found
        return {
          transactionalId,
          ...transaction,
          transactionState: STATES[state],
          transactionTimeoutMs: timeoutMs,
          transactionStartTimeMs: beganAtMs ?? -1,
          topics,
        }
      } catch (error) {
        return { transactionalId, errorCode: transactionErrorCode(error) }
      }
    }
    return { transactionStates: await mapDistinct(context, transactionalIds, describe) }
  })
}

function producersHandler({ descriptions }: TransactionServices): KafkaHandler {
  return kafkaHandler(DescribeProducers, [0, 0], async (context, { topics }) => {
    const describe = (name: string, partitionIndex: number) => {
      const producers = descriptions.producersOf(context, name, partitionIndex)
      if (isStratalogError(producers)) {
        return { partitionIndex, errorCode: kafkaErrorCode(producers), errorMessage: producers.message }
      }
      const activeProducers = producers.map(({ lastSeenMs, openFrom, ...producer }) => ({
        ...producer,
        lastTimestamp: Math.floor(lastSeenMs),
        coordinatorEpoch: -1,
        currentTxnStartOffset: openFrom ?? -1,
      }))
      return { partitionIndex, activeProducers }
    }
    return {
      topics: await mapDistinct(context, topics, async ({ name, partitionIndexes }) => ({
        name,
        partitions: await mapDistinct(context, partitionIndexes, (index) => describe(name, index)),
      })),
    }
  })
}

/**
 * Handles WriteTxnMarkers. It supports only aborts, and passes them to the coordinator, which then sends the markers.
 * Writing a marker directly could contradict the coordinator's decision and break atomicity.
 */
function markersHandler({ api }: TransactionServices): KafkaHandler {
  return kafkaHandler(WriteTxnMarkers, [1, 2], async (context, request) => {
    const markers = await mapDistinct(
      context,
      request.markers,
      async ({ producerId, producerEpoch, transactionResult, topics }) => {
        const errorCode = transactionResult
          ? KAFKA_ERRORS.INVALID_REQUEST
          : await api.abort(context, { producerId, producerEpoch }).then(() => 0, transactionErrorCode)
        return {
          producerId,
          topics: topics.map(({ name, partitionIndexes }) => ({
            name,
            partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, errorCode })),
          })),
        }
      },
    )
    return { markers }
  })
}
