/** `@stratalog/consumer/tables`: converts topics to Iceberg tables, and to the same columns for SQL queries. */

export { hasKeySchemaVersions, hasMovedKeys, hasMovedKeysIn, MOVED_KEYS_TEXT } from '../moved-keys.ts'
export { omissionError, settledBounds } from '../replay/omissions.ts'
export { planSelectedRanges } from '../replay/plan.ts'
export { schemasOf } from '../replay/schemas/source-schemas.ts'
export { quoteIfNeeded } from '../replay/sinks/csv-encoder.ts'
export type { Omission } from '../replay/source.ts'
export { upsertColumns } from './columns/changes.ts'
export { withDeclaredFields } from './columns/evolve-columns.ts'
export { hasKeyVersions, KEY_SYNTAX, keyTypeConflict } from './columns/key-identity.ts'
export { isOutdated, withChangeCompleted } from './columns/revisions.ts'
export {
  BUILT_IN_COLUMNS,
  columnsOfTable,
  REST_FIELD_ID,
  type TableColumns,
  UNAVAILABLE_FIELD,
} from './columns/table-columns.ts'
export { randomId } from './files/buffered-file.ts'
export { type EncodedTopic, encodeTopic } from './files/encode-topic.ts'
export { FilePool } from './files/file-pool.ts'
export { DiskKeyCache } from './files/key-cache.ts'
export { rewriteAll } from './files/rewrite-all.ts'
export { rewriteFiles } from './files/rewrite-files.ts'
export { runRowTask } from './files/row-tasks.ts'
export type { FileOrigin } from './files/stored-file.ts'
export { withPartitioning } from './partitions/partition-fields.ts'
export { divergenceOfSources } from './upserts/source-state.ts'
export { EMPTY_VIEW, stateOf, type TableView } from './upserts/table-view.ts'
export { TASK_RECORD_COUNT, UpsertRounds } from './upserts/upsert-rounds.ts'
export { type AdoptionPoint, adoptTable } from './writer/adopt-table.ts'
export { planRound } from './writer/plan-round.ts'
export { type ResyncPlan, resyncTable } from './writer/resync-table.ts'
export { clusterLog } from './writer/topic-log.ts'
