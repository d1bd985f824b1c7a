/**
 * Messages between the main thread and the workers of a replay. Everything can be cloned between threads. A worker
 * reads one split at a time, which is an offset range of one partition.
 */
import type { PlainError } from '@stratalog/proto/threads'
import type { SchemaRegistryOptions } from '@stratalog/registry/client'
import type { SourceAccess } from '../cluster/source-access.ts'
import type { ReplayGap } from '../gap.ts'
import type { ReplaySplit } from '../manifest.ts'
import type { ReadPolicy } from '../read-options.ts'
import type { FileForm } from '../sinks/file-format.ts'
import type { Misfit } from '../sinks/misfits.ts'
import type { WrittenFile } from '../sinks/split-file.ts'
import type { ReplaySourceSpec } from '../source.ts'
import type { RateLimit } from './rate-limiter.ts'
import type { RecordFilter } from './record-filter.ts'

export type WorkerOutput =
  | { readonly kind: 'files'; readonly directory: string; readonly form: FileForm }
  | { readonly kind: 'text'; readonly form: FileForm }
  | { readonly kind: 'records' }
  | { readonly kind: 'module'; readonly url: string; readonly options: unknown }

export interface WorkerSetup {
  readonly source: ReplaySourceSpec
  readonly access?: SourceAccess | undefined
  readonly output: WorkerOutput
  readonly filter: RecordFilter | undefined
  /** Whether keys and values with a schema are decoded. Default false. */
  readonly decode?: boolean | undefined
  /** Replaces the source's schemas. Like `access`, it contains secrets that must not be persisted. */
  readonly schemaRegistry?: string | SchemaRegistryOptions | undefined
  readonly readPolicy: ReadPolicy
  readonly rateLimit: RateLimit | null
}

export type ToWorker =
  | { readonly type: 'split'; readonly split: ReplaySplit; readonly withHeader: boolean }
  /** Flow control: the main thread has consumed this many bytes of the worker's output chunks. */
  | { readonly type: 'credit'; readonly bytes: number }
  | { readonly type: 'stop' }

/** Counts of one split, or sums over several. */
export interface SplitCounts {
  readonly recordCount: number
  /** Records that the filter excluded. */
  readonly filteredCount: number
  /** Records that did not fully match the output schema. They are also written to a reject file. */
  readonly rejectedCount: number
  /** Offsets without a record. */
  readonly missingCount: number
  /** Bytes of batches read, as stored. */
  readonly readBytes: number
}

/** A finished split. Plain JSON, because it is stored as a line of the checkpoint. */
export interface SplitResult extends SplitCounts {
  readonly splitId: string
  readonly gaps: readonly ReplayGap[]
  /** The output file; null if the split has no records, or the sink writes no files. */
  readonly file: WrittenFile | null
  /** The reject file, which lists the records that did not match the schema, with the reasons; null if none. */
  readonly rejects: WrittenFile | null
  /** Values that were not written to their expected column or in their expected form. Absent in 0.1.0 checkpoints. */
  readonly misfits?: readonly Misfit[] | undefined
  /** The selected fields that occur in no record of the split. Absent in checkpoints of earlier releases. */
  readonly absentFields?: readonly string[] | undefined
  /**
   * The fields of `where` conditions that occur in no record that the worker has examined. Absent if the worker has not
   * examined any record.
   */
  readonly absentWhereFields?: readonly string[] | undefined
  /** Likewise, those that have had no value of the type that their condition compares. */
  readonly incomparableWhereFields?: readonly string[] | undefined
  /** The encoded trail of the batches that were read. Absent in checkpoints from before release 0.4.0. */
  readonly trail?: string | undefined
}

export type FromWorker =
  | { readonly type: 'ready' }
  | { readonly type: 'progress'; readonly splitId: string; readonly counts: SplitCounts; readonly position: number }
  | { readonly type: 'chunk'; readonly splitId: string; readonly bytes: Uint8Array }
  | { readonly type: 'done'; readonly result: SplitResult }
  | { readonly type: 'failed'; readonly splitId: string | null; readonly error: PlainError }

export const COUNT_NAMES = ['recordCount', 'filteredCount', 'rejectedCount', 'missingCount', 'readBytes'] as const

/** Builds a `SplitCounts` by calling `countOf` with the name of each field. */
export function countsBy(countOf: (name: keyof SplitCounts) => number): SplitCounts {
  return Object.fromEntries(COUNT_NAMES.map((name) => [name, countOf(name)])) as unknown as SplitCounts
}
