/**
 * Batches records for client libraries that do no batching themselves, following the rules of Kafka's own producer.
 *
 * Records are batched per partition. A batch is ready when it is full or its linger time has passed. A request to a
 * broker carries the oldest ready batch of every partition that the broker leads. While a broker is at its limit of
 * requests in flight, new records join the waiting batches.
 */
import type { Batching, LoadRecord, Writer } from './client.ts'
import { UnacknowledgedBytes } from './unacknowledged-bytes.ts'

export type PlacedRecord = LoadRecord & { readonly partition: number }

export interface RequestWriterOptions {
  readonly batching: Batching
  /** The leader of each partition. After a change of leader the library finds the new one by itself. */
  readonly leaders: readonly number[]
  /** Requests in flight per broker. Defaults to 1, the limit of the idempotent producers in Node's Kafka libraries. */
  readonly requestsMax?: number
  readonly partitionOfKey: (key: Buffer | null) => number
  readonly sendRequest: (records: readonly PlacedRecord[]) => Promise<void>
  readonly close: () => Promise<void>
}

interface Batch {
  readonly records: PlacedRecord[]
  bytes: number
  readyAtMs: number
  /**
   * Callbacks of individually awaited records; called with the request's error, or with null when it is acknowledged.
   */
  readonly waiters: ((error: Error | null) => void)[]
}

interface Lane {
  /** Batches by partition, oldest first; all but the last are full. */
  readonly queues: Map<number, Batch[]>
  requestCount: number
  timer: NodeJS.Timeout | null
  /** Whether ready batches are sent at the end of the current tick. */
  isWoken: boolean
}

export class RequestWriter implements Writer {
  readonly #options: RequestWriterOptions
  readonly #requestsMax: number
  readonly #lanes = new Map<number, Lane>()
  readonly #unacknowledged = new UnacknowledgedBytes()
  #isFlushing = false

  constructor(options: RequestWriterOptions) {
    this.#options = options
    this.#requestsMax = options.requestsMax ?? 1
    for (const leader of options.leaders) {
      this.#lanes.set(leader, { queues: new Map(), requestCount: 0, timer: null, isWoken: false })
    }
  }

  enqueue(record: LoadRecord): Promise<void> | undefined {
    this.#unacknowledged.throwIfFailed()
    const { lingerMs } = this.#options.batching
    const { lane } = this.#add({ ...record, value: Buffer.from(record.value) }, lingerMs)
    if (lingerMs === 0) this.#wake(lane)
    else lane.timer ??= setTimeout(() => this.#onTimer(lane), lingerMs)
    return this.#unacknowledged.hasCapacity
      ? undefined
      : this.#unacknowledged.until(() => this.#unacknowledged.hasCapacity)
  }

  async flush(): Promise<void> {
    this.#isFlushing = true
    for (const lane of this.#lanes.values()) this.#sendNext(lane)
    await this.#unacknowledged.until(() => this.#unacknowledged.isEmpty)
    this.#isFlushing = false
  }

  send(record: LoadRecord): Promise<void> {
    const { lane, batch } = this.#add(record, 0)
    this.#wake(lane)
    return new Promise((resolve, reject) => {
      batch.waiters.push((error) => (error === null ? resolve() : reject(error)))
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { timer } of this.#lanes.values()) if (timer !== null) clearTimeout(timer)
    await this.#options.close()
  }

  #add(record: LoadRecord, lingerMs: number): { readonly lane: Lane; readonly batch: Batch } {
    const { batching, leaders, partitionOfKey } = this.#options
    const partition = record.partition ?? partitionOfKey(record.key)
    const lane = this.#lanes.get(leaders[partition]!)!
    const { length } = record.value
    const queue = lane.queues.get(partition) ?? []
    if (queue.length === 0) lane.queues.set(partition, queue)
    const readyAtMs = performance.now() + lingerMs
    let batch = queue.at(-1)
    if (batch === undefined || batch.bytes + length > batching.batchBytesMax) {
      batch = { records: [], bytes: 0, readyAtMs, waiters: [] }
      queue.push(batch)
      if (queue.length > 1) this.#wake(lane)
    }
    batch.readyAtMs = Math.min(batch.readyAtMs, readyAtMs)
    batch.records.push({ ...record, partition })
    batch.bytes += length
    this.#unacknowledged.add(length)
    return { lane, batch }
  }

  /** Schedules a send for the end of the current tick, so that the records added in this tick share a request. */
  #wake(lane: Lane): void {
    if (lane.isWoken || lane.requestCount >= this.#requestsMax) return
    lane.isWoken = true
    queueMicrotask(() => {
      lane.isWoken = false
      this.#sendNext(lane)
    })
  }

  #onTimer(lane: Lane): void {
    lane.timer = null
    this.#sendNext(lane)
  }

  #sendNext(lane: Lane): void {
    while (lane.requestCount < this.#requestsMax) {
      const batches = this.#takeReady(lane)
      if (batches.length === 0) {
        this.#sendLater(lane)
        return
      }
      lane.requestCount++
      const records = batches.length === 1 ? batches[0]!.records : batches.flatMap((batch) => batch.records)
      this.#options.sendRequest(records).then(
        () => this.#onAcknowledged(lane, batches, null),
        (error: Error) => this.#onAcknowledged(lane, batches, error),
      )
    }
  }

  /** Removes and returns the oldest batch of each partition, if that batch is ready. */
  #takeReady(lane: Lane): Batch[] {
    const nowMs = performance.now()
    const taken: Batch[] = []
    for (const [partition, queue] of lane.queues) {
      const batch = queue[0]!
      if (queue.length === 1 && batch.readyAtMs > nowMs && !this.#isFlushing) continue
      taken.push(batch)
      queue.shift()
      if (queue.length === 0) lane.queues.delete(partition)
    }
    return taken
  }

  #sendLater(lane: Lane): void {
    if (lane.queues.size === 0 || lane.timer !== null) return
    const readyAtMs = Math.min(...[...lane.queues.values()].map(([batch]) => batch!.readyAtMs))
    lane.timer = setTimeout(() => this.#onTimer(lane), Math.max(0, readyAtMs - performance.now()))
  }

  #onAcknowledged(lane: Lane, batches: readonly Batch[], error: Error | null): void {
    lane.requestCount--
    for (const { bytes, waiters } of batches) {
      this.#unacknowledged.acknowledged(bytes, error)
      for (const onAcknowledged of waiters) onAcknowledged(error)
    }
    this.#sendNext(lane)
  }
}
