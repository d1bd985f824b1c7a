/** Lets a transaction send records with the serializers and the partitioner of another producer. */
import type { Bytes } from '@stratalog/client'
import { StratalogError } from '@stratalog/proto'
import type { ProducerRecord } from '../record.ts'
import type { PreparedRecord } from '../topic-buffer.ts'

export interface RecordSender<K = Bytes, V = Bytes> {
  /**
   * Adds a record to the transaction, and resolves when it is accepted. If any call fails, nothing is committed.
   * Errors: the same as for `producer.send`; TRANSACTION_ABORTED; INVALID_REQUEST after the callback or handler has
   * returned.
   */
  send(record: ProducerRecord<K, V>): Promise<void>
  sendBatch(records: readonly ProducerRecord<K, V>[]): Promise<void>
}

/** A producer of the same cluster, from `createProducer`. */
export interface SerializingProducer<K, V> {
  readonly send: (record: ProducerRecord<K, V>) => unknown
}

/** See RecordPreparer.prepare. */
export type Prepare<K, V> = (record: ProducerRecord<K, V>) => PreparedRecord

/** The {@link Prepare} function of each producer. */
export const PREPARE_BY_PRODUCER: WeakMap<object, unknown> = new WeakMap()

/** Errors: INVALID_REQUEST if `producer` is none. */
export function senderVia<K, V>(
  producer: SerializingProducer<K, V>,
  send: (record: ProducerRecord<K, V>, prepare: Prepare<K, V>) => Promise<void>,
): RecordSender<K, V> {
  const prepare = PREPARE_BY_PRODUCER.get(producer) as Prepare<K, V> | undefined
  if (prepare === undefined) throw new StratalogError('INVALID_REQUEST', 'via takes a producer: createProducer(...)')
  return {
    send: (record) => send(record, prepare),
    sendBatch: (records) => {
      const sending = Promise.all(records.map((record) => send(record, prepare))).then(() => {})
      // The transaction reports the error, even if the call is not awaited.
      sending.catch(() => {})
      return sending
    },
  }
}
