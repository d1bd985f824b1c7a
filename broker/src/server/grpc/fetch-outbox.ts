/**
 * Accounts for the outgoing bytes of a fetch stream: reserved for reads, buffered for the next message, and written but
 * not yet flushed.
 *
 * All of them count against the connection's budget. A stream over budget may still have one message in flight, so that
 * other streams of the connection cannot starve it. Each read also reserves fetch memory, the broker-wide budget for
 * reads. The outbox holds that reservation until the bytes are flushed.
 * Invariant: budget and fetch memory are released no later than when the outbox closes.
 */
import type { stratalog } from '@stratalog/proto'
import type { PooledMemory } from '../../runtime/buffer-pool.ts'
import type { ByteBudget } from '../../runtime/byte-budget.ts'
import type { FetchMemory, Reservation } from '../../runtime/fetch-memory.ts'
import type { OutboundStream } from '../stream-call.ts'

type FetchData = stratalog.v1.FetchData.$Properties

/** Target size of a message. */
export const MESSAGE_TARGET_BYTES: number = 1024 * 1024

/** The fetch memory reservation and the pooled buffer that hold the batches of one read. */
export interface HeldMemory {
  readonly reservation: Reservation
  readonly pooled: PooledMemory | null
}

export class FetchOutbox {
  readonly #call: OutboundStream<stratalog.v1.FetchResponse.$Properties>
  readonly #budget: ByteBudget
  readonly #fetchMemory: FetchMemory
  /** Reservations in send order. Each is released once `#totalFlushedBytes` reaches its `endBytes`. */
  readonly #reservations: Array<{ readonly reservation: Reservation; readonly endBytes: number }> = []
  #totalEnqueuedBytes = 0
  #totalFlushedBytes = 0
  readonly #nowMs: () => number
  #buffered: FetchData[] = []
  #bufferedBytes = 0
  /** The pooled buffers that hold the data. */
  #memories: PooledMemory[] = []
  #outstandingBytes = 0
  #isWaitingForBudget = false
  #isClosed = false
  #lastProgressMs: number

  constructor(call: OutboundStream<stratalog.v1.FetchResponse.$Properties>, nowMs: () => number) {
    this.#call = call
    this.#budget = call.context.connection.fetchBudget
    this.#fetchMemory = call.context.connection.fetchAccount.memory
    this.#nowMs = nowMs
    this.#lastProgressMs = nowMs()
  }

  /** Whether nothing is buffered. */
  get isEmpty(): boolean {
    return this.#buffered.length === 0
  }

  /** Maximum size of the next read. It exceeds the usual size only if the link and the budgets allow it. */
  get readBytesMax(): number {
    const bulkBytes = Math.min(this.#call.bulkReadBytes ?? 0, Math.floor(1.5 * this.#budget.limitBytes))
    return Math.min(Math.max(MESSAGE_TARGET_BYTES, bulkBytes), this.#fetchMemory.responseBytesMax)
  }

  /** Whether the connection has too many unsent bytes for anything more to be sent. */
  get isFull(): boolean {
    return this.#outstandingBytes > 0 && this.#budget.isExhausted
  }

  /** Whether nothing more should be read now. Under memory pressure a stream is limited to one read at a time. */
  get mustWait(): boolean {
    return this.isFull || (this.#outstandingBytes > 0 && this.#fetchMemory.isUnderPressure)
  }

  /** Calls `wake` when other streams have released enough budget. This stream's own flushes go to {@link onFlush}. */
  whenBudgetAvailable(wake: () => void): void {
    if (this.#isWaitingForBudget || !this.#budget.isExhausted) return
    this.#isWaitingForBudget = true
    this.#budget.onHalfFree(() => {
      this.#isWaitingForBudget = false
      wake()
    })
  }

  /** How long written bytes have been waiting without any flush, in ms; 0 if there are none. */
  get stalledMs(): number {
    return this.#call.unflushedBytes === 0 ? 0 : this.#nowMs() - this.#lastProgressMs
  }

  /**
   * Buffers a response and takes ownership of its batches' memory.
   * @returns whether the buffered responses reached the target message size and were sent.
   */
  put(data: FetchData, bytes: number, held: HeldMemory | null = null): boolean {
    if (this.#isClosed) {
      held?.reservation.release()
      return false
    }
    this.#buffered.push(data)
    this.#totalEnqueuedBytes += bytes
    if (held !== null) {
      const { reservation, pooled } = held
      if (pooled !== null) this.#memories.push(pooled)
      reservation.markSending()
      this.#reservations.push({ reservation, endBytes: this.#totalEnqueuedBytes })
    }
    this.#bufferedBytes += bytes
    this.reserve(bytes)
    if (this.#bufferedBytes < MESSAGE_TARGET_BYTES) return false
    this.send()
    return true
  }

  /** Sends the buffered responses. */
  send(): void {
    if (this.#buffered.length === 0) return
    const data = this.#buffered
    const bytes = this.#bufferedBytes
    const memories = this.#memories
    this.#buffered = []
    this.#bufferedBytes = 0
    this.#memories = []
    if (this.#call.unflushedBytes === 0) this.#lastProgressMs = this.#nowMs()
    this.#call.write({ data }, bytes, memories)
  }

  /** Called when bytes were flushed to the network. */
  onFlush(bytes: number): void {
    this.#lastProgressMs = this.#nowMs()
    this.#totalFlushedBytes += bytes
    while (this.#reservations.length > 0 && this.#reservations[0]!.endBytes <= this.#totalFlushedBytes) {
      this.#reservations.shift()!.reservation.release()
    }
    this.release(bytes)
  }

  /** Reserves bytes for a read. */
  reserve(bytes: number): void {
    if (this.#isClosed) return
    this.#outstandingBytes += bytes
    this.#budget.acquire(bytes)
  }

  /** Releases reserved bytes. */
  release(bytes: number): void {
    if (this.#isClosed) return
    this.#outstandingBytes -= bytes
    this.#budget.release(bytes)
  }

  /** Releases everything and stops sending. */
  close(): void {
    this.release(this.#outstandingBytes)
    this.#isClosed = true
    for (const { reservation } of this.#reservations.splice(0)) reservation.release()
    this.#buffered = []
  }
}
