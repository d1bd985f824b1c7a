/**
 * The sinks to which an application can send the records of a replay. A replay is divided into *splits*, each of which
 * is an offset range of one partition.
 */
import type { LogRecord } from '@stratalog/proto/records'
import type { SchemaRegistryOptions } from '@stratalog/registry/client'
import type { RecordFilter } from '../engine/record-filter.ts'
import type { ReplayManifest, ReplaySplit } from '../manifest.ts'
import type { ReadPolicy } from '../read-options.ts'
import type { ReplaySource } from '../source.ts'
import type { FormOptions } from './form-options.ts'

/**
 * Writes one file per split, `<dir>/topic=T/part=P/<start>-<end>.<extension>`, plus a checkpoint, a summary and
 * `_SUCCESS`. Except in NDJSON, a topic without records gets a file with the columns and no rows.
 */
export interface FileSink extends FormOptions {
  readonly kind: 'files'
  /** A directory that is empty or does not exist; with `resume` or `append`, also that of an earlier run. */
  readonly dir: string
}

/** Receives the records as one stream of text (NDJSON or CSV), in order within each partition. */
export interface TextSink extends FormOptions {
  readonly kind: 'text'
  /** Receives the next bytes. The next call waits for the returned promise. */
  write(bytes: Buffer): void | Promise<void>
}

/**
 * Delivers records to the application's thread, after the workers have decompressed and filtered them. Splits are
 * delivered one after another, in offset order within each partition, and in the same order in every run.
 */
export interface RecordSink {
  readonly kind: 'records'
  /** Identifies the sink in the checkpoint, so that a different sink cannot resume it. Default `records`. */
  readonly name?: string | undefined
  open?(context: RecordSinkContext): void | Promise<void>
  /** Receives consecutive records of a split, as views on one buffer. The next call waits for the returned promise. */
  records(records: Iterable<LogRecord>, split: ReplaySplit): void | Promise<void>
  /**
   * Called after the last record of a split. The result, which must be plain JSON, is awaited and stored in the
   * checkpoint.
   */
  splitDone?(split: ReplaySplit): unknown
  /** Called at the end of every run, also when `open` failed or was not called. */
  close?(): void | Promise<void>
}

export interface RecordSinkContext {
  readonly manifest: ReplayManifest
  /** Whether an earlier run began this replay, even if it finished no split. */
  readonly isResumed: boolean
  /**
   * The splits that earlier runs finished, in order of completion, each with the result of `splitDone`. Of the runs
   * before an append, only the last split is listed.
   */
  readonly doneSplits: readonly { readonly splitId: string; readonly sinkState: unknown }[]
  /** The replay's options of these names. */
  readonly options: ReadPolicy & {
    readonly source: ReplaySource
    readonly filter?: RecordFilter | undefined
    readonly decode?: boolean | undefined
    readonly schemaRegistry?: string | SchemaRegistryOptions | undefined
  }
}

export interface MergedRecord {
  readonly record: LogRecord
  readonly split: ReplaySplit
  /** Whether the record fails the filter's conditions on values or headers, or is too old. It has passed all others. */
  readonly isExcluded: boolean
}

/** A sink that keeps the state of keys, for which it may need the records of all partitions in one order. */
export interface MergingSink extends RecordSink {
  /** Whether it needs that order even without a filter. */
  readonly joinsPartitions: boolean
  /** Once it is open: whether it needs the records that are older than the start time, marked as excluded. */
  readonly tracksKeys: boolean
  /** Once it is open: the source topics in which a lost tombstone would leave an old value current. */
  readonly topicsNeedingTombstones: ReadonlySet<string>
  /** Replaces `records`. */
  merged(records: readonly MergedRecord[]): Promise<void>
}

/**
 * A module that processes the records in the worker threads. It must export `openSplit(split, options)`, which returns
 * an object with `batch(batch)`, `close()` and optionally `discard()`.
 */
export interface ModuleSink {
  readonly kind: 'module'
  /** The module's `file:` URL, or any other specifier that `import()` accepts. */
  readonly url: string
  /** Plain data for `openSplit`. */
  readonly options?: unknown
}

export type ReplaySink = FileSink | TextSink | RecordSink | ModuleSink
