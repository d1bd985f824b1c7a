/** Counts what a producer has done, by batches, so that it costs nothing per record. */
import type { ProducerBatch } from './producer-batch.ts'
import type { BatchAck } from './record-ack.ts'

/** Records of transactions count in `bufferedBytes` only. */
export interface ProducerStats {
  readonly recordsAcknowledged: number
  readonly recordsFailed: number
  /** With `acks: 'none'`: those of `recordsAcknowledged` that the broker then rejected, or whose stream failed before it confirmed them. */
  readonly recordsUnconfirmed: number
  readonly batchesAcknowledged: number
  readonly batchesFailed: number
  /** Batches whose retry found that an earlier attempt had been written. */
  readonly batchesDuplicate: number
  /** Attempts after the first. */
  readonly retryCount: number
  /** Bytes of records that were accepted and are neither acknowledged nor failed. */
  readonly bufferedBytes: number
  readonly outstandingBatchCount: number
  /** Sends that wait for room. */
  readonly waitingSendCount: number
  /**
   * Records of `enqueue` that are acknowledged (with `acks: 'none'`: confirmed) without a gap: where to continue with an input after a
   * failure.
   */
  readonly enqueuedAcknowledgedEnd: number
}

export class ProducerCounters {
  recordsAcknowledged = 0
  recordsFailed = 0
  recordsUnconfirmed = 0
  batchesAcknowledged = 0
  batchesFailed = 0
  batchesDuplicate = 0

  acknowledged({ recordCount }: ProducerBatch, { duplicate }: BatchAck): void {
    this.batchesAcknowledged++
    this.recordsAcknowledged += recordCount
    if (duplicate) this.batchesDuplicate++
  }

  failed({ recordCount }: ProducerBatch): void {
    this.batchesFailed++
    this.recordsFailed += recordCount
  }
}
