/**
 * Limits a producer's buffered bytes according to the rate at which they are acknowledged. Otherwise the records in a
 * full 64 MiB buffer would time out on a slow link.
 */
import { LinkRate } from '@stratalog/proto'
import type { ProducerBatch } from './producer-batch.ts'

/**
 * The fraction of the delivery timeout that a record may spend queued behind others. The rest is reserved for retries.
 */
const QUEUE_TIME_FRACTION = 0.25
/** Upper limit for the time that a record may spend queued. */
const QUEUE_TIME_MS_MAX = 3_000
/** Bytes that may be buffered before the rate is known. They take half a minute to send at 0.3 Mbit/s. */
const INITIAL_BYTES = 1024 * 1024
/** Bytes that may be buffered however slow the link is. */
const BUFFERED_BYTES_MIN = 256 * 1024

export class DrainRate {
  readonly #rate = new LinkRate()
  readonly #queueTimeMs: number

  constructor(deliveryTimeoutMs: number) {
    this.#queueTimeMs = Math.min(QUEUE_TIME_MS_MAX, deliveryTimeoutMs * QUEUE_TIME_FRACTION)
  }

  get bufferedBytesMax(): number {
    return Math.max(
      this.#rate.isMeasured ? BUFFERED_BYTES_MIN : INITIAL_BYTES,
      (this.#rate.bytesPerMs ?? 0) * this.#queueTimeMs,
    )
  }

  recordSent(batch: ProducerBatch, nowMs: number): void {
    batch.inFlightEntry = this.#rate.sent(batch.reservedBytes, nowMs)
  }

  recordAcknowledged(batch: ProducerBatch, nowMs: number): void {
    if (batch.inFlightEntry !== null) this.#rate.delivered(batch.inFlightEntry, nowMs)
    batch.inFlightEntry = null
  }

  recordFailed(batch: ProducerBatch): void {
    if (batch.inFlightEntry !== null) this.#rate.lost(batch.inFlightEntry)
    batch.inFlightEntry = null
  }
}
