/**
 * File names in an output directory. They depend only on the split, so that a second run writes the same files. Readers
 * such as DuckDB and Spark skip names that begin with `_`.
 */
import { offsetText, type ReplaySplit } from '../manifest.ts'

export const CHECKPOINT_FILE = '_checkpoint.ndjson'
/** Exists while a replay runs. */
export const LOCK_FILE = '_lock'
export const SUMMARY_FILE = '_summary.json'
/** Empty; written last, when the output is complete. */
export const SUCCESS_FILE = '_SUCCESS'
/** Written instead of `_SUCCESS` if records are missing. It lists what is missing. */
export const INCOMPLETE_FILE = '_INCOMPLETE'
/** The directory of the reject files, which hold the records that did not fully fit the columns. */
export const REJECTS_DIRECTORY = '_rejected'
/** Suffix of files that are being written. */
export const TEMPORARY_ENDING = '.tmp'

/** `topic=T/part=P/<start>-<end>.<extension>` */
export function splitFilePath(split: ReplaySplit, extension: string): string {
  const { topic, partition, startOffset, endOffset } = split
  return `topic=${topic}/part=${partition}/${offsetText(startOffset)}-${offsetText(endOffset)}${extension}`
}

export function rejectFilePath(split: ReplaySplit): string {
  return `${REJECTS_DIRECTORY}/${splitFilePath(split, '.ndjson')}`
}
