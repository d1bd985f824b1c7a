/**
 * Validates a producer's batch once, for every protocol; later code trusts it.
 *
 * ```
 *  1. Check the header, size and CRC   always
 *  2. Check the records                if the encoder is not trusted, or a setting requires it
 *                                      (large compressed batches are decompressed in the thread pool)
 *  3. Recompress                       if the topic requires another codec
 *  4. Validate schemas                 if the topic requires it (in a worker thread)
 * ```
 * A CRC proves that the bytes arrived intact, not that they are valid records. Stratalog's own encoder is tested and
 * identifies itself (`RecordEncoder` in produce.proto), so its batches need no per-record work here. Batches from all
 * other encoders are parsed in full, because one malformed record would block every consumer of the partition.
 */
import { isStratalogError, StratalogError } from '@stratalog/proto'
import {
  type BatchHeader,
  CorruptMessageError,
  decodeBatchSync,
  decodeClientBatch,
  RECORD_BATCH_OVERHEAD_BYTES,
  RecordCheck,
  type RecordCheckOptions,
  type RecordReader,
  skimRecords,
  stampMaxTimestamp,
  TRANSACTION_EPOCH_MAX,
  validateClientHeader,
} from '@stratalog/proto/records'
import { decompressInline, withDecompressed } from './batch-decompression.ts'
import type { BatchRules } from './batch-rules.ts'
import { INVALID_RECORDS_MAX, InvalidRecordsError } from './invalid-records-error.ts'
import type { PartitionName } from './partition-errors.ts'
import { RecompressedBatch, recompress } from './recompression.ts'
import type { SchemaRule } from './schema-rule.ts'

export type HeaderOrError = BatchHeader | StratalogError
export type BatchCheckResult = HeaderOrError | Promise<HeaderOrError | RecompressedBatch>

/** A batch whose header is valid. */
interface Candidate {
  readonly decompressedBytesMax: number
  readonly batch: Buffer
  readonly header: BatchHeader
  readonly limits: Required<RecordCheckOptions>
  readonly partitionName: PartitionName
}

/** The number of records validated before yielding to the event loop, about 4 ms of work. */
const RECORDS_PER_STEP_MAX = 50_000
const NO_LIMIT = Number.POSITIVE_INFINITY

/**
 * Returns the header of a valid batch, a recompressed batch that replaces it, or the error that rejects it. Returns a
 * promise only if the records are numerous or large and compressed, or must be recompressed or validated against schemas.
 *
 * @param batch must not be modified until the result is available. A missing maximum timestamp is written into its
 * header.
 * @param isEncoderTrusted whether Stratalog's own code encoded the records.
 * Errors: any from `validateClientHeader` and `recompress`; {@link InvalidRecordsError}; INVALID_PRODUCER_EPOCH if a
 * transactional batch's producer epoch is too high for a transaction marker to bump it.
 */
export function checkClientBatch(
  batch: Buffer,
  rules: BatchRules,
  target: PartitionName,
  isEncoderTrusted: boolean,
): BatchCheckResult {
  const checked = checkFormat(batch, rules, target, isEncoderTrusted)
  const { schemas } = rules
  return schemas === null || isStratalogError(checked) ? checked : checkSchemas(batch, checked, schemas, target)
}

async function checkSchemas(
  batch: Buffer,
  checked: BatchCheckResult,
  rule: SchemaRule,
  target: PartitionName,
): Promise<HeaderOrError | RecompressedBatch> {
  const result = await checked
  if (isStratalogError(result)) return result
  const error = await rule.validate(batch, rule, target)
  if (error === null) return result
  if (result instanceof RecompressedBatch) result.release()
  return error
}

function checkFormat(
  batch: Buffer,
  rules: BatchRules,
  target: PartitionName,
  isEncoderTrusted: boolean,
): BatchCheckResult {
  const { maxBatchBytes, compression } = rules
  let header: BatchHeader
  try {
    header = validateClientHeader(batch, maxBatchBytes)
  } catch (error) {
    return toRejection(error, target)
  }
  if (header.transactional && header.producerEpoch! > TRANSACTION_EPOCH_MAX) {
    const text = `the batch has producer epoch ${header.producerEpoch}; in transactions the highest is ${TRANSACTION_EPOCH_MAX}`
    return new StratalogError('INVALID_PRODUCER_EPOCH', text, target)
  }
  const keepsCodec = compression === null || compression.codec === header.codec
  if (keepsCodec && isEncoderTrusted && isHeaderSufficient(header, rules)) return header
  const candidate: Candidate = {
    batch,
    header,
    limits: limitsOf(header, rules),
    decompressedBytesMax: rules.decompressedBytesMax,
    partitionName: target,
  }
  if (keepsCodec) return checkRecords(candidate)
  const readRecords = (): Promise<Buffer | StratalogError> => readAndCheckRecords(candidate)
  return recompress({ batch, header, rule: compression, maxBatchBytes, target, readRecords })
}

/** For a batch from a trusted encoder: whether its header alone shows that all records satisfy the rules. */
function isHeaderSufficient({ codec, maxTimestamp }: BatchHeader, rules: BatchRules): boolean {
  if (rules.needsKeys || rules.keys || rules.timestampBeforeMaxMs !== NO_LIMIT) return false
  if (codec !== 'none' && rules.decompressedRecordBytesMax !== NO_LIMIT) return false
  return rules.timestampAfterMaxMs === NO_LIMIT || maxTimestamp <= rules.clock.nowMs() + rules.timestampAfterMaxMs
}

function limitsOf({ codec }: BatchHeader, rules: BatchRules): Candidate['limits'] {
  const nowMs = rules.clock.nowMs()
  return {
    needsKeys: rules.needsKeys,
    keys: rules.keys ?? null,
    earliestMs: nowMs - rules.timestampBeforeMaxMs,
    latestMs: nowMs + rules.timestampAfterMaxMs,
    recordBytesMax: codec === 'none' ? NO_LIMIT : rules.decompressedRecordBytesMax,
    faultCountMax: INVALID_RECORDS_MAX,
  }
}

function checkRecords(candidate: Candidate): HeaderOrError | Promise<HeaderOrError> {
  const { batch, header, limits } = candidate
  const isCompressed = header.codec !== 'none'
  if (!isCompressed && passesQuickCheck(candidate, batch, RECORD_BATCH_OVERHEAD_BYTES)) return header
  const reader = isCompressed ? decompressInline(batch) : decodeBatchSync(batch)
  if (reader === null) {
    return withDecompressed(batch, (records) => checkAll(candidate, records), candidate.decompressedBytesMax).then(
      (error) => error ?? header,
      (error: unknown) => unreadableRecordsError(error, candidate.partitionName),
    )
  }
  if (isCompressed && passesQuickCheck(candidate, reader.section, 0)) return header
  const check = new RecordCheck(reader, limits)
  // Decompressed records do not outlast this call, and are too few to need several steps.
  if (check.run(isCompressed ? NO_LIMIT : RECORDS_PER_STEP_MAX)) return applyCheckResult(candidate, check) ?? header
  return finishCheck(check).then(() => applyCheckResult(candidate, check) ?? header)
}

/**
 * The fast path. False means that the full check is needed, not that the batch is invalid.
 * @param records holds the uncompressed records, from `start` to its end.
 */
function passesQuickCheck({ header, limits }: Candidate, records: Buffer, start: number): boolean {
  const { recordCount, maxTimestamp } = header
  if (recordCount > RECORDS_PER_STEP_MAX || limits.earliestMs > 0 || maxTimestamp > limits.latestMs) return false
  if (limits.keys !== null || records.length > limits.recordBytesMax) return false
  return skimRecords(records, start, header, limits.needsKeys) === maxTimestamp
}

/** Validates the records and returns them uncompressed, or returns the error that rejects the batch. */
async function readAndCheckRecords(candidate: Candidate): Promise<Buffer | StratalogError> {
  const { batch, header, decompressedBytesMax: maxDecompressedBytes, partitionName } = candidate
  const isCompressed = header.codec !== 'none'
  try {
    const reader = isCompressed ? await decodeClientBatch(batch, { maxDecompressedBytes }) : decodeBatchSync(batch)
    const error = await checkAll(candidate, reader)
    return error ?? (isCompressed ? reader.section : batch.subarray(RECORD_BATCH_OVERHEAD_BYTES))
  } catch (error) {
    return unreadableRecordsError(error, partitionName)
  }
}

async function checkAll(candidate: Candidate, reader: RecordReader): Promise<StratalogError | null> {
  const check = new RecordCheck(reader, candidate.limits)
  await finishCheck(check)
  return applyCheckResult(candidate, check)
}

function unreadableRecordsError(error: unknown, target: PartitionName): StratalogError {
  if (!(error instanceof CorruptMessageError)) return toRejection(error, target)
  const text = `the records of the batch cannot be read: ${error.reason}`
  return new StratalogError('INVALID_RECORD', text, { ...target, metadata: { reason: error.reason }, cause: error })
}

/** Validates the remaining records, yielding to the event loop between steps. */
async function finishCheck(check: RecordCheck): Promise<void> {
  while (!check.run(RECORDS_PER_STEP_MAX)) await new Promise((resolve) => setImmediate(resolve))
}

/**
 * Returns the error for the invalid records that a finished check found. If there are none, fixes up the header and
 * returns null.
 */
function applyCheckResult(
  { batch, header, limits, partitionName }: Candidate,
  check: RecordCheck,
): StratalogError | null {
  if (check.fault !== null) return new InvalidRecordsError(check.faults, header.recordCount, limits, partitionName)
  // Some encoders omit the maximum timestamp, but timestamp lookups and retention need it. Kafka corrects it too.
  if (header.maxTimestamp !== check.maxTimestamp) stampMaxTimestamp(batch, 0, check.maxTimestamp)
  return null
}

function toRejection(error: unknown, target: PartitionName): StratalogError {
  if (!isStratalogError(error)) throw error
  return new StratalogError(error.code, error.message, { ...target, metadata: error.metadata, cause: error })
}
