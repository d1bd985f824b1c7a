/** `@stratalog/consumer/tables`: converts topics to Iceberg tables, and to the same columns for SQL queries. */
export { withDeclaredFields } from './columns/evolve-columns.ts'
export { tableFieldsOf } from './columns/iceberg-types.ts'
export { BUILT_IN_COLUMNS, columnsOfTable, type TableColumns } from './columns/table-columns.ts'
export { type EncodedTopic, encodeTopic } from './files/encode-topic.ts'
export { FilePool } from './files/file-pool.ts'
export { type AdoptionPoint, adoptTable } from './writer/adopt-table.ts'
