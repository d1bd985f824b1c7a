/** Converts the files that a change of columns has outdated to temporary files, as a table's maintenance would. */
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { openStore } from '@stratalog/bucket'
import {
  type FileOrigin,
  isOutdated,
  rewriteAll,
  rewriteFiles,
  type TableColumns,
  withChangeCompleted,
} from '@stratalog/consumer/tables'
import { type DataFile, type OutdatedFile, ownFileAt } from '@stratalog/iceberg/write'
import { mapConcurrently } from '@stratalog/proto'
import { groupFiles } from './file-groups.ts'
import type { PositionDeletes } from './position-deletes.ts'
import type { ReadContext } from './read-context.ts'
import { filesQuery } from './topic-view.ts'

export interface LocalFile {
  readonly path: string
  readonly sizeBytes: number
  /** See `dataFileKey`. Empty for the file of another engine. */
  readonly layout: string
  upperBoundOf(fieldId: number): Uint8Array | null | undefined
}

export interface FileSet {
  readonly files: readonly LocalFile[]
  readonly deletes?: PositionDeletes | null
}

export interface CurrentFiles {
  /** They may be wider than the given ones, for the values that were in `_rest`. */
  readonly columns: TableColumns
  /** The query of each set's rows. */
  readonly queries: readonly string[]
  /** The change in the number of rows that have fields in `_rest`. */
  readonly misfitChange: number
}

export const LOCAL_FILES: FileOrigin = {
  urlOf: (path) => path,
  async read(path, { start, length }) {
    await using file = await open(path)
    const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(length), 0, length, start)
    return buffer.subarray(0, bytesRead)
  },
}

export function temporaryFile({ key, sizeBytes, columns }: DataFile, directory: string): LocalFile {
  const upperBoundOf = (id: number): Uint8Array | null | undefined =>
    columns.find(({ fieldId }) => fieldId === id)?.upperBound
  return { path: join(directory, key), sizeBytes, layout: ownFileAt(key)!.layout, upperBoundOf }
}

/** Errors: OBJECT_CORRUPT and QUERY_FAILED for a corrupt file; TABLE_MISMATCH. */
export async function currentFiles(
  sets: readonly FileSet[],
  columns: TableColumns,
  context: ReadContext,
): Promise<CurrentFiles> {
  const completed = withChangeCompleted(columns)
  const queries: string[] = []
  let misfitChange = 0
  for (const { files, deletes = null } of sets) {
    const outdated = new Set(files.filter(({ layout, upperBoundOf }) => isOutdated(columns, layout, upperBoundOf)))
    const result = await rewrite({ files: [...outdated], deletes }, columns, context)
    if ('fields' in result) return await currentFiles(sets, result, context)
    const rewritten = result.files.map((file) => temporaryFile(file, context.directory))
    const paths = [...rewritten, ...files.filter((file) => !outdated.has(file))].map(({ path }) => path)
    queries.push(filesQuery(completed, await groupFiles(context.engine, paths), deletes))
    misfitChange += result.misfitChange
  }
  return { columns: completed, queries, misfitChange }
}

/** The new files lack the deleted rows. */
async function rewrite(
  { files, deletes }: FileSet,
  columns: TableColumns,
  { engine, directory, signal }: ReadContext,
): ReturnType<typeof rewriteAll> {
  const store = openStore({ kind: 'directory', path: directory })
  const withDeleted = async (file: OutdatedFile): Promise<OutdatedFile> =>
    deletes ? { ...file, deleted: await deletes.positionsIn(engine, file.key) } : file
  try {
    const outdated = files.map(({ path, sizeBytes }) => ({ key: path, sizeBytes, partition: {} }))
    return await rewriteAll(outdated, columns, 1, async (task) => {
      const request = { ...task, files: await mapConcurrently(task.files, 1, withDeleted), isUnpartitioned: true }
      return await rewriteFiles(request, { store, baseVersion: 0, signal }, LOCAL_FILES)
    })
  } finally {
    await store.close()
  }
}
