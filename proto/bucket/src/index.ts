/** History in object storage: the stores, the format, and the protocol by which leaders write it. */
export {
  isClusterId,
  isTopicId,
  isTopicName,
  listClusterIds,
  listPartitions,
  listTopicLocations,
  listTopicNames,
} from './format/history-listing.ts'
export { type HistoryPiece, readHistory } from './format/history-reader.ts'
export {
  directAccess,
  findGreatestTimestamp,
  findOffsetForTime,
  type HistoryAccess,
  type HistorySplit,
  splitHistory,
} from './format/history-search.ts'
export { type PageLoader, referencesKey, walkObjects } from './format/history-walk.ts'
export { manifestKey, parseKey, partitionDirectory, type TopicLocation, topicDirectory } from './format/keys.ts'
export {
  type Entry,
  type History,
  isPage,
  type Manifest,
  type ObjectEntry,
  type PageEntry,
  type Pointer,
} from './format/manifest.ts'
export { decodeManifest, decodePage, sha256Of } from './format/manifest-codec.ts'
export { FORMAT_LIMITS, type FormatLimits } from './format/object-builder.ts'
export { openVerifiedObject } from './format/object-pieces.ts'
export { type Origin, storeOfHistory, withOrigin } from './format/origin.ts'
export { pointerOf, readPointer } from './format/pointer.ts'
export { epochOfStamp, isStamp } from './format/stamp.ts'
export {
  type BlockedObject,
  blockEndOffset,
  blockIndexAt,
  readBlocks,
  readCurrentManifest,
  readManifest,
  readPage,
} from './format/verified-reads.ts'
export { batchesIn, findDifference, hasRemovedRecords } from './protocol/ancestry.ts'
export { findMissingObjects } from './protocol/audit.ts'
export { divergedError } from './protocol/base-check.ts'
export { addBorrower, addLender, hasOtherBorrower, listBorrowers } from './protocol/borrowers.ts'
export { isExpired } from './protocol/history-draft.ts'
export { HistoryWriter, type RoundResult } from './protocol/history-writer.ts'
export type { HistoryPolicy, LeaderLog, UploadBudget } from './protocol/leader-log.ts'
export { type LostObject, repairObject } from './protocol/repair-object.ts'
export { deleteKeys } from './protocol/sweep.ts'
export { decodeBackupManifest, encodeBackupManifest } from './state/backup-codec.ts'
export {
  type ClusterManifest,
  type ClusterState,
  clusterDirectory,
  listClusterManifests,
  listFoundingIds,
  readClusterManifest,
  type SavedTopic,
  type StoredCluster,
} from './state/cluster-manifest.ts'
export { ClusterWriter, type EarlierFiles, type WriteFile } from './state/cluster-writer.ts'
export { type GroupEntryMessage, savedGroupsOf } from './state/saved-groups.ts'
export { type JobPageMessage, saveJobs } from './state/saved-jobs.ts'
export { readSchemaEntries, type SavableRegistry, saveSchemaFiles } from './state/saved-schemas.ts'
export {
  type BackupCredential,
  type BackupGroup,
  type BackupJob,
  type BackupOffset,
  type BackupQueueControls,
  type BackupQueueProgress,
  type BackupSettings,
  type DelayedJobsFile,
  newGroup,
  type Omission,
  type SchemasFile,
  type StoredFile,
  type StoredText,
  textParts,
} from './state/saved-state.ts'
export { type BucketLocation, isUrl, parseBucketUrl, parsePathOrUrl } from './store/bucket-location.ts'
export { type CheckResult, checkStore } from './store/check-store.ts'
export {
  type ByteRange,
  type GetOptions,
  type ListedObject,
  type ListOptions,
  type ListPage,
  listDirectories,
  listObjects,
  listPages,
  type ObjectStore,
  type PutOptions,
  type RequestKind,
  type RequestOptions,
} from './store/object-store.ts'
export { openStore } from './store/open-store.ts'
export { restrictBucket, restrictLocation } from './store/restrict-location.ts'
export { type AttemptReport, type RequestOutcome, RetryingStore } from './store/retrying-store.ts'
export { isLostObject, isValidKey, objectCorrupt, objectNotFound } from './store/store-errors.ts'
export { SubdirectoryStore } from './store/subdirectory-store.ts'
export { hashInThread } from './store/threaded-hash.ts'
export { openThreadedStore } from './store/threaded-store.ts'
