/** `@stratalog/iceberg/testing`: tables in memory with fake data files, for tests and simulations. */

export { decodeAvroFile } from '../write/avro-file.ts'
export { fakeMerge, rowsOfFakeFile, writeFakeFile } from './fake-files.ts'
export { ForeignEngine } from './foreign-engine.ts'
export { InterceptedStore, VERSION_FILE } from './intercepted-store.ts'
export { TableInspector } from './table-inspector.ts'
export { TestTable, testContext } from './test-table.ts'
