/**
 * Tracks the callers that wait for a batch to be acknowledged. Consecutive records that were sent by the same method
 * (`send`, `sendBatch` or `enqueue`) form a run. They share one run object, so the only allocation per record is its
 * promise.
 *
 * Invariant: the batch calls `acknowledge` or `fail` exactly once on each of its runs.
 */
import { invariant, StratalogError } from '@stratalog/proto'
import { type BatchAck, type RecordAck, SendBatchError } from './record-ack.ts'

export interface DeliveryRun {
  readonly recordCount: number
  /**
   * Returns a new run with the records `[start, end)`.
   * @param firstOffsetDelta the offset delta of the new run's first record in its batch.
   */
  slice(start: number, end: number, firstOffsetDelta: number): DeliveryRun
  acknowledge(topic: string, partition: number, ack: BatchAck): void
  fail(error: StratalogError): void
}

export type ResolveAck = (ack: RecordAck) => void
export type RejectAck = (error: StratalogError) => void

/** Records sent with `send`, each with its own promise. */
export class SendRun implements DeliveryRun {
  readonly #firstOffsetDelta: number
  readonly #resolves: ResolveAck[] = []
  readonly #rejects: RejectAck[] = []
  readonly #timestamps: number[] = []

  constructor(firstOffsetDelta: number) {
    this.#firstOffsetDelta = firstOffsetDelta
  }

  get recordCount(): number {
    return this.#resolves.length
  }

  add(timestamp: number, resolve: ResolveAck, reject: RejectAck): void {
    this.#timestamps.push(timestamp)
    this.#resolves.push(resolve)
    this.#rejects.push(reject)
  }

  slice(start: number, end: number, firstOffsetDelta: number): SendRun {
    const run = new SendRun(firstOffsetDelta)
    for (let index = start; index < end; index++) {
      run.add(this.#timestamps[index]!, this.#resolves[index]!, this.#rejects[index]!)
    }
    return run
  }

  acknowledge(topic: string, partition: number, ack: BatchAck): void {
    for (let index = 0; index < this.#resolves.length; index++) {
      this.#resolves[index]!(recordAck(topic, partition, ack, this.#firstOffsetDelta + index, this.#timestamps[index]!))
    }
  }

  fail(error: StratalogError): void {
    for (const reject of this.#rejects) reject(error)
  }
}

/** Records of one `sendBatch` call. */
export class SendBatchRun implements DeliveryRun {
  readonly call: SendBatchCall
  readonly #firstOffsetDelta: number
  readonly #indexes: number[] = []
  readonly #timestamps: number[] = []

  constructor(firstOffsetDelta: number, call: SendBatchCall) {
    this.#firstOffsetDelta = firstOffsetDelta
    this.call = call
  }

  get recordCount(): number {
    return this.#indexes.length
  }

  /** @param index the record's index in the array passed to `sendBatch`. */
  add(timestamp: number, index: number): void {
    this.#timestamps.push(timestamp)
    this.#indexes.push(index)
  }

  slice(start: number, end: number, firstOffsetDelta: number): SendBatchRun {
    const run = new SendBatchRun(firstOffsetDelta, this.call)
    for (let at = start; at < end; at++) run.add(this.#timestamps[at]!, this.#indexes[at]!)
    return run
  }

  acknowledge(topic: string, partition: number, ack: BatchAck): void {
    for (let at = 0; at < this.#indexes.length; at++) {
      const timestamp = this.#timestamps[at]!
      this.call.setResult(this.#indexes[at]!, recordAck(topic, partition, ack, this.#firstOffsetDelta + at, timestamp))
    }
  }

  fail(error: StratalogError): void {
    for (const index of this.#indexes) this.call.setResult(index, error)
  }
}

/** Records sent with `enqueue`, which no caller awaits. Only their indexes are kept (see EnqueuedRecords). */
export class EnqueueRun implements DeliveryRun {
  recordCount = 0
  /** The ranges of consecutive record indexes, as a flat array: first index, count, first index, count, ... */
  readonly #ranges: number[] = []

  get firstEnqueueIndex(): number {
    return this.#ranges[0] ?? Number.POSITIVE_INFINITY
  }

  /** Adds `count` records, with consecutive indexes from `index` on. */
  add(index: number, count = 1): void {
    const ranges = this.#ranges
    const last = ranges.length - 2
    if (last >= 0 && ranges[last]! + ranges[last + 1]! === index) ranges[last + 1]! += count
    else ranges.push(index, count)
    this.recordCount += count
  }

  slice(start: number, end: number): EnqueueRun {
    const run = new EnqueueRun()
    let precedingCount = 0
    for (let at = 0; at < this.#ranges.length; at += 2) {
      const count = this.#ranges[at + 1]!
      const from = Math.max(start - precedingCount, 0)
      const to = Math.min(end - precedingCount, count)
      if (from < to) run.add(this.#ranges[at]! + from, to - from)
      precedingCount += count
    }
    return run
  }

  acknowledge(): void {}

  fail(): void {}
}

/** One `sendBatch` call. Its promise settles when all of its records have a result. */
export class SendBatchCall {
  readonly promise: Promise<RecordAck[]>
  readonly #results: (RecordAck | StratalogError)[]
  #unsettledCount: number
  #hasFailure = false
  readonly #outcome = Promise.withResolvers<RecordAck[]>()

  constructor(recordCount: number) {
    this.#results = new Array(recordCount)
    this.#unsettledCount = recordCount
    this.promise = this.#outcome.promise
    if (recordCount === 0) this.#outcome.resolve([])
  }

  setResult(index: number, result: RecordAck | StratalogError): void {
    invariant(this.#results[index] === undefined, 'a record was settled twice')
    this.#results[index] = result
    if (result instanceof StratalogError) this.#hasFailure = true
    this.#unsettledCount--
    if (this.#unsettledCount > 0) return
    if (!this.#hasFailure) {
      this.#outcome.resolve(this.#results as RecordAck[])
      return
    }
    const failures = this.#results.filter((one) => one instanceof StratalogError)
    this.#outcome.reject(new SendBatchError(this.#results, failures))
  }
}

function recordAck(topic: string, partition: number, ack: BatchAck, delta: number, timestamp: number): RecordAck {
  return {
    topic,
    partition,
    offset: ack.baseOffset < 0 ? -1 : ack.baseOffset + delta,
    timestamp: ack.logAppendTimeMs < 0 ? timestamp : ack.logAppendTimeMs,
    durability: ack.durability,
    leaderEpoch: ack.leaderEpoch,
    duplicate: ack.duplicate,
  }
}
