/**
 * Small record batches for log tests. Each is stamped: its base offset and leader epoch are set, as they are after an
 * append. The keys and values of `dataBatch` are derived from the offsets.
 */
import {
  type CompressionName,
  encodeLeaderChange,
  encodeTransactionMarker,
  RecordBatchBuilder,
  stampBatch,
  type TransactionMarker,
} from '@stratalog/proto/records'

export interface DataBatchOptions {
  readonly baseOffset: number
  readonly epoch?: number
  readonly recordCount?: number
  readonly valueBytes?: number
  /** The first record's timestamp; each later record adds 1 ms. */
  readonly timestamp?: number
  /** Changes the record values, so that two batches at the same offset can differ. */
  readonly salt?: number
  readonly producerId?: number
  readonly baseSequence?: number
  /** Whether the batch belongs to a transaction of `producerId`. */
  readonly transactional?: boolean
}

/** A stamped batch without compression. */
export function dataBatch(options: DataBatchOptions): Buffer {
  const { baseOffset, epoch = 1, recordCount = 1, valueBytes = 20, timestamp = 1_000 + baseOffset, salt = 0 } = options
  const builder = new RecordBatchBuilder({ codec: 'none' })
  for (let index = 0; index < recordCount; index++) {
    const value = Buffer.alloc(valueBytes, (baseOffset + index + salt * 7) & 0xff)
    builder.append({ key: Buffer.from(`k${baseOffset + index}`), value, timestamp: timestamp + index })
  }
  const { producerId, baseSequence = 0, transactional = false } = options
  const producer = producerId === undefined ? {} : { producerId, producerEpoch: 0, baseSequence, transactional }
  const batch = builder.buildSync(producer)
  stampBatch(batch, 0, baseOffset, epoch)
  return batch
}

/** A stamped marker, which ends a transaction. */
export function markerBatch(
  end: Pick<TransactionMarker, 'producerId' | 'isCommit' | 'firstOffset'> & {
    readonly baseOffset: number
    readonly epoch: number
    readonly producerEpoch?: number
  },
): Buffer {
  const { baseOffset, epoch, producerEpoch = 1, ...marker } = end
  const batch = encodeTransactionMarker({ ...marker, producerEpoch, coordinatorEpoch: 1, timestamp: 1_000 })
  stampBatch(batch, 0, baseOffset, epoch)
  return batch
}

/** A stamped leader-change control batch of one offset. */
export function leaderChangeBatch(baseOffset: number, epoch: number): Buffer {
  const batch = encodeLeaderChange({ leaderId: 1, voterIds: [1], timestamp: 1_000 + baseOffset })
  stampBatch(batch, 0, baseOffset, epoch)
  return batch
}

export interface KeyedRecord {
  readonly key: string | null
  readonly value: string | null
  readonly timestamp?: number
}

export interface KeyedBatchOptions {
  readonly baseOffset: number
  readonly epoch?: number
  readonly codec?: CompressionName
  readonly records: readonly KeyedRecord[]
  readonly producerId?: number
  readonly baseSequence?: number
}

/** A stamped batch of records with keys. */
export function keyedBatch(options: KeyedBatchOptions): Buffer {
  const { baseOffset, epoch = 1, codec = 'none', records, producerId, baseSequence = 0 } = options
  const builder = new RecordBatchBuilder({ codec })
  for (const [index, { key, value, timestamp = 1_000 + baseOffset + index }] of records.entries()) {
    builder.append({ key, value, timestamp })
  }
  const batch = builder.buildSync(producerId === undefined ? {} : { producerId, producerEpoch: 0, baseSequence })
  stampBatch(batch, 0, baseOffset, epoch)
  return batch
}
