/**
 * `@stratalog/proto/segment-files`: the files of a partition's directory. Their format is described in
 * docs/log-format.md.
 */
export { AbortMarkerCollector, decodeAbortedIndex, encodeAbortedIndex, verifiedAbortedIndex } from './aborted-index.ts'
export { findBatchFault, findHeaderFault, nextBatch, reasonOf } from './batch-scan.ts'
export {
  isProcessDirectory,
  LEADER_EPOCH_CHECKPOINT_FILE,
  LOG_CHECKPOINT_FILE,
  PARTITION_METADATA_FILE,
  parseSegmentFileName,
  RECOVERY_POINT_FILE,
  type SegmentFileKind,
  segmentFileName,
} from './file-names.ts'
export {
  ABORTED_INDEX_ENTRY_BYTES,
  abortMarkerAt,
  indexedTimestampAt,
  OFFSET_INDEX_ENTRY_BYTES,
  type OffsetIndexEntry,
  readAbortedIndexEntry,
  readOffsetIndexEntry,
  readTimeIndexEntry,
  TIME_INDEX_ENTRY_BYTES,
  type TimeIndexEntry,
  writeOffsetIndexEntry,
  writeTimeIndexEntry,
} from './index-entries.ts'
export {
  type Corruption,
  findCorruption,
  findValidBatch,
  headerOrNull,
  isFollowedByNextBatch,
  isLastBatchIn,
  type SegmentBytes,
} from './invalid-tail.ts'
export {
  decodeJournalFrame,
  decodeJournalHeader,
  encodeJournalFrame,
  encodeJournalHeader,
  JOURNAL_BLOCK_BYTES,
  JOURNAL_ENTRY_HEADER_BYTES,
  JOURNAL_FILE,
  JOURNAL_FRAME_BYTES_MAX,
  JOURNAL_FRAME_HEADER_BYTES,
  JOURNAL_ID_BYTES,
  type JournalEntry,
  type JournalHeader,
} from './journal-format.ts'
export { type IndexedEntry, type JournalIndex, readJournalEntry, readJournalIndex } from './journal-index.ts'
export {
  type DataFiles,
  findJournalLoss,
  hasLostToken,
  isJournalRequired,
  JOURNAL_MARKER_FILE,
  LOG_DIRECTORY,
  readLastRun,
  readRequiredJournal,
  requiredJournalId,
  STORE_CHECKPOINT_FILE,
} from './journal-loss.ts'
export { EMPTY_SEGMENT, findMissingWrites, type MissingWrite, withMissingWrites } from './journal-overlay.ts'
export { type JournaledSegment, journaledEndOf, resolveJournalEntries } from './journal-segments.ts'
export { decodeEpochCheckpoint, type EpochEntry, encodeEpochCheckpoint, spansRecovery } from './leader-epochs.ts'
export {
  type AbortedIndexSummary,
  type CleanedSegment,
  decodeLogCheckpoint,
  encodeLogCheckpoint,
  LOG_CHECKPOINT_VERSION,
  type LogCheckpoint,
  type RedoOperation,
  type ScanStart,
  type SealedSegment,
  type SegmentReplacement,
  type StartGap,
  type StoredDeletionRequests,
  type StoredTransaction,
} from './log-checkpoint.ts'
export { decodePartitionMetadata, encodePartitionMetadata } from './partition-metadata.ts'
export {
  decodeRecoveryPoints,
  digestEpochs,
  encodeRecoveryPoint,
  RECOVERY_SLOT_BYTES,
  type RecoveryPoint,
} from './recovery-point.ts'

export {
  allRecoveryPoints,
  decodeSharedPoints,
  encodeSharedPoint,
  SHARED_POINTS_FILE,
  SHARED_SLOT_BYTES,
  type SharedPoint,
  sharedPointKey,
} from './shared-points.ts'
