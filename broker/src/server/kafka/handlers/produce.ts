/**
 * Handlers for two Kafka requests. Produce appends the request's batches to the logs unchanged. InitProducerId
 * allocates ids for idempotent and transactional producers.
 *
 * All batches of a request are submitted to their partitions before any is awaited, so that one sync makes them
 * durable.
 */
import {
  type Draft,
  InitProducerId,
  type InitProducerIdRequest,
  type InitProducerIdResponse,
  KAFKA_ERRORS,
  type KafkaErrorName,
  Produce,
  type ProduceRequest,
  type ProduceResponse,
} from '@stratalog/kafka'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { isTransactional } from '@stratalog/proto/records'
import { enableRefCounting, REF_COUNTED_BYTES_MIN } from '../../../runtime/frame-memory.ts'
import type { ClientServices } from '../../../service/client-services.ts'
import { ANY_TOPIC_ID } from '../../../service/plain-records/record-types.ts'
import {
  type Acks,
  type BatchAppender,
  INVALID_RECORDS_MAX,
  InvalidRecordsError,
  type ProduceOutcome,
  SchemaViolationError,
} from '../../../service/produce/batch-appender.ts'
import { kafkaErrorCode } from '../error-codes.ts'
import { type KafkaContext, type KafkaHandler, kafkaHandler } from '../handler.ts'
import { LeaderHints, resolveTopicName } from '../named-topic.ts'
import { isSentAlone } from '../serial-producers.ts'
import { type BatchRejection, copyIfBufferOversized, rejectionOf } from './produced-batch.ts'
import { registerProducer } from './transactions.ts'

export type ProduceServices = Pick<ClientServices, 'produce' | 'topicNames' | 'addresses' | 'transactions'>

type PartitionResponse = Draft<ProduceResponse['responses'][number]['partitionResponses'][number]>
type Outcome = ProduceOutcome | BatchRejection

/** From this version on Produce adds the partition to the transaction; earlier clients send a separate request. */
const IMPLICIT_ADD_PARTITION_SINCE = 12

/** The error codes that a Produce response reports differently from other responses. */
const PRODUCE_ERROR_OVERRIDES: Readonly<Partial<Record<StratalogError['code'], KafkaErrorName>>> = {
  // Some clients treat DUPLICATE_SEQUENCE_NUMBER as success, but the offset of such an old batch is no longer known.
  DUPLICATE_SEQUENCE_NUMBER: 'OUT_OF_ORDER_SEQUENCE_NUMBER',
  // Transaction coordinator errors. Clients do not expect them from Produce, so most are mapped to a retriable code.
  CONCURRENT_TRANSACTIONS: 'NOT_ENOUGH_REPLICAS',
  NOT_COORDINATOR: 'NOT_ENOUGH_REPLICAS',
  COORDINATOR_NOT_AVAILABLE: 'NOT_ENOUGH_REPLICAS',
  COORDINATOR_LOAD_IN_PROGRESS: 'NOT_ENOUGH_REPLICAS',
  PRODUCER_FENCED: 'INVALID_PRODUCER_EPOCH',
  UNKNOWN_PRODUCER_ID: 'INVALID_PRODUCER_ID_MAPPING',
}

/** Errors from which every client recovers: it starts a new epoch, or sends its batches again in order. */
const SEQUENCE_ERRORS: ReadonlyMap<string | undefined, KafkaErrorName> = new Map([
  ['SEQUENCE_REUSED', 'UNKNOWN_PRODUCER_ID'],
  ['SEQUENCE_GAP', 'NOT_ENOUGH_REPLICAS'],
])

const ACKS: ReadonlyMap<number, Acks> = new Map([
  [-1, 'all'],
  [0, 'none'],
  [1, 'leader'],
])

export function produceHandlers(services: ProduceServices): readonly KafkaHandler[] {
  return [
    // Versions below 3 are advertised only for old clients that check the range. These versions have no schema here, so
    // a request that uses one closes the connection.
    kafkaHandler(Produce, [0, 13], (context, request) => produce(services, context, request), { isPipelined: true }),
    kafkaHandler(InitProducerId, [0, 5], (context, request) => initProducerId(services, context, request)),
  ]
}

async function produce(
  services: ProduceServices,
  context: KafkaContext,
  request: ProduceRequest,
): Promise<Draft<ProduceResponse> | null> {
  const outcomes = await new RequestAppender(services, context, request).done
  if (request.acks !== 0) return responseTo(services, context, request, outcomes)
  // The client expects no response, so closing the connection is the only way to signal an error.
  for (const outcome of outcomes) {
    if (outcome.kind === 'error') throw outcome.error
    if (outcome.kind === 'refused') throw new StratalogError('INVALID_REQUEST', outcome.message)
  }
  return null
}

/** Appends the batches of one Produce request, and collects their outcomes. */
class RequestAppender {
  /** The outcomes of all partitions, in the order of the request. */
  readonly done: Promise<readonly Outcome[]>
  readonly #acks: Acks | undefined
  readonly #timeoutMs: number
  readonly #appender: BatchAppender
  readonly #services: ProduceServices
  readonly #context: KafkaContext
  readonly #batchBytes: number
  readonly #outcomes: Outcome[] = []
  /** Partitions without an outcome, plus one while the request is being iterated. */
  #pendingCount = 1
  #resolve: (outcomes: readonly Outcome[]) => void = () => {}

  constructor(services: ProduceServices, context: KafkaContext, request: ProduceRequest) {
    this.#services = services
    this.#context = context
    this.#acks = acksOf(request)
    this.#appender = services.produce.openAppender(context)
    this.#timeoutMs = this.#appender.timeoutMs(request.timeoutMs)
    this.#batchBytes = batchBytesOf(request)
    const first = request.topicData[0]?.partitionData[0]?.records
    if (first?.length && this.#batchBytes >= REF_COUNTED_BYTES_MIN) enableRefCounting(first, this.#batchBytes)
    this.done = new Promise((resolve) => {
      this.#resolve = resolve
    })
    let position = 0
    for (const topic of request.topicData) {
      const name = resolveTopicName(services.topicNames, context, 'write', topic)
      for (const { index, records } of topic.partitionData) this.#append(position++, name, index, records, request)
    }
    context.throttle(this.#appender.throttleMs)
    this.#completeOne()
  }

  #append(
    position: number,
    topic: string | StratalogError,
    partition: number,
    records: Buffer | null,
    request: ProduceRequest,
  ): void {
    this.#pendingCount++
    const done = (outcome: Outcome): void => {
      this.#outcomes[position] = outcome
      this.#completeOne()
    }
    if (this.#acks === undefined) done(invalidAcks(request))
    else if (isStratalogError(topic)) done({ kind: 'error', error: topic })
    else {
      const { transactionalId } = request
      const rejection = rejectionOf(records, this.#context.apiVersion, transactionalId)
      const options = {
        acks: this.#acks,
        timeoutMs: this.#timeoutMs,
        awaitsElection: transactionalId === null,
        acceptsGap: true,
        isSentAlone: rejection === null && isSentAlone(this.#context, records!),
      }
      if (rejection !== null) done(rejection)
      else {
        const batch = copyIfBufferOversized(records!, this.#batchBytes)
        const append = (): void =>
          this.#appender.append({ topic, partition, topicId: ANY_TOPIC_ID }, batch, options, done)
        if (transactionalId === null || !isTransactional(batch, 0)) append()
        else {
          // Such a client predates KIP-890, and keeps one epoch for all its transactions.
          const isTransactionV1 = this.#context.apiVersion < IMPLICIT_ADD_PARTITION_SINCE
          const held = { transactionalId, topic, partition, batch, isTransactionV1, isSentAlone: options.isSentAlone }
          this.#services.transactions.batches.holdUntilReady(this.#context, held, (error) => {
            if (error === null) append()
            else done({ kind: 'error', error })
          })
        }
      }
    }
  }

  #completeOne(): void {
    if (--this.#pendingCount === 0) this.#resolve(this.#outcomes)
  }
}

/** Returns undefined for an invalid value. */
function acksOf({ transactionalId, acks }: ProduceRequest): Acks | undefined {
  // Transactional writes must be durable when they commit, so they always use `all`.
  return transactionalId === null || !ACKS.has(acks) ? ACKS.get(acks) : 'all'
}

function batchBytesOf({ topicData }: ProduceRequest): number {
  let bytes = 0
  for (const { partitionData } of topicData) for (const { records } of partitionData) bytes += records?.length ?? 0
  return bytes
}

function invalidAcks({ acks }: ProduceRequest): BatchRejection {
  const message = `acks is ${acks}; it must be -1 (all), 1 or 0`
  return { kind: 'refused', errorCode: KAFKA_ERRORS.INVALID_REQUIRED_ACKS, message }
}

function responseTo(
  { addresses }: ProduceServices,
  context: KafkaContext,
  request: ProduceRequest,
  outcomes: readonly Outcome[],
): Draft<ProduceResponse> {
  const leaders = context.apiVersion >= 10 ? new LeaderHints(addresses, context) : null
  let position = 0
  // The limit applies to the whole response, so that its size does not grow with the number of partitions.
  let recordErrorsLeft = INVALID_RECORDS_MAX
  const responses = request.topicData.map(({ name, topicId, partitionData }) => ({
    name,
    topicId,
    partitionResponses: partitionData.map(({ index }) => {
      const response = partitionResponseOf(index, outcomes[position++]!, leaders, recordErrorsLeft)
      recordErrorsLeft -= response.recordErrors?.length ?? 0
      return response
    }),
  }))
  return { responses, nodeEndpoints: leaders?.nodeEndpoints ?? [] }
}

function partitionResponseOf(
  index: number,
  outcome: Outcome,
  leaders: LeaderHints | null,
  recordErrorsMax: number,
): PartitionResponse {
  if (outcome.kind === 'ok') {
    const { baseOffset, logAppendTimeMs, logStartOffset } = outcome
    return { index, baseOffset, logAppendTimeMs, logStartOffset }
  }
  if (outcome.kind === 'refused') {
    return { index, errorCode: outcome.errorCode, baseOffset: -1, errorMessage: outcome.message }
  }
  const { error } = outcome
  const invalid =
    error instanceof InvalidRecordsError || error instanceof SchemaViolationError ? error.records(recordErrorsMax) : []
  return {
    index,
    errorCode: errorCodeOf(error),
    baseOffset: -1,
    errorMessage: error.message,
    recordErrors: invalid.map(({ recordIndex, message }) => ({
      batchIndex: recordIndex,
      batchIndexErrorMessage: message,
    })),
    ...leaders?.fieldsOf(error),
  }
}

function errorCodeOf(error: StratalogError): number {
  const name = SEQUENCE_ERRORS.get(error.metadata['reason']) ?? PRODUCE_ERROR_OVERRIDES[error.code]
  return name === undefined ? kafkaErrorCode(error) : KAFKA_ERRORS[name]
}

async function initProducerId(
  { produce: api, transactions }: ProduceServices,
  context: KafkaContext,
  request: InitProducerIdRequest,
): Promise<Draft<InitProducerIdResponse>> {
  if ((request.producerId === -1) !== (request.producerEpoch === -1)) {
    return { errorCode: KAFKA_ERRORS.INVALID_REQUEST, producerId: -1, producerEpoch: -1 }
  }
  if (request.transactionalId !== null)
    return await registerProducer(transactions.transactionRegistry, context, request)
  try {
    return await api.initProducerId(context, null)
  } catch (error) {
    if (!isStratalogError(error)) throw error
    // COORDINATOR_LOAD_IN_PROGRESS is the only error that all clients treat as retriable here.
    const errorCode = error.retriable ? KAFKA_ERRORS.COORDINATOR_LOAD_IN_PROGRESS : kafkaErrorCode(error)
    return { errorCode, producerId: -1, producerEpoch: -1 }
  }
}
