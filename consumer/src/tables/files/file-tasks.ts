/** The work that writes data files, and the messages by which a worker thread receives it. */

import { type BucketLocation, type ObjectStore, objectCorrupt, openStore } from '@stratalog/bucket'
import type { DataFile, SmallFile } from '@stratalog/iceberg/write'
import { invariant, messageOf } from '@stratalog/proto'
import type { SchemaRegistryOptions } from '@stratalog/registry/client'
import type { ColumnMetaData, FileMetaData } from 'hyparquet'
import { clientOptionsFrom, type SourceAccess } from '../../replay/cluster/source-access.ts'
import { ParquetColumn, type RowGroupContext } from '../../replay/columnar/parquet-column.ts'
import type { ParquetFile } from '../../replay/columnar/parquet-file.ts'
import { isRowGroupFull } from '../../replay/columnar/table-writer.ts'
import { openReplaySource } from '../../replay/open-source.ts'
import type { ReplaySource, ReplaySourceSpec } from '../../replay/source.ts'
import { BufferedFile, type FileDestination, loadParquetWriter } from './buffered-file.ts'
import { type EncodeRequest, type EncodeResult, encodeSplits } from './encode-splits.ts'
import { leafColumnsOf, type SchemaNode, schemaTreeOf } from './leaf-columns.ts'
import { chunkRangeOf, footerSizeOf, loadParquetReader, type ParquetReader, readPages } from './parquet-pages.ts'
import { type RewriteRequest, type RewriteResult, rewriteFiles } from './rewrite-files.ts'
import { type RowTask, type RowTaskResult, runRowTask } from './row-tasks.ts'

class RowGroupCopier {
  readonly #reader: ParquetReader
  readonly #file: ParquetFile
  readonly #leaves: readonly SchemaNode[]
  #group: { readonly context: RowGroupContext; readonly columns: ParquetColumn[]; rowCount: number } | null = null

  constructor(reader: ParquetReader, file: ParquetFile) {
    this.#reader = reader
    this.#file = file
    this.#leaves = leafColumnsOf(schemaTreeOf(file.schema))
  }

  copy(bytes: Buffer, { schema, row_groups, num_rows: totalCount }: FileMetaData, deleted: Iterable<number>): void {
    if (JSON.stringify(schema) !== JSON.stringify(this.#file.schema)) throw new Error('it has an unexpected schema')
    const isLive = new Uint8Array(Number(totalCount)).fill(1)
    for (const row of deleted) isLive[row] = 0
    let startRow = 0
    for (const { columns, num_rows } of row_groups) {
      const isCopied = isLive.subarray(startRow, startRow + Number(num_rows))
      const copiedCount = isCopied.reduce((sum, flag) => sum + flag, 0)
      startRow += isCopied.length
      if (copiedCount === 0) continue
      if (this.#group === null) {
        const context = { ...this.#file.encoding, sizeBytes: 0 }
        const created = this.#leaves.map(({ element, position }) => new ParquetColumn(context, element, position))
        this.#group = { context, columns: created, rowCount: 0 }
      }
      const group = this.#group
      for (const index of this.#leaves.keys()) this.#copyChunk(bytes, columns[index]!.meta_data!, index, isCopied)
      group.rowCount += copiedCount
      if (isRowGroupFull(group.rowCount, group.context.sizeBytes)) this.flush()
    }
  }

  flush(): void {
    if (this.#group !== null) this.#file.writeRowGroup(this.#group.columns, this.#group.rowCount)
    this.#group = null
  }

  #copyChunk(bytes: Buffer, chunk: ColumnMetaData, index: number, isCopied: Uint8Array): void {
    const leaf = this.#leaves[index]!
    const target = this.#group!.columns[index]!
    const { start, end } = chunkRangeOf(chunk)
    const { definitionMax } = leaf.position
    let row = -1
    for (const page of readPages(this.#reader, bytes.subarray(start, end), chunk, this.#file.schema, leaf)) {
      const { levelCount, definitionLevels, repetitionLevels, values } = page
      for (let level = 0, next = 0; level < levelCount; level++) {
        const [definition, repetition] = [definitionLevels[level] ?? definitionMax, repetitionLevels[level] ?? 0]
        if (repetition === 0) row++
        if (isCopied[row] === 0) next += Number(definition === definitionMax)
        else if (definition === definitionMax) target.add(values[next++]!, repetition)
        else target.addLevels(definition, repetition)
      }
    }
  }
}

export interface FileWorkerSetup {
  readonly source: ReplaySourceSpec
  readonly access: SourceAccess | undefined
  readonly schemaRegistry: string | SchemaRegistryOptions | undefined
}

/** Where a task's files go. */
export interface FileTarget {
  readonly location: BucketLocation
  /** The table version from which the work began. */
  readonly baseVersion: number
}

export type FileTask = FileTarget &
  (
    | { readonly encode: EncodeRequest }
    | { readonly merge: readonly SmallFile[] }
    | { readonly rewrite: RewriteRequest }
    | { readonly rows: RowTask }
  )
export type FileTaskResult = EncodeResult | DataFile | RewriteResult | RowTaskResult

/** How long the store's requests are retried before a round fails, which makes the error visible. */
export const STORE_RETRY_TIMEOUT_MS = 30_000

/** Runs tasks in the current thread, several at a time. */
export class FileTaskRunner {
  readonly #source: ReplaySource
  readonly #schemaRegistry: FileWorkerSetup['schemaRegistry']

  constructor({ source, access, schemaRegistry }: FileWorkerSetup) {
    this.#source = openReplaySource(source, access === undefined ? {} : clientOptionsFrom(access))
    this.#schemaRegistry = schemaRegistry
  }

  async run(task: FileTask, signal: AbortSignal, onRead: (bytes: number) => void): Promise<FileTaskResult> {
    const store: ObjectStore = openStore(task.location, { retryTimeoutMs: STORE_RETRY_TIMEOUT_MS })
    const destination = { store, baseVersion: task.baseVersion, signal }
    try {
      if ('merge' in task) return await mergeFiles(task.merge, destination)
      if ('rows' in task) return await runRowTask(task.rows, destination)
      if ('rewrite' in task) return await rewriteFiles(task.rewrite, destination)
      const context = { ...destination, source: this.#source, schemaRegistry: this.#schemaRegistry, onRead }
      return await encodeSplits(task.encode, context)
    } finally {
      await store.close()
    }
  }

  async close(): Promise<void> {
    await this.#source[Symbol.asyncDispose]()
  }
}

/**
 * Merges data files that the writer created with the same Parquet schema. It copies the levels and physical values of
 * each column without assembling rows, so no value is converted.
 * Errors: OBJECT_CORRUPT; those of the store.
 */
export async function mergeFiles(files: readonly SmallFile[], destination: FileDestination): Promise<DataFile> {
  const { store, signal } = destination
  const [module, reader] = await Promise.all([loadParquetWriter(), loadParquetReader()])
  let merged: { readonly file: BufferedFile; readonly copier: RowGroupCopier } | null = null
  for (const { key, partition, layout, sizeBytes, deleted = [] } of files) {
    const bytes = await store.get(key, { signal })
    try {
      if (bytes.length !== sizeBytes) throw new Error(`it has ${bytes.length} bytes instead of ${sizeBytes}`)
      const metadata = reader.parquetMetadata(Uint8Array.from(bytes.subarray(-footerSizeOf(bytes))).buffer)
      if (merged === null) {
        const file = new BufferedFile(module, metadata.schema, layout, partition)
        merged = { file, copier: new RowGroupCopier(reader, file.parquet) }
      }
      merged.copier.copy(bytes, metadata, deleted)
    } catch (error) {
      throw objectCorrupt(`${store.url}/${key}`, messageOf(error))
    }
  }
  invariant(merged !== null, 'a merge must have files')
  merged.copier.flush()
  merged.file.parquet.finish()
  return await merged.file.upload(destination)
}
