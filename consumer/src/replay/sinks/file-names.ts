/**
 * The names of the files in a replay's output directory. A data file's name depends only on its split (an offset range
 * of one partition), so that a second run writes the same files. The other names begin with `_`, because readers such
 * as DuckDB and Spark skip such files.
 */
import { offsetText, type ReplaySplit } from '../manifest.ts'

export const CHECKPOINT_FILE = '_checkpoint.ndjson'
/** Exists while a replay runs. */
export const LOCK_FILE = '_lock'
/** Describes the last finished run. */
export const SUMMARY_FILE = '_summary.json'
/** The directory with the summaries of an appended export's earlier runs. */
export const SUMMARIES_DIRECTORY = '_summaries'
/** Empty; written last, when the output is complete. */
export const SUCCESS_FILE = '_SUCCESS'
/** Written instead of `_SUCCESS` if records are missing. It lists what is missing. */
export const INCOMPLETE_FILE = '_INCOMPLETE'
/** The directory of the reject files, which hold the records that did not fully fit the columns. */
export const REJECTS_DIRECTORY = '_rejected'
/** Suffix of files that are being written. */
export const TEMPORARY_SUFFIX = '.tmp'

/** `topic=T/part=P/<start>-<end>.<extension>` */
export function splitFilePath(
  split: Pick<ReplaySplit, 'topic' | 'partition' | 'startOffset' | 'endOffset'>,
  extension: string,
): string {
  const { topic, partition, startOffset, endOffset } = split
  return `topic=${topic}/part=${partition}/${offsetText(startOffset)}-${offsetText(endOffset)}${extension}`
}

export function rejectFilePath(split: ReplaySplit): string {
  return `${REJECTS_DIRECTORY}/${splitFilePath(split, '.ndjson')}`
}
