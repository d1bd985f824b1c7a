/**
 * A Node writable stream that feeds a producer.
 *
 * A write completes when the producer has buffer space for the record, which provides backpressure. `finish` is emitted
 * when all records are acknowledged. The first failed record destroys the stream with its error; later records may have
 * been written.
 */
import { Writable } from 'node:stream'
import type { ProducerRecord } from './record.ts'
import type { RecordAck } from './record-ack.ts'

export interface RecordSink<K, V> {
  send(record: ProducerRecord<K, V>): Promise<RecordAck>
  ready(): Promise<void>
  flush(): Promise<void>
}

const RECORDS_WAITING_MAX = 1024

export class RecordWritable<K, V> extends Writable {
  readonly #sink: RecordSink<K, V>
  readonly #topic: string | undefined

  /** @param topic the topic, if chunks are record values; undefined if chunks are whole records. */
  constructor(sink: RecordSink<K, V>, topic: string | undefined) {
    super({ objectMode: true, highWaterMark: RECORDS_WAITING_MAX, decodeStrings: false })
    this.#sink = sink
    this.#topic = topic
  }

  override _write(chunk: ProducerRecord<K, V> | V, _encoding: string, done: (error?: Error | null) => void): void {
    const record =
      this.#topic === undefined ? (chunk as ProducerRecord<K, V>) : { topic: this.#topic, value: chunk as V }
    this.#sink.send(record).catch((error: Error) => this.destroy(error))
    this.#sink.ready().then(() => done(), done)
  }

  override _final(done: (error?: Error | null) => void): void {
    this.#sink.flush().then(() => setImmediate(done), done)
  }
}
