/**
 * Flow control for the messages in flight to one broker. Derives the send window, the batch size and the expected
 * response time from the rate at which earlier messages were acknowledged.
 *
 * A *message* is one request on the produce stream, and contains one or more batches. A response for any of its batches
 * shows that the whole message has arrived. The measured rate is kept when the stream is replaced, because the network
 * link is the same. `LinkRate` measures that link.
 */
import { INITIAL_IN_FLIGHT_BYTES, type InFlightMessage, LinkRate } from '@stratalog/proto'

/** A message is written once it reaches this size. Its last batch may make it larger. */
const MESSAGE_BYTES = 1024 * 1024
/**
 * With this many messages in flight, another message would only queue at the broker. Kafka's producer has the same
 * limit.
 */
const BUSY_MESSAGE_COUNT = 5
/**
 * The batch size limit never drops below this. In smaller batches, headers would take half of the bytes. Each batch
 * also costs a write on every replica.
 */
const BATCH_BYTES_MIN = 16 * 1024

/** The batch size limit for one broker. It adapts to the throughput of the network link. */
export interface BatchSizeLimit {
  readonly batchBytesMax: number
}

export const INITIAL_BATCH_SIZE_LIMIT: BatchSizeLimit = { batchBytesMax: INITIAL_IN_FLIGHT_BYTES }

export class SendWindow implements BatchSizeLimit {
  batchBytesMax: number = INITIAL_IN_FLIGHT_BYTES
  readonly #linkRate = new LinkRate()
  readonly #inFlight = new Map<object, InFlightMessage>()

  /** Whether the broker has enough messages pending that batches should grow instead of being sent immediately. */
  get isBusy(): boolean {
    return this.#inFlight.size >= BUSY_MESSAGE_COUNT
  }

  /** The size at which a message is written, even if more batches are ready. */
  get messageBytes(): number {
    return Math.min(MESSAGE_BYTES, this.#linkRate.messageBytes)
  }

  /** Expected transfer time of the data in flight, in ms. */
  get expectedTransferMs(): number {
    return this.#linkRate.expectedMs
  }

  /**
   * Whether the window allows more data.
   * @param pendingBytes size of the message that is not written yet.
   */
  hasCapacity(pendingBytes: number): boolean {
    const { inFlightBytes, boundBytes } = this.#linkRate
    return inFlightBytes + pendingBytes < boundBytes
  }

  onSent(message: object, bytes: number, nowMs: number): void {
    this.#inFlight.set(message, this.#linkRate.sent(bytes, nowMs))
  }

  onAcknowledged(message: object, nowMs: number): void {
    const transfer = this.#inFlight.get(message)
    if (transfer === undefined) return
    this.#inFlight.delete(message)
    this.#linkRate.delivered(transfer, nowMs)
    this.batchBytesMax = Math.max(BATCH_BYTES_MIN, Math.floor(this.#linkRate.messageBytes))
  }

  abandon(message: object): void {
    const transfer = this.#inFlight.get(message)
    if (transfer === undefined) return
    this.#inFlight.delete(message)
    this.#linkRate.lost(transfer)
  }

  abandonAll(): void {
    for (const message of [...this.#inFlight.keys()]) this.abandon(message)
  }
}
