/**
 * Batches records for client libraries that do no batching themselves, following the rules of Kafka's own producer.
 *
 * Records are batched per partition. A batch is ready when it is full or its linger time has passed. A request to a
 * broker carries the oldest ready batch of every partition that the broker leads. While a broker is at its limit of
 * requests in flight, new records join the waiting batches.
 */
import type { Batching, LoadRecord, Writer } from './client.ts'
import { UnacknowledgedBytes } from './unacknowledged-bytes.ts'

export type PartitionedRecord = LoadRecord & { readonly partition: number }

export interface RequestWriterOptions {
  readonly batching: Batching
  /** The leader of each partition. After a change of leader the library finds the new one by itself. */
  readonly leaders: readonly number[]
  /** Requests in flight per broker. Defaults to 1, the limit of the idempotent producers in Node's Kafka libraries. */
  readonly inFlightRequestsMax?: number
  readonly partitionOfKey: (key: Buffer | null) => number
  readonly sendRequest: (records: readonly PartitionedRecord[]) => Promise<void>
  readonly close: () => Promise<void>
}

interface Batch {
  readonly records: PartitionedRecord[]
  bytes: number
  readyAtMs: number
  /**
   * Callbacks of individually awaited records; called with the request's error, or with null when it is acknowledged.
   */
  readonly waiters: ((error: Error | null) => void)[]
}

interface BrokerQueue {
  /** Batches by partition, oldest first; all but the last are full. */
  readonly queues: Map<number, Batch[]>
  inFlightCount: number
  timer: NodeJS.Timeout | null
  /** Whether a send is scheduled for the end of the current tick. */
  isSendScheduled: boolean
}

export class RequestWriter implements Writer {
  readonly #options: RequestWriterOptions
  readonly #inFlightRequestsMax: number
  readonly #brokerQueues = new Map<number, BrokerQueue>()
  readonly #unacknowledged = new UnacknowledgedBytes()
  #isFlushing = false

  constructor(options: RequestWriterOptions) {
    this.#options = options
    this.#inFlightRequestsMax = options.inFlightRequestsMax ?? 1
    for (const leader of options.leaders) {
      this.#brokerQueues.set(leader, { queues: new Map(), inFlightCount: 0, timer: null, isSendScheduled: false })
    }
  }

  enqueue(record: LoadRecord): Promise<void> | undefined {
    this.#unacknowledged.throwIfFailed()
    const { lingerMs } = this.#options.batching
    const { brokerQueue } = this.#add({ ...record, value: Buffer.from(record.value) }, lingerMs)
    if (lingerMs === 0) this.#scheduleSend(brokerQueue)
    else brokerQueue.timer ??= setTimeout(() => this.#onTimer(brokerQueue), lingerMs)
    return this.#unacknowledged.hasCapacity
      ? undefined
      : this.#unacknowledged.waitUntil(() => this.#unacknowledged.hasCapacity)
  }

  async flush(): Promise<void> {
    this.#isFlushing = true
    for (const brokerQueue of this.#brokerQueues.values()) this.#sendNext(brokerQueue)
    await this.#unacknowledged.waitUntil(() => this.#unacknowledged.isEmpty)
    this.#isFlushing = false
  }

  send(record: LoadRecord): Promise<void> {
    const { brokerQueue, batch } = this.#add(record, 0)
    this.#scheduleSend(brokerQueue)
    return new Promise((resolve, reject) => {
      batch.waiters.push((error) => (error === null ? resolve() : reject(error)))
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { timer } of this.#brokerQueues.values()) if (timer !== null) clearTimeout(timer)
    await this.#options.close()
  }

  #add(record: LoadRecord, lingerMs: number): { readonly brokerQueue: BrokerQueue; readonly batch: Batch } {
    const { batching, leaders, partitionOfKey } = this.#options
    const partition = record.partition ?? partitionOfKey(record.key)
    const brokerQueue = this.#brokerQueues.get(leaders[partition]!)!
    const { length } = record.value
    const queue = brokerQueue.queues.get(partition) ?? []
    if (queue.length === 0) brokerQueue.queues.set(partition, queue)
    const readyAtMs = performance.now() + lingerMs
    let batch = queue.at(-1)
    if (batch === undefined || batch.bytes + length > batching.batchBytesMax) {
      batch = { records: [], bytes: 0, readyAtMs, waiters: [] }
      queue.push(batch)
      if (queue.length > 1) this.#scheduleSend(brokerQueue)
    }
    batch.readyAtMs = Math.min(batch.readyAtMs, readyAtMs)
    batch.records.push({ ...record, partition })
    batch.bytes += length
    this.#unacknowledged.add(length)
    return { brokerQueue, batch }
  }

  /** Schedules a send for the end of the current tick, so that the records added in this tick share a request. */
  #scheduleSend(brokerQueue: BrokerQueue): void {
    if (brokerQueue.isSendScheduled || brokerQueue.inFlightCount >= this.#inFlightRequestsMax) return
    brokerQueue.isSendScheduled = true
    queueMicrotask(() => {
      brokerQueue.isSendScheduled = false
      this.#sendNext(brokerQueue)
    })
  }

  #onTimer(brokerQueue: BrokerQueue): void {
    brokerQueue.timer = null
    this.#sendNext(brokerQueue)
  }

  #sendNext(brokerQueue: BrokerQueue): void {
    while (brokerQueue.inFlightCount < this.#inFlightRequestsMax) {
      const batches = this.#takeReady(brokerQueue)
      if (batches.length === 0) {
        this.#startLingerTimer(brokerQueue)
        return
      }
      brokerQueue.inFlightCount++
      const records = batches.length === 1 ? batches[0]!.records : batches.flatMap((batch) => batch.records)
      this.#options.sendRequest(records).then(
        () => this.#onResponse(brokerQueue, batches, null),
        (error: Error) => this.#onResponse(brokerQueue, batches, error),
      )
    }
  }

  /** Removes and returns the oldest batch of each partition, if that batch is ready. */
  #takeReady(brokerQueue: BrokerQueue): Batch[] {
    const nowMs = performance.now()
    const taken: Batch[] = []
    for (const [partition, queue] of brokerQueue.queues) {
      const batch = queue[0]!
      if (queue.length === 1 && batch.readyAtMs > nowMs && !this.#isFlushing) continue
      taken.push(batch)
      queue.shift()
      if (queue.length === 0) brokerQueue.queues.delete(partition)
    }
    return taken
  }

  #startLingerTimer(brokerQueue: BrokerQueue): void {
    if (brokerQueue.queues.size === 0 || brokerQueue.timer !== null) return
    const readyAtMs = Math.min(...[...brokerQueue.queues.values()].map(([batch]) => batch!.readyAtMs))
    brokerQueue.timer = setTimeout(() => this.#onTimer(brokerQueue), Math.max(0, readyAtMs - performance.now()))
  }

  #onResponse(brokerQueue: BrokerQueue, batches: readonly Batch[], error: Error | null): void {
    brokerQueue.inFlightCount--
    for (const { bytes, waiters } of batches) {
      this.#unacknowledged.release(bytes, error)
      for (const onAcknowledged of waiters) onAcknowledged(error)
    }
    this.#sendNext(brokerQueue)
  }
}
