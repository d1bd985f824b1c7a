/** Determines the state of an export from its checkpoint, in order to append to it. */
import { isJsonObject } from '@stratalog/proto/exact-json'
import type { ReplayManifest } from '../manifest.ts'
import { extensionOf, type FileForm } from '../sinks/file-format.ts'
import { SUMMARY_FILE, splitFilePath } from '../sinks/file-names.ts'
import { type OutputFiles, withOutputErrors } from '../sinks/output-files.ts'
import { copiedSplits } from './check-ancestry.ts'
import { addRun, emptyTotals } from './export-totals.ts'
import { checkpointMismatch, type JournalContent, type JournalEntry, tryParseJson } from './journal.ts'
import { type ExportTotals, summarize } from './summary.ts'

export interface ExistingExport {
  readonly directory: string
  /** The totals of the finished runs. */
  readonly finished: ExportTotals
  /** The totals including the interrupted run, whose whole plan counts as exported. */
  readonly planned: ExportTotals
  /**
   * The last run, if it was interrupted. The next run takes over its splits unchanged, because their files may already
   * exist, even if the checkpoint does not list them.
   */
  readonly interrupted: { readonly manifest: ReplayManifest; readonly entries: readonly JournalEntry[] } | null
  /** The form of the files with rows; null if there are none, so that the columns may still change. */
  readonly form: FileForm | null
}

/** Errors: CHECKPOINT_MISMATCH if the export cannot be continued; OUTPUT_FAILED. */
export function inspectExport(files: OutputFiles, directory: string, checkpoint: JournalContent): ExistingExport {
  const { header, entries } = checkpoint
  const { manifest, startedAtMs, earlier = emptyTotals(manifest.from, startedAtMs) } = header
  if (manifest.splits.some(({ period }) => period?.toTimestampMs !== undefined)) {
    const hint = 'Start an export that is to be continued with append, in another directory.'
    throw checkpointMismatch(directory, `it has passed over the records from ${manifest.to} on`, hint)
  }
  const form = header.resolved as FileForm | null
  const times = { startedAtMs, finishedAtMs: startedAtMs, durationMs: 0 }
  const run = summarize({ manifest, form, results: entries, resumedSplitCount: 0, ...times })
  const planned = addRun(earlier, run, manifest.topics, copiedSplits(manifest, entries))
  const isFinished = isRunFinished(files, directory, checkpoint)
  const hasRows =
    form === null ||
    planned.recordCount > 0 ||
    manifest.splits.some((split) => files.exists(`${directory}/${splitFilePath(split, extensionOf(form))}`))
  return {
    directory,
    finished: isFinished ? planned : earlier,
    planned,
    interrupted: isFinished ? null : { manifest, entries },
    form: hasRows ? form : null,
  }
}

/** Whether the checkpoint's run has read all its splits and written its summary. Errors: OUTPUT_FAILED. */
export function isRunFinished(files: OutputFiles, directory: string, { header, entries }: JournalContent): boolean {
  const { id, splits } = header.manifest
  return entries.length === splits.length && summarizedManifestId(files, directory) === id
}

function summarizedManifestId(files: OutputFiles, directory: string): unknown {
  const path = `${directory}/${SUMMARY_FILE}`
  if (!files.exists(path)) return null
  const summary = tryParseJson(withOutputErrors(path, () => files.read(path)).toString('utf8'))
  return isJsonObject(summary) ? summary['manifestId'] : null
}
