/**
 * The records that wait for an asynchronous serializer, and the later records of their topics. They have reserved
 * buffer memory for their estimated size.
 *
 * Invariant: the records of a topic leave in the order in which they were added.
 */
import { asStratalogError } from '@stratalog/proto'
import type { BufferMemory } from './buffer-memory.ts'
import type { RecordPreparer } from './record-preparer.ts'
import type { TopicBuffer, WaitingRecord } from './topic-buffer.ts'

export interface PendingRecordsOptions {
  readonly preparer: Pick<RecordPreparer<unknown, unknown>, 'complete' | 'outage'>
  readonly memory: BufferMemory
  /** The clock that the records' `acceptedMs` refers to. */
  readonly now: () => number
  /** Aborts when the producer has closed. Its reason fails the remaining records. */
  readonly closed: AbortSignal
  readonly deliveryTimeoutMs: number
  /** Resolves when the records that are in batches now have succeeded or failed. */
  readonly flushBatches: () => Promise<void>
}

/**
 * A record that turns out larger than estimated cannot wait for buffer space, because the records behind it may have
 * reserved all of it. The buffer may therefore exceed its capacity by this factor, and is then flushed.
 */
const OVERDRAFT_FACTOR = 1.1

export class PendingRecords {
  readonly #options: PendingRecordsOptions
  /** For each topic, a promise that resolves when its last record has left. */
  readonly #lastByTopic = new Map<TopicBuffer, Promise<void>>()
  /** The first record of each topic. */
  readonly #current = new Set<WaitingRecord>()

  constructor(options: PendingRecordsOptions) {
    this.#options = options
  }

  /** @param append called when the record is complete, and all earlier records of its topic have left. */
  add(topic: TopicBuffer, waiting: WaitingRecord, append: () => void): void {
    topic.pendingCount++
    const earlier = this.#lastByTopic.get(topic) ?? Promise.resolve()
    this.#lastByTopic.set(
      topic,
      earlier.then(() => this.#process(topic, waiting, append)),
    )
  }

  /** Resolves when the records that are waiting now have been appended or have failed. */
  async whenDone(): Promise<void> {
    await Promise.all(this.#lastByTopic.values())
  }

  /** How long the oldest record has waited for an unavailable registry, in ms; 0 if there is no outage. */
  unresponsiveMs(): number {
    const { preparer, now } = this.#options
    if (preparer.outage === null) return 0
    return Math.max(0, ...Array.from(this.#current, ({ record }) => now() - record.acceptedMs))
  }

  /** Never rejects. */
  async #process(topic: TopicBuffer, waiting: WaitingRecord, append: () => void): Promise<void> {
    const { preparer, memory, now, closed, deliveryTimeoutMs, flushBatches } = this.#options
    const { record } = waiting
    let reservedBytes = record.recordBytes
    this.#current.add(waiting)
    try {
      if (record.pending !== undefined) {
        await preparer.complete(topic.name, record, closed, record.acceptedMs + deliveryTimeoutMs - now())
        if (memory.usedBytes > memory.capacityBytes * OVERDRAFT_FACTOR) await flushBatches()
        memory.resize(reservedBytes, record.recordBytes)
        reservedBytes = record.recordBytes
      }
      if (closed.aborted) throw closed.reason
      append()
    } catch (error) {
      waiting.onFailed(asStratalogError(error))
      memory.release(reservedBytes)
    } finally {
      this.#current.delete(waiting)
      if (--topic.pendingCount === 0) this.#lastByTopic.delete(topic)
    }
  }
}
