/** The RPCs that transactions make to their coordinators. */
import { type Client, type TransactionId, throwIfAborted } from '@stratalog/client'
import {
  fromErrorDetail,
  ProduceService,
  StratalogError,
  type stratalog,
  type TopicPartition,
  TransactionsService,
} from '@stratalog/proto'
import type { ProducerIdentity } from '../idempotence.ts'

/** The producer id and epoch of one transaction. Ending a transaction returns the identity for the next one. */
export interface TransactionIdentity extends ProducerIdentity {
  readonly transactional: true
  /** How long the transaction may stay open after its first batch. */
  readonly timeoutMs: number
  /** The last known coordinator; `null` if unknown. Any other broker would forward the end request to it. */
  readonly coordinatorId: number | null
}

export interface EndRequest {
  readonly identity: TransactionIdentity
  /** True to commit the transaction, false to abort it. */
  readonly commit: boolean
  /** All partitions that may have received a batch. */
  readonly partitions: readonly TopicPartition[]
  /** All consumer groups for which the transaction may have sent offsets. */
  readonly groupIds: readonly string[]
  /** The time of the first write, by the environment's clock. Only a commit needs it. */
  readonly beganMs?: number
}

export interface EndResult {
  /** `null` if the transaction ended as requested. */
  readonly error: StratalogError | null
  /** The identity for the next transaction; `null` if there is none. */
  readonly next: TransactionIdentity | null
}

export interface CoordinatorCalls {
  /** Requests up to `count` identities; returns at least one. */
  readonly init: (count: number, timeoutMs: number) => Promise<readonly TransactionIdentity[]>
  /**
   * Ends transactions and returns one result for each, in order.
   * @param coordinatorId the broker to call; `null` = any.
   */
  readonly end: (
    endings: readonly EndRequest[],
    coordinatorId: number | null,
    timeoutMs: number,
  ) => Promise<readonly EndResult[]>
  /** Requests a producer id for non-transactional batches. */
  readonly initProducerId: () => Promise<ProducerIdentity>
}

export function coordinatorCalls(client: Client, now: () => number): CoordinatorCalls {
  return {
    init: async (count, timeoutMs) => {
      const { transactions, coordinatorId } = await client.call(TransactionsService.init, { count, timeoutMs })
      if (transactions.length === 0)
        throw new StratalogError('UNKNOWN_SERVER_ERROR', 'the broker returned no producer id')
      return transactions.map((transaction) => toIdentity(transaction, timeoutMs, coordinatorId))
    },
    end: async (endings, coordinatorId, timeoutMs) => {
      throwIfAborted(client.closing)
      const broker = client.metadata.brokers.find(({ brokerId }) => brokerId !== null && brokerId === coordinatorId)
      const request = { endings: endings.map((ending) => toEndRequestMessage(client, ending, now())) }
      const response = await client.call(TransactionsService.end, request, { timeoutMs, broker })
      if (response.ended.length !== endings.length) {
        const text = `the broker returned results for ${response.ended.length} of ${endings.length} transactions`
        throw new StratalogError('UNKNOWN_SERVER_ERROR', text)
      }
      return response.ended.map(({ error, next }, index) => ({
        error: error ? fromErrorDetail(error) : null,
        next: next ? toIdentity(next, endings[index]!.identity.timeoutMs, response.coordinatorId) : null,
      }))
    },
    initProducerId: async () => {
      const response = await client.call(ProduceService.initProducerId, { producerId: -1, producerEpoch: -1 })
      return { producerId: response.producerId, producerEpoch: response.producerEpoch }
    },
  }
}

function toIdentity(
  { producerId, producerEpoch }: TransactionId,
  timeoutMs: number,
  coordinatorId: number,
): TransactionIdentity {
  return { producerId, producerEpoch, transactional: true, timeoutMs, coordinatorId }
}

function toEndRequestMessage(
  client: Client,
  { identity, commit, partitions, groupIds, beganMs }: EndRequest,
  nowMs: number,
): stratalog.v1.TransactionEnding.$Properties {
  return {
    transaction: transactionOf(identity),
    commit,
    partitions: partitions.map(({ topic, partition }) => {
      const topicId = client.metadata.peek(topic)?.topicId
      return { topic, partition, ...(topicId && { topicId }) }
    }),
    groupIds: [...groupIds],
    ageMs: Math.max(0, Math.ceil(nowMs - (beganMs ?? nowMs))),
  }
}

export function transactionOf({ producerId, producerEpoch }: ProducerIdentity): TransactionId {
  return { producerId, producerEpoch }
}
