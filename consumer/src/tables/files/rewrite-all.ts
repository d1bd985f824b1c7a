/** Brings outdated data files to a table's current columns in parallel, or finds the columns that they need. */
import { type OutdatedFile, partitionKey, type RewrittenFiles } from '@stratalog/iceberg/write'
import { mapConcurrently } from '@stratalog/proto'
import { evolveColumns } from '../columns/evolve-columns.ts'
import type { TableColumns } from '../columns/table-columns.ts'
import type { RewriteRequest, RewriteResult } from './rewrite-files.ts'

/** Smaller files of a partition share a task, and so become one file. */
const TASK_BYTES = 16 * 1024 * 1024

/** Files that are not in the result may remain in the store. */
export async function rewriteAll(
  files: readonly OutdatedFile[],
  columns: TableColumns,
  parallelism: number,
  rewrite: (request: RewriteRequest) => Promise<RewriteResult>,
): Promise<RewrittenFiles | TableColumns> {
  const tasks: OutdatedFile[][] = []
  const open = new Map<string, { readonly files: OutdatedFile[]; bytes: number }>()
  for (const file of files) {
    const key = partitionKey(file.partition)
    const task = open.getOrInsert(key, { files: [], bytes: 0 })
    if (task.files.push(file) === 1) tasks.push(task.files)
    task.bytes += file.sizeBytes
    if (task.bytes >= TASK_BYTES) open.delete(key)
  }
  const results = await mapConcurrently(tasks, parallelism, (task) => rewrite({ files: task, columns }))
  const written = results.filter((result) => 'files' in result)
  if (written.length === results.length) {
    const misfitChange = written.reduce((sum, result) => sum + result.misfitChange, 0)
    return { files: written.flatMap((result) => result.files), misfitChange }
  }
  return results
    .filter((result) => 'observation' in result)
    .reduce((evolved, { observation }) => evolveColumns(evolved, columns.lastColumnId, observation).columns, columns)
}
