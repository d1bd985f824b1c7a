/**
 * Appends records to the log of a coordinator partition and reports when they are committed, for one term.
 *
 * A batch has a fixed cost on every replica. So while one batch is being committed, further requests accumulate in the
 * next, for at most {@link LINGER_MS_MAX}. Clients that have just received a response are likely to send again. To
 * include their requests, the next batch lingers for half the duration of the last commit. With a single caller there
 * is no linger.
 *
 * After a batch fails, nothing more is appended and all waiting requests fail with its error. This class applies no
 * backpressure, so the caller must keep {@link pendingBytes} bounded.
 */
import { StratalogError } from '@stratalog/proto'
import { estimateRecordBytes, RecordBatchBuilder } from '@stratalog/proto/records'
import type { ReplicatedLog } from '../replication/replicated-log.ts'
import type { Clock } from '../runtime/clock.ts'
import type { EncodedRecord } from './consumer-groups/record-codec.ts'

/** A batch is closed at this size; a larger record gets a batch of its own. */
const BATCH_BYTES_MAX = 1024 * 1024
/** The size limit for records that must stay in one batch. It is just below the log's `max.message.bytes`. */
const INDIVISIBLE_BYTES_MAX = 8 * 1024 * 1024 - 8192
/** Maximum batches in flight. Several are needed on links where a commit takes longer than the batching delay. */
const IN_FLIGHT_COUNT_MAX = 4
const LINGER_MS_MAX = 100
const INITIAL_BYTES = 4096

interface OpenBatch {
  readonly builder: RecordBatchBuilder
  readonly commit: Promise<void>
  readonly resolve: () => void
  readonly reject: (error: StratalogError) => void
  requestCount: number
  flushedAtMs: number
}

export class RecordAppender<Record> {
  readonly #log: ReplicatedLog
  readonly #encode: (record: Record) => EncodedRecord
  readonly #clock: Clock
  readonly #onFailed: (error: StratalogError) => void
  readonly #inFlight = new Set<OpenBatch>()
  #openBatch: OpenBatch | null = null
  #isFlushDeferred = false
  /** The number of requests that the next batch waits for, until {@link #lingerDeadlineMs}. */
  #expectedRequestCount = 1
  /** The time after which the open batch stops waiting for more requests. */
  #lingerDeadlineMs = 0
  #cancelTimer: (() => void) | null = null
  #lastCommit: Promise<void> = Promise.resolve()
  #pendingBytes = 0
  #failure: StratalogError | null = null

  /** @param onFailed called once, when a batch was rejected or its outcome is unknown. */
  constructor(
    log: ReplicatedLog,
    encode: (record: Record) => EncodedRecord,
    clock: Clock,
    onFailed: (error: StratalogError) => void,
  ) {
    this.#log = log
    this.#encode = encode
    this.#clock = clock
    this.#onFailed = onFailed
  }

  get pendingBytes(): number {
    return this.#pendingBytes + (this.#openBatch?.builder.sizeBytes ?? 0)
  }

  /**
   * Appends records. They are committed atomically unless they exceed the batch size.
   * @param records may be empty.
   * @param isIndivisible whether to keep them in one batch above that size too, up to {@link INDIVISIBLE_BYTES_MAX}.
   * @returns a promise that resolves when they and all earlier records are committed, and rejects if the commit fails
   * or its outcome is unknown.
   */
  append(records: readonly Record[], isIndivisible = false): Promise<void> {
    if (this.#failure !== null) return Promise.reject(this.#failure)
    const encoded = records.map((record) => this.#encode(record))
    const sizeBytes = encoded.reduce((sum, { key, value }) => sum + estimateRecordBytes(key, value), 0)
    if (this.#openBatch !== null && this.#openBatch.builder.sizeBytes + sizeBytes > BATCH_BYTES_MAX) this.#flush()
    const bytesMax = isIndivisible && sizeBytes <= INDIVISIBLE_BYTES_MAX ? Number.POSITIVE_INFINITY : BATCH_BYTES_MAX
    for (const record of encoded) this.#add(record, bytesMax)
    if (this.#failure !== null) return Promise.reject(this.#failure)
    const commit = this.#openBatch?.commit ?? this.#lastCommit
    if (records.length > 0 && !this.#isFlushDeferred) this.#onRequest()
    return commit
  }

  /** Groups the records appended until the returned function is called into one commit, unless they exceed a batch. */
  deferFlush(): () => void {
    this.#isFlushDeferred = true
    return () => {
      this.#isFlushDeferred = false
      if (this.#openBatch !== null) this.#onRequest()
    }
  }

  /** Fails the waiting requests with `error`. */
  end(error: StratalogError): void {
    if (this.#failure !== null) return
    this.#failure = error
    this.#cancelTimer?.()
    for (const { reject } of this.#inFlight) reject(error)
    this.#openBatch?.reject(error)
    this.#inFlight.clear()
    this.#openBatch = null
    this.#pendingBytes = 0
  }

  #add({ key, value }: EncodedRecord, bytesMax: number): void {
    const sizeBytes = estimateRecordBytes(key, value)
    if (this.#openBatch !== null && this.#openBatch.builder.sizeBytes + sizeBytes > bytesMax) this.#flush()
    this.#openBatch ??= createBatch()
    this.#openBatch.builder.append({ key, value, timestamp: this.#clock.nowMs() })
  }

  #onRequest(): void {
    if (this.#openBatch !== null) this.#openBatch.requestCount++
    this.#maybeFlush()
  }

  #maybeFlush(): void {
    if (this.#openBatch === null || this.#inFlight.size >= IN_FLIGHT_COUNT_MAX) return
    const isComplete = this.#inFlight.size === 0 && this.#openBatch.requestCount >= this.#expectedRequestCount
    const waitMs = this.#lingerDeadlineMs - this.#clock.monotonicMs()
    if (isComplete || waitMs <= 0) this.#flush()
    else {
      this.#cancelTimer ??= this.#clock.schedule(Math.ceil(waitMs), () => {
        this.#cancelTimer = null
        this.#maybeFlush()
      })
    }
  }

  #flush(): void {
    const batch = this.#openBatch
    if (batch === null || this.#failure !== null) return
    this.#openBatch = null
    this.#cancelTimer?.()
    this.#cancelTimer = null
    batch.flushedAtMs = this.#clock.monotonicMs()
    this.#lingerDeadlineMs = batch.flushedAtMs + LINGER_MS_MAX
    this.#lastCommit = batch.commit
    this.#inFlight.add(batch)
    const bytes = batch.builder.buildSync()
    const sizeBytes = bytes.length
    this.#pendingBytes += sizeBytes
    this.#log.append(bytes).committed.then(
      () => this.#onCommitted(batch, sizeBytes),
      (error: unknown) => this.#fail(error),
    )
  }

  #onCommitted(batch: OpenBatch, sizeBytes: number): void {
    if (this.#failure !== null) return
    this.#inFlight.delete(batch)
    this.#pendingBytes -= sizeBytes
    batch.resolve()
    const nowMs = this.#clock.monotonicMs()
    this.#expectedRequestCount = batch.requestCount
    if (this.#inFlight.size === 0)
      this.#lingerDeadlineMs = Math.min(this.#lingerDeadlineMs, nowMs + (nowMs - batch.flushedAtMs) / 2)
    this.#cancelTimer?.()
    this.#cancelTimer = null
    this.#maybeFlush()
  }

  #fail(error: unknown): void {
    if (this.#failure !== null) return
    const failure =
      error instanceof StratalogError ? error : new StratalogError('STORAGE_ERROR', undefined, { cause: error })
    this.end(failure)
    this.#onFailed(failure)
  }
}

function createBatch(): OpenBatch {
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  // Avoids an unhandled rejection, because no request awaits the records that a timer produces.
  promise.catch(() => undefined)
  return {
    builder: new RecordBatchBuilder({ initialBytes: INITIAL_BYTES }),
    commit: promise,
    resolve,
    reject,
    requestCount: 0,
    flushedAtMs: 0,
  }
}
