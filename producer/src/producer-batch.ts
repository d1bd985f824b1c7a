/**
 * One batch of a producer. It collects records, is encoded, and is finally settled (acknowledged or failed).
 *
 * Invariant: `builder` is set until the batch is encoded, `bytes` from then on.
 * Invariant: once a batch is stamped with a producer identity and sequence number, it keeps them for every attempt. It
 * may be stamped again only if it is certain that no attempt has written it.
 */
import { type InFlightMessage, invariant, type StratalogError } from '@stratalog/proto'
import {
  addSequence,
  decodeBatchSync,
  type ProducerStamp,
  patchProducer,
  type RecordBatchBuilder,
} from '@stratalog/proto/records'
import type { BuilderPool } from './builder-pool.ts'
import {
  type DeliveryRun,
  EnqueueRun,
  type RejectAck,
  type ResolveAck,
  type SendBatchCall,
  SendBatchRun,
  SendRun,
} from './delivery.ts'
import type { ProducerIdentity } from './idempotence.ts'
import type { BatchAck } from './record-ack.ts'

/** A batch that is encoded before its producer identity is known. */
export interface EncodedBatch {
  readonly topic: string
  readonly partition: number
  readonly bytes: Buffer
  readonly recordCount: number
  /** Bytes reserved for these records in the producer's memory budget. */
  readonly reservedBytes: number
}

export class ProducerBatch {
  readonly topic: string
  readonly partition: number
  /**
   * The batch's position among the producer's batches, in order of creation. The parts of a split batch have fractional
   * ordinals.
   */
  readonly ordinal: number
  /** When the batch's first record was passed to the producer, in ms since 1970. */
  readonly createdMs: number
  /** Bytes of buffer memory reserved for it. */
  reservedBytes = 0
  builder: RecordBatchBuilder | null
  bytes: Buffer | null = null
  /** Whether the batch is being compressed in the thread pool. */
  isCompressing = false
  identity: ProducerIdentity | null = null
  baseSequence = -1
  attemptCount = 0
  /** Whether an earlier send attempt may have written the batch to the log. */
  mayBeWritten = false
  lastError: StratalogError | null = null
  sentAtMs = 0
  /** Set while the batch is in flight. The producer uses it to measure the acknowledgement rate. */
  inFlightEntry: InFlightMessage | null = null
  /** Whether the batch is settled; later responses are ignored. */
  done = false
  /** Whether the bytes are still needed elsewhere after the acknowledgement. */
  #isShared = false
  /** The records' callbacks, in runs of consecutive records that were sent by the same producer method. */
  #runs: DeliveryRun[] = []
  #recordCount = 0
  /** The batch owns the ordinals in [ordinal, ordinal + #ordinalSpan), which a split divides among the parts. */
  #ordinalSpan = 1

  constructor(
    topic: string,
    partition: number,
    ordinal: number,
    createdMs: number,
    builder: RecordBatchBuilder | null,
  ) {
    this.topic = topic
    this.partition = partition
    this.ordinal = ordinal
    this.createdMs = createdMs
    this.builder = builder
  }

  /** Wraps already encoded records. `bytes` are stamped in place and remain owned by the caller. */
  static of(encoded: EncodedBatch, ordinal: number, createdMs: number): ProducerBatch {
    const batch = new ProducerBatch(encoded.topic, encoded.partition, ordinal, createdMs, null)
    batch.bytes = encoded.bytes
    batch.reservedBytes = encoded.reservedBytes
    batch.#recordCount = encoded.recordCount
    batch.#isShared = true
    return batch
  }

  /**
   * The bytes, if their memory can be reused after the acknowledgement; otherwise null. The memory of a retried batch
   * is not reused, because the socket of an earlier attempt may still be reading it.
   */
  get reusableBytes(): Buffer | null {
    return this.attemptCount === 1 && !this.#isShared ? this.bytes : null
  }

  get recordCount(): number {
    return this.builder?.recordCount ?? this.#recordCount
  }

  /** The number of records that were sent with `enqueue`, and so have no promise. */
  get enqueuedCount(): number {
    let count = 0
    for (const run of this.#runs) if (run instanceof EnqueueRun) count += run.recordCount
    return count
  }

  /**
   * The lowest enqueue index in the batch; Infinity if no record was sent with `enqueue`. A record's enqueue index is
   * its position among all `enqueue` calls of the producer.
   */
  get firstEnqueueIndex(): number {
    for (const run of this.#runs) if (run instanceof EnqueueRun) return run.firstEnqueueIndex
    return Number.POSITIVE_INFINITY
  }

  /** Sets the callbacks of the record appended last. */
  registerCallbacks(timestamp: number, resolve: ResolveAck, reject: RejectAck): void {
    const last = this.#runs.at(-1)
    const run = last instanceof SendRun ? last : this.#addRun(new SendRun(this.recordCount - 1))
    run.add(timestamp, resolve, reject)
  }

  /** Registers the last appended record as the one at `index` of a `sendBatch` call. */
  registerSendBatchRecord(timestamp: number, call: SendBatchCall, index: number): void {
    const last = this.#runs.at(-1)
    const isSameCall = last instanceof SendBatchRun && last.call === call
    const run = isSameCall ? last : this.#addRun(new SendBatchRun(this.recordCount - 1, call))
    run.add(timestamp, index)
  }

  /** Registers the last appended record as sent with `enqueue`, so it has no callback. */
  registerEnqueued(enqueueIndex: number): void {
    const last = this.#runs.at(-1)
    const run = last instanceof EnqueueRun ? last : this.#addRun(new EnqueueRun())
    run.add(enqueueIndex)
  }

  /** Returns the bytes to send, stamped with the identity and sequence. Encodes the batch first if necessary. */
  finish(pool: BuilderPool): Buffer {
    if (this.bytes === null) {
      const builder = this.#takeBuilder()
      this.bytes = builder.buildSync(this.identity === null ? {} : this.#stamp(this.identity))
      pool.release(builder)
    } else if (this.identity !== null) {
      patchProducer(this.bytes, this.#stamp(this.identity))
    }
    return this.bytes
  }

  /** Compresses and encodes in the thread pool, without a stamp. */
  async compress(pool: BuilderPool): Promise<void> {
    const builder = this.#takeBuilder()
    this.isCompressing = true
    try {
      this.bytes = await builder.build()
    } finally {
      this.isCompressing = false
      pool.release(builder)
    }
  }

  /**
   * Replaces this batch with several, which keep its sequence numbers. This batch then counts as settled,
   * and none of its callbacks is called.
   *
   * @param ends the exclusive end of each part as a record index, ascending. The last is the number of records.
   */
  split(ends: readonly number[], pool: BuilderPool): ProducerBatch[] {
    const { bytes, recordCount } = this
    invariant(bytes !== null && !this.done, 'only a batch that was sent and is not settled may be split')
    invariant(ends.at(-1) === recordCount, 'a split must cover the whole batch')
    const records = decodeBatchSync(bytes)
    const parts: ProducerBatch[] = []
    for (const [index, end] of ends.entries()) {
      const start = ends[index - 1] ?? 0
      invariant(start < end, 'a split must not leave a batch empty')
      const part = this.#createPart(start / recordCount, (end - start) / recordCount, pool)
      for (let record = start; record < end; record++) part.builder!.append(records.next()!)
      part.#takeRuns(this.#runs, start, end)
      part.reservedBytes =
        proportionOf(this.reservedBytes, end, recordCount) - proportionOf(this.reservedBytes, start, recordCount)
      if (this.identity !== null) part.baseSequence = addSequence(this.baseSequence, start)
      parts.push(part)
    }
    this.done = true
    this.bytes = null
    return parts
  }

  /** Removes the stamp, so that the batch is sent as a new one. Allowed only if no attempt has written it. */
  unstamp(): void {
    this.identity = null
    this.baseSequence = -1
    this.mayBeWritten = false
  }

  acknowledge(ack: BatchAck): void {
    for (const run of this.#settle()) run.acknowledge(this.topic, this.partition, ack)
  }

  fail(error: StratalogError): void {
    for (const run of this.#settle()) run.fail(error)
  }

  #addRun<Run extends DeliveryRun>(run: Run): Run {
    this.#runs.push(run)
    return run
  }

  #createPart(startFraction: number, spanFraction: number, pool: BuilderPool): ProducerBatch {
    const ordinal = this.ordinal + startFraction * this.#ordinalSpan
    const part = new ProducerBatch(this.topic, this.partition, ordinal, this.createdMs, pool.acquire())
    part.#ordinalSpan = spanFraction * this.#ordinalSpan
    part.identity = this.identity
    part.mayBeWritten = this.mayBeWritten
    part.lastError = this.lastError
    return part
  }

  /** Takes over the callbacks of the records [start, end) from `runs`, the runs of the batch being split. */
  #takeRuns(runs: readonly DeliveryRun[], start: number, end: number): void {
    let runStart = 0
    for (const run of runs) {
      const runEnd = runStart + run.recordCount
      const from = Math.max(start, runStart)
      const to = Math.min(end, runEnd)
      if (from < to) this.#runs.push(run.slice(from - runStart, to - runStart, from - start))
      runStart = runEnd
    }
  }

  /**
   * Settles the batch and drops its references. A batch in V8's old generation would otherwise keep its promises alive
   * until the next full garbage collection.
   */
  #settle(): DeliveryRun[] {
    invariant(!this.done, 'a batch was settled twice')
    const runs = this.#runs
    this.done = true
    this.bytes = null
    this.#runs = []
    return runs
  }

  #takeBuilder(): RecordBatchBuilder {
    const builder = this.builder
    invariant(builder !== null, 'the batch is already encoded')
    this.#recordCount = builder.recordCount
    this.builder = null
    return builder
  }

  #stamp({ producerId, producerEpoch, transactional = false }: ProducerIdentity): ProducerStamp {
    return { producerId, producerEpoch, baseSequence: this.baseSequence, transactional }
  }
}

/** Returns the proportional share of `total` for `count` of `totalCount` records; exactly `total` for all of them. */
function proportionOf(total: number, count: number, totalCount: number): number {
  return Math.floor((total * count) / totalCount)
}
