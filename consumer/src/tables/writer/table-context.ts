/** Opens a table's location with the system's clock and randomness. */
import { openStore } from '@stratalog/bucket'
import type { TableLocation } from '@stratalog/iceberg'
import { TABLE_LIMITS, type TableContext } from '@stratalog/iceberg/write'
import { randomId } from '../files/buffered-file.ts'
import { STORE_RETRY_TIMEOUT_MS } from '../files/file-tasks.ts'

export type OpenTable = TableContext & AsyncDisposable

/** Disposal closes its store, which cancels the operations in progress. */
export function openTableContext({ bucket, url }: TableLocation, snapshotRetentionMs: () => number): OpenTable {
  const store = openStore(bucket, { retryTimeoutMs: STORE_RETRY_TIMEOUT_MS })
  const table = { store, url, limits: TABLE_LIMITS, snapshotRetentionMs, nowMs: Date.now, randomId }
  return { ...table, pendingWork: new Set(), [Symbol.asyncDispose]: () => store.close() }
}
