/**
 * The bytes that a fetch stream has on their way out: reserved for reads, gathered for the next message, and written but not yet
 * taken by the network.
 *
 * All of them count against the budget of the connection. A stream over budget still may have one message under way, so that
 * others cannot starve it.
 * Invariant: what was taken from the budget is given back, at the latest when the outbox is closed.
 */
import type { stratalog } from '@stratalog/proto'
import type { PooledMemory } from '../../runtime/buffer-pool.ts'
import type { ByteBudget } from '../../runtime/byte-budget.ts'
import type { OutboundStream } from '../stream-call.ts'

type FetchData = stratalog.v1.FetchData.$Properties

/** Size that messages are filled to, and that a read may always have. */
export const MESSAGE_TARGET_BYTES: number = 1024 * 1024

export class FetchOutbox {
  readonly #call: OutboundStream<stratalog.v1.FetchResponse.$Properties>
  readonly #budget: ByteBudget
  readonly #nowMs: () => number
  #data: FetchData[] = []
  #dataBytes = 0
  /** That the data were read into. */
  #memories: PooledMemory[] = []
  #outstandingBytes = 0
  #isWaiting = false
  #isClosed = false
  #lastProgressMs: number

  constructor(call: OutboundStream<stratalog.v1.FetchResponse.$Properties>, nowMs: () => number) {
    this.#call = call
    this.#budget = call.context.connection.fetchBudget
    this.#nowMs = nowMs
    this.#lastProgressMs = nowMs()
  }

  /** Whether nothing is gathered. */
  get isEmpty(): boolean {
    return this.#data.length === 0
  }

  /** Bytes that a read may have now: more than usual only where the line and the budgets have room for them. */
  get readBytesMax(): number {
    return Math.max(MESSAGE_TARGET_BYTES, Math.min(this.#call.bulkReadBytes ?? 0, this.#budget.pieceBytesMax))
  }

  /** Whether nothing more should be read or sent now. */
  get mustWait(): boolean {
    return this.#outstandingBytes > 0 && this.#budget.isOver
  }

  /** Calls `wake` when other streams have given back enough; the call itself reports this stream's bytes. */
  whenRoom(wake: () => void): void {
    if (this.#isWaiting || !this.#budget.isOver) return
    this.#isWaiting = true
    this.#budget.whenHalf(() => {
      this.#isWaiting = false
      wake()
    })
  }

  /** How long written bytes have lain without any being taken, ms; 0 when there are none. */
  get stalledMs(): number {
    return this.#call.unflushedBytes === 0 ? 0 : this.#nowMs() - this.#lastProgressMs
  }

  /** Gathers an answer. @returns whether there was enough for a message, which is then sent. */
  put(data: FetchData, bytes: number, memory: PooledMemory | null = null): boolean {
    if (this.#isClosed) return false
    this.#data.push(data)
    if (memory !== null) this.#memories.push(memory)
    this.#dataBytes += bytes
    this.take(bytes)
    if (this.#dataBytes < MESSAGE_TARGET_BYTES) return false
    this.send()
    return true
  }

  /** Sends what is gathered. */
  send(): void {
    if (this.#data.length === 0) return
    const data = this.#data
    const bytes = this.#dataBytes
    const memories = this.#memories
    this.#data = []
    this.#dataBytes = 0
    this.#memories = []
    if (this.#call.unflushedBytes === 0) this.#lastProgressMs = this.#nowMs()
    this.#call.write({ data }, bytes, memories)
  }

  /** The network has taken bytes. */
  onFlush(bytes: number): void {
    this.#lastProgressMs = this.#nowMs()
    this.give(bytes)
  }

  /** Reserves bytes for a read. */
  take(bytes: number): void {
    if (this.#isClosed) return
    this.#outstandingBytes += bytes
    this.#budget.take(bytes)
  }

  /** Ends a reservation. */
  give(bytes: number): void {
    if (this.#isClosed) return
    this.#outstandingBytes -= bytes
    this.#budget.give(bytes)
  }

  /** Gives everything back; nothing is sent any more. */
  close(): void {
    this.give(this.#outstandingBytes)
    this.#isClosed = true
    this.#data = []
  }
}
