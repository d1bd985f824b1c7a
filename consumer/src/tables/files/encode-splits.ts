/**
 * Reads ranges of a topic and writes their rows as data files.
 *
 * The columns are fixed for one run. If a value needs other columns, the run stops writing and only observes the
 * remaining values, and its caller runs it again with the evolved columns.
 */

import type { DataFile } from '@stratalog/iceberg/write'
import type { LogRecord } from '@stratalog/proto/records'
import type { SchemaRegistryOptions } from '@stratalog/registry/client'
import type { Trail } from '../../replay/ancestry/trail.ts'
import { type ReplayGap, TOMBSTONES_REMOVED } from '../../replay/gap.ts'
import type { ReplaySplit } from '../../replay/manifest.ts'
import type { ReadSplitOptions, ReplayFilter } from '../../replay/read-options.ts'
import { readSplit } from '../../replay/read-split.ts'
import { ReplayDecoder } from '../../replay/schemas/replay-decoder.ts'
import { SchemaLoader } from '../../replay/schemas/schema-loader.ts'
import { materialize } from '../../replay/sinks/record-encoder.ts'
import type { ReplaySource } from '../../replay/source.ts'
import type { Changes, Envelope } from '../columns/changes.ts'
import { afterTypeOf } from '../columns/debezium.ts'
import type { Observation } from '../columns/evolve-columns.ts'
import { lacksFieldColumns, type TableColumns } from '../columns/table-columns.ts'
import { leadingCells, TableRows } from '../columns/table-rows.ts'
import { type FileDestination, loadParquetWriter } from './buffered-file.ts'
import { PartitionFiles } from './partition-files.ts'

/** Plain JSON. */
export interface EncodeRequest {
  /** Of one topic. */
  readonly splits: readonly ReplaySplit[]
  readonly columns: TableColumns
  /** The greatest field id that the table has committed. */
  readonly committedId: number
  readonly filter?: Omit<ReplayFilter, 'where'> | undefined
  readonly onDeleted: NonNullable<ReadSplitOptions['onDeleted']>
  /** Whether the columns' partitioning is ignored, as for temporary files. Default false. */
  readonly isUnpartitioned?: boolean | undefined
  /** Default false. */
  readonly skipCorrupt?: boolean | undefined
  /** Set for an upsert table, whose deletions and records without a key get no rows. */
  readonly upsert?: Envelope | undefined
  /** See the field of this name in `OutputSchema`. If it is empty, values are not read. */
  readonly usedColumns?: readonly string[] | undefined
  /** Whether all records count as deletions, so that the result has only their keys. Default false. */
  readonly readsOnlyKeys?: boolean | undefined
}

export interface EncodedFiles {
  readonly files: readonly DataFile[]
  /** See the fields of these names in `Checkpoint`. */
  readonly rejectedCount: number
  readonly misfitCount: number
  /** The ranges that were deleted before they could be read, and the corrupt ones that `skipCorrupt` skipped. */
  readonly deleted: readonly ReplayGap[]
  /** For each split, the range within which compaction has removed tombstones, if there is one. */
  readonly compacted: readonly ReplayGap[]
  /** Of each split, in order. */
  readonly trails: readonly SplitTrail[]
  /** Of each task, in order. Only upserts have any. */
  readonly changes?: readonly Changes[]
  /** See the field of this name in `TableRows`. */
  readonly unknownKeyIds?: readonly number[]
}

export interface SplitTrail {
  readonly partition: number
  readonly trail: Trail
}

export type EncodeResult = EncodedFiles | { readonly observation: Observation }

export interface EncodeContext extends FileDestination {
  readonly source: ReplaySource
  readonly schemaRegistry: string | SchemaRegistryOptions | undefined
  /** Receives the stored size of each batch that was read. */
  readonly onRead: (bytes: number) => void
}

/**
 * The first columns of a table are derived from this many records, because observing a record without columns is slow.
 * The other records of the first commit can still change them.
 */
const FIRST_SAMPLE_RECORD_COUNT = 2048
const REGISTRY_ALTERNATIVE = 'Or use another registry with --schema-registry, or the option schemaRegistry.'

/** Errors: those of the source, the registry and the store. */
export async function encodeSplits(request: EncodeRequest, context: EncodeContext): Promise<EncodeResult> {
  const { splits, columns, committedId, filter, onDeleted, skipCorrupt, isUnpartitioned, upsert } = request
  const { source, schemaRegistry, signal } = context
  const loader = new SchemaLoader(source, schemaRegistry, signal, REGISTRY_ALTERNATIVE)
  const decoder = new ReplayDecoder(loader)
  const rows = new TableRows(columns, decoder, request.usedColumns)
  const { observer } = rows
  const module = await loadParquetWriter()
  let files: PartitionFiles | null = new PartitionFiles(module, columns, context, isUnpartitioned)
  let sampleLeft = lacksFieldColumns(columns) ? FIRST_SAMPLE_RECORD_COUNT : Number.POSITIVE_INFINITY
  /** Returns null if the record has no row. */
  const rowOf = (record: LogRecord): readonly unknown[] | null => {
    if (upsert === undefined) return rows.shape(record)
    return rows.shapeChange(request.readsOnlyKeys ? { ...materialize(record), value: null } : record, upsert)
  }
  const visit = (partition: number, record: LogRecord): void => {
    if (files === null) {
      rowOf(record)
      sampleLeft--
    } else if (upsert === undefined) addRecord(files, rows, partition, record)
    else {
      const route = files.route(leadingCells(partition, record))
      const row = route && rowOf(record)
      if (row !== null) files.add(route!, row)
    }
  }
  const observed = async (): Promise<EncodeResult> => {
    await observer.schemas.loadVersions(loader, splits[0]!.topic, upsert === 'debezium' ? afterTypeOf : undefined)
    return { observation: observer.take() }
  }
  for (let isFirstPass = true; ; isFirstPass = false) {
    // The gaps of a pass include those of the earlier ones.
    const deleted: ReplayGap[] = []
    const compacted = new Map<string, ReplayGap>()
    const onGap = (gap: ReplayGap): void => {
      if (gap.cause === 'deleted' || gap.cause === 'corrupt') deleted.push(gap)
      if (gap.cause !== 'control') rows.changes.incomplete.add(gap.partition)
      if (gap.detail !== TOMBSTONES_REMOVED) return
      compacted.set(gap.splitId, { ...(compacted.get(gap.splitId) ?? gap), endOffset: gap.endOffset })
    }
    const trails: SplitTrail[] = []
    for (const split of splits) {
      decoder.beginSplit(split)
      rows.beginPartition(split)
      const reader = readSplit(source, split, { filter, onDeleted, skipCorrupt, onGap, signal })
      for await (const batch of reader) {
        await decoder.forEach(batch, (record) => visit(split.partition, record))
        if (isFirstPass) context.onRead(batch.sizeBytes)
        if (files !== null && observer.needsColumns(committedId)) files = null
        if (files?.hasClosed) await files.uploadClosed()
        if (sampleLeft <= 0) return await observed()
      }
      trails.push({ partition: split.partition, trail: reader.trail })
    }
    if (files === null) return await observed()
    if (!(await files.endPass()))
      return {
        files: files.uploaded,
        ...rows.counts,
        deleted,
        compacted: [...compacted.values()],
        trails,
        changes: [rows.changes.finish()],
        unknownKeyIds: [...rows.unknownKeyIds],
      }
  }
}

/** Writes and counts the record's row if it belongs to the current pass. */
function addRecord(files: PartitionFiles, rows: TableRows, partition: number, record: LogRecord): void {
  const { rejectedCount, misfitCount } = rows.counts
  const row = files.needsWholeRow ? rows.shape(record) : null
  const route = files.route(row ?? leadingCells(partition, record))
  if (route === null) Object.assign(rows.counts, { rejectedCount, misfitCount })
  else files.add(route, row ?? rows.shape(record))
}
