/** `@stratalog/proto/records`: the RecordBatch v2 codec. Bytes are described in docs/log-format.md. */
export { AbortedBatches } from './aborted-batches.ts'
export { validateClientHeader } from './client-header.ts'
export { Compression, type CompressionName, UnsupportedCompressionError } from './codec.ts'
export { compressSync, DECOMPRESSED_BYTES_MAX, decompress, decompressSync } from './compression.ts'
export { decodeControlRecord, encodeLeaderChange, encodeRecordsDeleted, encodeVoters } from './control-batch.ts'
export { CorruptMessageError } from './corrupt-message-error.ts'
export { crc32c } from './crc32c.ts'
export { decodeBatch, decodeBatchSync, decodeClientBatch, tryDecodeClientBatchSync } from './decode.ts'
export { BATCH_OFFSETS_MAX, encodeEmptyBatch } from './empty-batch.ts'
export { filterBatch } from './filter.ts'
export {
  type BatchComparison,
  type BatchIdentity,
  compareBatch,
  type Fingerprint,
  fingerprintOf,
} from './fingerprint.ts'
export { type BatchHeader, peekBatchSize, readBatchHeader } from './header.ts'
export {
  baseOffsetOf,
  baseSequenceOf,
  hasCurrentMagic,
  isControl,
  isTransactional,
  lacksTombstones,
  lastOffsetOf,
  leaderEpochOf,
  maxTimestampOf,
  producerEpochOf,
  producerIdOf,
  recordCountOf,
  sizeOf,
} from './header-fields.ts'
export { compareHistories, type HistoryId, RECOVERY_EPOCH_GAP, recoveryCountAt } from './history-id.ts'
export { type BatchView, iterateBatches } from './iterate.ts'
export { ATTRIBUTES_POSITION, BATCH_BYTES_MAX, NO_TIMESTAMP, RECORD_BATCH_OVERHEAD_BYTES } from './layout.ts'
export { recompressBatch } from './recompress.ts'
export {
  copyRecord,
  HEADER_COUNT_MAX,
  type LogRecord,
  type MeasuredRecord,
  type RecordBytes,
  type RecordHeader,
  type RecordHeaderInput,
  type RecordInput,
  type RecordView,
} from './record.ts'
export { type BuildOptions, RecordBatchBuilder } from './record-batch-builder.ts'
export { RecordCheck, type RecordCheckOptions, type RecordFault } from './record-check.ts'
export { RecordReader } from './record-reader.ts'
export { estimateMeasuredBytes, estimateRecordBytes, fieldLength } from './record-size.ts'
export { skimRecords } from './skim-records.ts'
export {
  addSequence,
  type ProducerStamp,
  patchProducer,
  removeProducer,
  shiftTimestamps,
  stampAppendTime,
  stampBatch,
  stampMaxTimestamp,
} from './stamp.ts'
export {
  type AbortedTransaction,
  abortedBy,
  abortedTransactionIn,
  encodeTransactionMarker,
  TRANSACTION_EPOCH_MAX,
  type TransactionMarker,
  transactionMarkerIn,
} from './transaction-marker.ts'
export { validateBatch, verifyBatchCrc } from './validate.ts'
