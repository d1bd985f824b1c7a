/**
 * Checks a producer's batch once, for every protocol; later code trusts it.
 *
 * ```
 *  header, size, CRC ──> records, if their encoder is not known or they need keys ──> header | error
 *     all batches             uncompressed: at once; compressed: decompressed in the thread pool
 * ```
 * A CRC proves that the bytes arrived as they were encoded, not that they are records. This project's own encoder is
 * tested and names itself (`RecordEncoder` in produce.proto), so its batches cost nothing per record here. Those of all
 * other encoders are read in full, as one unreadable record would stop every consumer of the partition.
 */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import {
  type BatchHeader,
  CorruptMessageError,
  decodeBatchSync,
  decodeClientBatch,
  RecordCheck,
  type RecordFault,
  skimRecords,
  stampMaxTimestamp,
  TRANSACTION_EPOCH_MAX,
  validateBatch,
} from '@stratalog/proto/records'
import { type FeatureGate, featureRefusal } from '../config/feature-levels.ts'
import { Semaphore } from '../runtime/semaphore.ts'
import type { PartitionName } from './partition-errors.ts'

export interface BatchRules {
  readonly maxBatchBytes: number
  /** True for compacted topics. */
  readonly needsKeys: boolean
  readonly features: FeatureGate
}

export type CheckedBatch = BatchHeader | StratalogError

/** Records checked before other events are handled, about 4 ms. */
const RECORDS_AT_ONCE_MAX = 50_000

/** One batch at a time in the whole process: its records may take 256 MiB, the most that a consumer accepts. */
const decompression = new Semaphore(1)

/**
 * The header of a batch that a client may append, or why it may not. Returns a promise only if the records are
 * compressed or many.
 *
 * @param batch not to be changed until the answer. Its header gets the greatest timestamp of the records if it lacks
 * it.
 * @param isEncoderTrusted the records were encoded by this project's own code.
 * Errors: MESSAGE_TOO_LARGE, CORRUPT_MESSAGE, UNSUPPORTED_COMPRESSION_TYPE; INVALID_REQUEST for transactions below the feature level;
 * INVALID_PRODUCER_EPOCH for one that no marker could end; INVALID_RECORD for control batches, and
 * for the first record that cannot be read or lacks the key that it needs (metadata `recordIndex`, `reason`).
 */
export function checkClientBatch(
  batch: Buffer,
  { maxBatchBytes, needsKeys, features }: BatchRules,
  target: PartitionName,
  isEncoderTrusted: boolean,
): CheckedBatch | Promise<CheckedBatch> {
  let header: BatchHeader
  try {
    header = validateBatch(batch, { maxBatchBytes })
  } catch (error) {
    return refusal(error, batch, maxBatchBytes, target)
  }
  if (header.transactional && !features.allows('transactions')) return featureRefusal('transactions', target)
  if (header.transactional && header.producerEpoch! > TRANSACTION_EPOCH_MAX) {
    const text = `the batch has producer epoch ${header.producerEpoch}; in transactions the highest is ${TRANSACTION_EPOCH_MAX}`
    return new StratalogError('INVALID_PRODUCER_EPOCH', text, target)
  }
  if (isEncoderTrusted && !needsKeys) return header
  return checkRecords(batch, header, needsKeys, target)
}

function checkRecords(
  batch: Buffer,
  header: BatchHeader,
  needsKeys: boolean,
  target: PartitionName,
): CheckedBatch | Promise<CheckedBatch> {
  const outcomeOf = (check: RecordCheck): CheckedBatch => {
    if (check.fault !== null) return recordError(check.fault, header.recordCount, target)
    // Some encoders leave it out, but search by time and retention use it. Kafka corrects it too.
    if (header.maxTimestamp !== check.maxTimestamp) stampMaxTimestamp(batch, 0, check.maxTimestamp)
    return header
  }
  if (header.codec !== 'none') return decompression.run(() => checkCompressed(batch, needsKeys, target, outcomeOf))
  const isQuick = header.recordCount <= RECORDS_AT_ONCE_MAX
  if (isQuick && skimRecords(batch, header, needsKeys) === header.maxTimestamp) return header
  const check = new RecordCheck(decodeBatchSync(batch), { needsKeys })
  return check.run(RECORDS_AT_ONCE_MAX) ? outcomeOf(check) : finish(check).then(outcomeOf)
}

async function checkCompressed(
  batch: Buffer,
  needsKeys: boolean,
  target: PartitionName,
  outcomeOf: (check: RecordCheck) => CheckedBatch,
): Promise<CheckedBatch> {
  try {
    return outcomeOf(await finish(new RecordCheck(await decodeClientBatch(batch), { needsKeys })))
  } catch (error) {
    if (!(error instanceof CorruptMessageError)) throw error
    const text = `the records of the batch cannot be read: ${error.reason}`
    return new StratalogError('INVALID_RECORD', text, { ...target, metadata: { reason: error.reason }, cause: error })
  }
}

/** Checks the remaining records, and lets other events be handled in between. */
async function finish(check: RecordCheck): Promise<RecordCheck> {
  while (!check.run(RECORDS_AT_ONCE_MAX)) await new Promise((resolve) => setImmediate(resolve))
  return check
}

function recordError(
  { kind, recordIndex, reason }: RecordFault,
  recordCount: number,
  target: PartitionName,
): StratalogError {
  const which = recordIndex < recordCount ? `record ${recordIndex} of the batch` : 'the end of the batch'
  const text =
    kind === 'keyless'
      ? `${which} has no key, which ${target.topic} needs: of each key it keeps the last record (cleanup.policy)`
      : `${which} cannot be read: ${reason}`
  return new StratalogError('INVALID_RECORD', text, {
    ...target,
    metadata: { recordIndex: String(recordIndex), reason },
  })
}

function refusal(error: unknown, batch: Buffer, maxBatchBytes: number, target: PartitionName): StratalogError {
  if (!isStratalogError(error)) throw error
  if (isStratalogError(error, 'CORRUPT_MESSAGE') && isSoundControlBatch(batch, maxBatchBytes)) {
    return new StratalogError('INVALID_RECORD', 'control batches are written by brokers only', target)
  }
  return new StratalogError(error.code, error.message, { ...target, metadata: error.metadata, cause: error })
}

/** Whether the batch is well-formed, and refused only because it is a control batch. */
function isSoundControlBatch(batch: Buffer, maxBatchBytes: number): boolean {
  try {
    return validateBatch(batch, { maxBatchBytes, source: 'log' }).control
  } catch (error) {
    if (isStratalogError(error)) return false
    throw error
  }
}
