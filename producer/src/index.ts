/** `@stratalog/producer`: sends records to a Stratalog cluster. See README.md. */
import { type Bytes, Client, type ClientOptions, checkClientOptions, createClient } from '@stratalog/client'
import { PRODUCER_OPTIONS_ADVICE, type ProducerOptions } from './config.ts'
import { Producer } from './producer.ts'

export {
  type AvroOptions,
  avro,
  BYTES_SERDE,
  type Bytes,
  type Client,
  type ClientOptions,
  type ClientWarning,
  createClient,
  type Deserialize,
  isStratalogError,
  type JsonSchemaOptions,
  json,
  jsonSchema,
  jsonSerde,
  type Logger,
  type ProtobufOptions,
  protobuf,
  type Serde,
  type Serialize,
  STRING_SERDE,
  type StandardSchema,
  StratalogError,
} from '@stratalog/client'
export type { KeyIndexStatus, KeyVersion } from '@stratalog/proto'
export type { AcksName, Partitioner, ProducerConfig, ProducerOptions } from './config.ts'
export type {
  AppendOptions,
  AppendResult,
  HistoryOptions,
  KeyRecord,
  KeyStoreOptions,
  KeyUpdate,
  NewKeyRecord,
  UpdateResult,
} from './keys/key-options.ts'
export { createKeyStore, type KeyStore } from './keys/key-store.ts'
export { Producer } from './producer.ts'
export type { ProducerStats } from './producer-stats.ts'
export { headerList, type ProducerRecord, type RecordHeaders } from './record.ts'
export { type DeliveryFailure, type RecordAck, SendBatchError } from './record-ack.ts'
export type { SendOptions } from './send-options.ts'
export { isSendTraced, type SendTrace, TracedRecord } from './send-tracing.ts'
export type { Outputs } from './transactions/handler-outputs.ts'
export type { JobSource, OffsetSource, TransactionOffsets } from './transactions/offset-source.ts'
export type { RecordSender, SerializingProducer } from './transactions/record-sender.ts'
export type { Transaction } from './transactions/transaction.ts'
export { type TransactionOutcome, TransactionOutcomeError } from './transactions/transaction-errors.ts'
export type { SeriesInput, SeriesOptions, SeriesRecord, TransactionSeries } from './transactions/transaction-series.ts'
export type { TransactionOptions } from './transactions/transactions.ts'

/**
 * Creates a producer, which connects on first use.
 *
 * @param clientOrOptions a shared client, or options for a client that the producer owns and closes.
 * Errors: INVALID_CONFIG naming the option, its value and what is allowed.
 */
export function createProducer<K = Bytes, V = Bytes>(
  clientOrOptions: Client | ClientOptions = {},
  options: ProducerOptions<K, V> = {},
): Producer<K, V> {
  const isSharedClient = clientOrOptions instanceof Client
  if (!isSharedClient) checkClientOptions('createProducer', clientOrOptions, PRODUCER_OPTIONS_ADVICE)
  const client = isSharedClient ? clientOrOptions : createClient(clientOrOptions)
  return new Producer(client, options, !isSharedClient)
}
