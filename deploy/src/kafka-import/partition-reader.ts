/** Reads the committed batches of a Kafka partition, without markers, aborted batches and producer ids. */
import { Fetch, type FetchResponse } from '@stratalog/kafka'
import { isStratalogError } from '@stratalog/proto'
import {
  baseOffsetOf,
  lastOffsetOf,
  leaderEpochOf,
  removeProducer,
  sizeOf,
  stampBatch,
  validateBatch,
} from '@stratalog/proto/records'
import { delay } from '@stratalog/proto/waiting'
import type { KafkaCluster, SourceTopic } from './kafka-cluster.ts'
import { checked, KafkaError } from './kafka-error.ts'

export interface BatchRead {
  /** One batch each. */
  readonly chunks: readonly Buffer[]
  readonly nextOffset: number
}

type Fetched = FetchResponse['responses'][number]['partitions'][number]

const MAGIC_POSITION = 16
/** A batch must fit into one request to the target. */
const BATCH_BYTES_MAX = 63 * 1024 * 1024
/** Only existing offsets are requested, so this limits only a read from Kafka's bucket. */
const FETCH_WAIT_MS = 10_000
const BATCH_HINT =
  'delete the records up to this batch with kafka-delete-records.sh, or copy the topic with your own program'
const FORMAT_HINT = 'copy this topic with MirrorMaker 2, or wait until retention has deleted its old records'

export class PartitionReader {
  readonly #kafka: KafkaCluster
  readonly #topic: SourceTopic
  readonly #partition: number
  readonly #fetchBytes: number
  /** The last response. Its epoch shows whether the log was truncated since. */
  #last: (BatchRead & { readonly fromOffset: number; readonly leaderEpoch: number }) | null = null

  constructor(kafka: KafkaCluster, topic: SourceTopic, partition: number, fetchBytes: number) {
    this.#kafka = kafka
    this.#topic = topic
    this.#partition = partition
    this.#fetchBytes = fetchBytes
  }

  /**
   * The first batch may begin below `fromOffset`. Errors: KafkaError, with OFFSET_OUT_OF_RANGE after a truncation too.
   * @param endOffset a batch boundary, at most the last stable offset.
   */
  async read(fromOffset: number, endOffset: number): Promise<BatchRead> {
    let last = this.#last
    if (last === null || fromOffset < last.fromOffset || fromOffset >= last.nextOffset) {
      const previous = last
      last = { fromOffset, ...this.#committedIn(await this.#fetch(fromOffset, this.#fetchBytes), fromOffset) }
      if (previous?.nextOffset === fromOffset && previous.leaderEpoch !== last.leaderEpoch)
        await this.#assertEpochAt(fromOffset - 1, previous.leaderEpoch)
      this.#last = last
    }
    const chunks = last.chunks.filter(
      (batch) => lastOffsetOf(batch, 0) >= fromOffset && lastOffsetOf(batch, 0) < endOffset,
    )
    return { chunks, nextOffset: Math.min(last.nextOffset, endOffset) }
  }

  get #name(): string {
    return `${this.#topic.name}-${this.#partition}`
  }

  /** Only another leader can have replaced records. Fetch has its own check only from version 12 on. */
  async #assertEpochAt(offset: number, leaderEpoch: number): Promise<void> {
    const batch = (await this.#fetch(offset, 1)).records!
    // Compaction may have removed that batch.
    if (baseOffsetOf(batch, 0) > offset || leaderEpochOf(batch, 0) === leaderEpoch) return
    throw new KafkaError('OFFSET_OUT_OF_RANGE', `${this.#name} was truncated in Kafka`, 'run the command again')
  }

  #fetch(fetchOffset: number, partitionMaxBytes: number): Promise<Fetched> {
    const kafka = this.#kafka
    const wanted = { partition: this.#partition, fetchOffset, partitionMaxBytes }
    const request = {
      maxWaitMs: FETCH_WAIT_MS,
      minBytes: 1,
      isolationLevel: 1,
      topics: [{ topic: this.#topic.name, partitions: [wanted] }],
    }
    return kafka.retrying(async () => {
      for (;;) {
        const response = await kafka.send(kafka.leaderOf(this.#topic, this.#partition), Fetch, [4, 12], request)
        const fetched = checked(response, this.#name).responses[0]?.partitions[0]
        if (fetched !== undefined) checked(fetched, `offset ${fetchOffset} of ${this.#name}`)
        if (fetched?.records?.length) return fetched
        // An empty response never means that there are no records: a quota and a new leader cause one too.
        if (response.throttleTimeMs <= 0)
          throw new KafkaError(
            'OFFSET_NOT_AVAILABLE',
            `Kafka returns nothing at offset ${fetchOffset} of ${this.#name}`,
          )
        await delay(response.throttleTimeMs, kafka.signal)
      }
    })
  }

  #committedIn({ records, abortedTransactions }: Fetched, fromOffset: number): BatchRead & { leaderEpoch: number } {
    const bytes = records!
    const aborted = (abortedTransactions ?? []).toSorted((a, b) => b.firstOffset - a.firstOffset)
    const abortingIds = new Set<number | null>()
    const chunks: Buffer[] = []
    let [nextOffset, leaderEpoch] = [fromOffset, -1]
    // A response may end within a batch.
    for (
      let at = 0;
      at + MAGIC_POSITION < bytes.length && at + sizeOf(bytes, at) <= bytes.length;
      at += sizeOf(bytes, at)
    ) {
      const batch = bytes.subarray(at, at + sizeOf(bytes, at))
      const header = this.#validated(batch, nextOffset)
      nextOffset = header.lastOffset + 1
      leaderEpoch = header.leaderEpoch
      while (aborted.length > 0 && aborted.at(-1)!.firstOffset < nextOffset) abortingIds.add(aborted.pop()!.producerId)
      if (header.control) abortingIds.delete(header.producerId)
      if (header.control || header.recordCount === 0 || (header.transactional && abortingIds.has(header.producerId)))
        continue
      if (header.producerId !== null) removeProducer(batch, 0)
      stampBatch(batch, 0, header.baseOffset, 0)
      chunks.push(batch)
    }
    if (nextOffset > fromOffset) return { chunks, nextOffset, leaderEpoch }
    throw new KafkaError(
      'INVALID_RECORD',
      `Kafka returns no whole batch at offset ${fromOffset} of ${this.#name}`,
      FORMAT_HINT,
    )
  }

  #validated(batch: Buffer, offset: number): ReturnType<typeof validateBatch> {
    try {
      return validateBatch(batch, { maxBatchBytes: BATCH_BYTES_MAX, source: 'log' })
    } catch (error) {
      if (!isStratalogError(error)) throw error
      const magic = batch[MAGIC_POSITION]!
      const reason = magic < 2 ? `it has the message format ${magic} of Kafka before 0.11` : error.message
      throw new KafkaError(
        'INVALID_RECORD',
        `offset ${offset} of ${this.#name} cannot be copied: ${reason}`,
        magic < 2 ? FORMAT_HINT : BATCH_HINT,
      )
    }
  }
}
