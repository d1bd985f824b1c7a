/**
 * Writes the rows of outdated data files again, with a table's current columns. Like a run of encode-splits.ts, it stops
 * and returns an observation if the values need other columns.
 */
import type { OutdatedFile, RewrittenFiles } from '@stratalog/iceberg/write'
import type { Observation } from '../columns/evolve-columns.ts'
import { StoredRows } from '../columns/stored-rows.ts'
import type { TableColumns } from '../columns/table-columns.ts'
import { TIMESTAMP_INDEX } from '../columns/table-rows.ts'
import { ValueObserver } from '../columns/value-observer.ts'
import { type FileDestination, loadParquetWriter } from './buffered-file.ts'
import { PartitionFiles } from './partition-files.ts'
import { type FileOrigin, storeOrigin, withStoredFile } from './stored-file.ts'

/** It can be sent between threads. */
export interface RewriteRequest {
  /** Their rows are partitioned again, because the values or the partitioning may have changed. */
  readonly files: readonly OutdatedFile[]
  readonly columns: TableColumns
  /** Rows with an earlier `_timestamp` are left out. In ms since 1970. */
  readonly cutoffMs?: number
  /** As in `EncodeRequest`. */
  readonly isUnpartitioned?: boolean
}

export type RewriteResult = RewrittenFiles | { readonly observation: Observation }

/** Errors: OBJECT_CORRUPT; TABLE_MISMATCH; those of the origin and the store. */
export async function rewriteFiles(
  { files, columns, cutoffMs = -Infinity, isUnpartitioned }: RewriteRequest,
  destination: FileDestination,
  origin: FileOrigin = storeOrigin(destination),
): Promise<RewriteResult> {
  const observer = new ValueObserver(columns)
  const output = new PartitionFiles(await loadParquetWriter(), columns, destination, isUnpartitioned)
  for (;;) {
    let misfitChange = 0
    for (const file of files) {
      const isWritten = await withStoredFile(origin, file, async ({ fields, fieldIds, groups }) => {
        const rows = new StoredRows(columns, fields, fieldIds, observer)
        let rowNumber = 0
        let deletedCount = 0
        for (const group of groups) {
          for (const row of await group.read(rows.stored)) {
            if (rowNumber++ === file.deleted?.[deletedCount]) {
              deletedCount++
              continue
            }
            const cells = rows.convert(row)
            const isExpired = Number(cells[TIMESTAMP_INDEX] ?? Infinity) < cutoffMs * 1000
            const route = isExpired ? null : output.route(cells)
            if (route !== null) output.add(route, cells)
            if (output.hasClosed) await output.uploadClosed()
          }
          if (observer.needsColumns(columns.lastColumnId)) return false
        }
        misfitChange += rows.misfitChange
        return true
      })
      if (!isWritten) return { observation: observer.take() }
    }
    if (!(await output.endPass())) return { files: output.uploaded, misfitChange }
  }
}
