/** Producer statistics. They are counted per batch, so they cost nothing per record. */

/** A snapshot of a producer's counters. Transactional records are counted only in `bufferedBytes`. */
export interface ProducerStats {
  readonly recordsAcknowledged: number
  readonly recordsFailed: number
  /**
   * With `acks: 'none'`: records counted in `recordsAcknowledged` that the broker then rejected, or whose stream failed
   * before the broker confirmed them.
   */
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
  /** Sends that are waiting for buffer space. */
  readonly waitingSendCount: number
  /**
   * The largest N such that the first N records passed to `enqueue` are all acknowledged (with `acks: 'none'`:
   * confirmed by the broker). After a failure, resume your input after its first N records.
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
}
