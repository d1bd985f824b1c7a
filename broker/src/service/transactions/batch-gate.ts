/**
 * Holds a transactional batch until its partition has joined the transaction and has completed the producer's previous
 * transaction.
 *
 * Invariant: the batches of a connection stay in order, as their sequence numbers require.
 */

import { isStratalogError, StratalogError } from '@stratalog/proto'
import {
  baseSequenceOf,
  patchProducer,
  producerEpochOf,
  producerIdOf,
  recordCountOf,
  verifyBatchCrc,
} from '@stratalog/proto/records'
import { findPartition, findTopic } from '../../controller/commands.ts'
import type { TranslateRequest } from '../../coordinator/transactions/transaction-requests.ts'
import { participantKey, type TransactionId } from '../../coordinator/transactions/transaction-types.ts'
import { internalTopicError, isInternalTopic } from '../../metadata/topic-name.ts'
import { sequenceGapError } from '../../partition/sequence-gaps.ts'
import { sleepOn } from '../../runtime/clock.ts'
import { OrderedResults } from '../../runtime/ordered-results.ts'
import type { ClientConnection, RequestContext } from '../request-context.ts'
import type { TransactionContext } from './transaction-context.ts'
import { TranslationOrder } from './translation-order.ts'

export interface TransactionalBatch {
  readonly transactionalId: string
  readonly topic: string
  readonly partition: number
  readonly batch: Buffer
  /**
   * Whether the client is pre-KIP-890 and keeps one epoch for all transactions. Its batch is rewritten with the
   * internal transaction id.
   */
  readonly isTransactionV1: boolean
  /** Whether the producer has no earlier batch outstanding. */
  readonly isSentAlone: boolean
}

/** Size of a batch header that includes the producer fields. */
const HEADER_BYTES = 61
/** Maximum time that a batch waits for the previous transaction's marker. */
const MARKER_WAIT_MS_MAX = 1000
const FIRST_POLL_MS = 1
const SEQUENCE_MODULUS = 2 ** 31

/** Per-connection state. */
interface ConnectionState {
  readonly order: OrderedResults
  /** The last pending id translation of each partition. Translations are chained so that they run in batch order. */
  readonly translations: Map<string, Promise<unknown>>
}

export class BatchGate {
  readonly #broker: TransactionContext
  readonly #connectionStates = new WeakMap<ClientConnection, ConnectionState>()
  readonly #translationOrder: TranslationOrder

  constructor(broker: TransactionContext) {
    this.#broker = broker
    this.#translationOrder = new TranslationOrder(broker.clock)
  }

  /**
   * Holds a batch until it may be appended.
   * @param onDecided called once, synchronously or later, with an error or with null if the batch may be appended now.
   */
  holdUntilReady(
    context: RequestContext,
    batch: TransactionalBatch,
    onDecided: (error: StratalogError | null) => void,
  ): void {
    const { connection } = context
    const { produceBudget } = connection
    const { length } = batch.batch
    const connectionState = this.#connectionStates.getOrInsertComputed(connection, newConnectionState)
    produceBudget.acquire(length)
    connectionState.order.deliver(this.#admit(context, connectionState, batch), (error) => {
      produceBudget.release(length)
      onDecided(error)
    })
  }

  #admit(
    context: RequestContext,
    connectionState: ConnectionState,
    held: TransactionalBatch,
  ): StratalogError | null | Promise<StratalogError | null> {
    const { transactionalId, topic, partition, batch, isTransactionV1 } = held
    const { access, image, joins } = this.#broker
    if (isInternalTopic(topic)) return internalTopicError(topic)
    const error =
      access.authorizationError(context, 'write', 'transactional-id', transactionalId) ??
      access.authorizationError(context, 'write', 'topic', topic)
    if (error !== null) return error
    const found = findTopic(image(), topic)
    if (isStratalogError(found)) return found
    const partitionImage = findPartition(found, partition)
    if (isStratalogError(partitionImage)) return partitionImage
    const producerId = batch.length < HEADER_BYTES ? null : producerIdOf(batch, 0)
    if (producerId === null) return new StratalogError('INVALID_RECORD', 'a transactional batch has no producer id')
    const transaction = { producerId, producerEpoch: producerEpochOf(batch, 0)! }
    const participant = { kind: 'partition', topicId: found.topicId, partition } as const
    if (isTransactionV1) {
      const translated = this.#translateInOrder(
        connectionState,
        { transactionalId, transaction, participant, baseSequence: 0 },
        held,
      )
      return translated.then((internalId) =>
        isStratalogError(internalId) ? internalId : this.#awaitMarker(topic, partition, internalId),
      )
    }
    const joined = joins.join(transactionalId, transaction, participant)
    return joined?.then((reason) => reason ?? this.#awaitMarker(topic, partition, transaction)) ?? null
  }

  /** Translates a batch once the connection's earlier batches for the same partition are translated. */
  #translateInOrder(
    connectionState: ConnectionState,
    request: TranslateRequest,
    held: TransactionalBatch,
  ): Promise<TransactionId | StratalogError> {
    const { translations } = connectionState
    const key = participantKey(request.participant)
    const translated = Promise.resolve(translations.get(key)).then(() => this.#translate(request, held))
    translations.set(key, translated)
    return translated.finally(() => {
      if (translations.get(key) === translated) translations.delete(key)
    })
  }

  /** Rewrites the batch's producer id, epoch and sequence for the internal transaction, and returns its id. */
  async #translate(request: TranslateRequest, held: TransactionalBatch): Promise<TransactionId | StratalogError> {
    const { batch } = held
    const baseSequence = baseSequenceOf(batch, 0)!
    // Verify the checksum first, because recomputing it would hide corruption.
    if (!verifyBatchCrc(batch, 0, batch.length)) {
      return new StratalogError('CORRUPT_MESSAGE', 'the transactional batch is corrupt')
    }
    if (baseSequence < 0) return new StratalogError('INVALID_RECORD', `invalid batch: its sequence is ${baseSequence}`)
    const order = this.#translationOrder
    const key = participantKey(request.participant)
    const sent = { ...request.transaction, baseSequence, recordCount: recordCountOf(batch, 0) }
    if (!held.isSentAlone && !order.admits(key, sent)) return sequenceGapError(held, sent)
    const translation = await this.#broker.joins.translate({ ...request, baseSequence })
    if (isStratalogError(translation) && translation.retriable) order.onFailed(key, sent)
    else order.onSettled(key, sent)
    if (isStratalogError(translation)) return translation
    const { transaction, firstSequence } = translation
    const internalSequence = (baseSequence - firstSequence + SEQUENCE_MODULUS) % SEQUENCE_MODULUS
    patchProducer(batch, { ...transaction, baseSequence: internalSequence })
    return transaction
  }

  /**
   * Waits for the marker that ends the producer's previous transaction. Until that marker is written, the partition
   * rejects batches of the next transaction.
   */
  async #awaitMarker(topic: string, partition: number, transaction: TransactionId): Promise<null> {
    const { registry, clock } = this.#broker
    const endMs = clock.monotonicMs() + MARKER_WAIT_MS_MAX
    for (let waitMs = FIRST_POLL_MS; clock.monotonicMs() + waitMs <= endMs; waitMs *= 2) {
      const replica = registry.get(topic, partition)
      if (replica instanceof StratalogError) return null
      const open = [...replica.transactions.open].find(({ producerId }) => producerId === transaction.producerId)
      if (open === undefined || open.producerEpoch >= transaction.producerEpoch) return null
      await sleepOn(clock, waitMs)
    }
    return null
  }
}

function newConnectionState(): ConnectionState {
  return { order: new OrderedResults(), translations: new Map() }
}
