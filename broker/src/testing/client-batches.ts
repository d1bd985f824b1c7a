/** Record batches for tests, as producers send them: the base offset and leader epoch are not assigned yet. */
import { type CompressionName, RecordBatchBuilder } from '@stratalog/proto/records'

export interface ClientBatchOptions {
  readonly recordCount?: number
  /** Bytes of each value. */
  readonly valueBytes?: number
  /** The first record's timestamp; each later record adds 1 ms. */
  readonly timestamp?: number
  /** The id of an idempotent producer. If it is set, `producerEpoch` and `baseSequence` default to 0. */
  readonly producerId?: number
  readonly producerEpoch?: number
  readonly baseSequence?: number
  readonly transactional?: boolean
}

/** A batch without compression whose values are `<label>-<i>`, padded to `valueBytes`. */
export function clientBatch(label: string, options: ClientBatchOptions = {}): Buffer {
  const {
    recordCount = 1,
    valueBytes = 0,
    timestamp = 1_000,
    producerId,
    producerEpoch = 0,
    baseSequence = 0,
    transactional = false,
  } = options
  const builder = new RecordBatchBuilder({})
  for (let i = 0; i < recordCount; i++) {
    builder.append({ key: null, value: Buffer.from(`${label}-${i}`.padEnd(valueBytes)), timestamp: timestamp + i })
  }
  return builder.buildSync(producerId === undefined ? {} : { producerId, producerEpoch, baseSequence, transactional })
}

/** A batch of records with keys, as a producer sends it; a null value is a tombstone. */
export function keyedClientBatch(
  records: readonly (readonly [key: string | null, value: string | null])[],
  codec: CompressionName = 'none',
  timestamp = 1_000,
): Buffer {
  const builder = new RecordBatchBuilder({ codec })
  for (const [key, value] of records) builder.append({ key, value, timestamp })
  return builder.buildSync()
}
