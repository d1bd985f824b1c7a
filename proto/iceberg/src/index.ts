/** `@stratalog/iceberg`: finds and reads the metadata of a topic's table. `@stratalog/iceberg/write` has the rest. */
export {
  type Checkpoint,
  checkpointOf,
  emptyCheckpoint,
  jsonProperty,
  NOT_STARTED,
  nextOffsetOf,
  type TableGap,
  withGaps,
} from './checkpoint.ts'
export {
  currentSchema,
  currentSnapshot,
  fieldIdsOf,
  type IcebergField,
  type IcebergType,
  type ListType,
  type MapType,
  parseMetadata,
  type StructType,
  type TableMetadata,
  typeText,
} from './metadata.ts'
export { CATALOG_DIRECTORY, readMirroredVersion, writeMirroredVersion } from './mirrored-version.ts'
export { divergenceOf, divergenceProperties } from './table-divergence.ts'
export { loadHead, type TableHead } from './table-head.ts'
export {
  checkLocation,
  checkTopic,
  keyOfPath,
  parseTableLocation,
  type TableLocation,
  type TableStorage,
  type TopicIdentity,
  tableMismatch,
} from './table-location.ts'
export { checkMode, type TableMode, tableModeOf } from './table-mode.ts'
export { summarizeTable } from './table-summary.ts'
