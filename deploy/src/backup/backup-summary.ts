/** Counts and texts that the reports of `backup`, `backup verify` and `restore` share. */

import type { BackupSettings } from '@stratalog/bucket'
import type { BackupTopic } from '@stratalog/bucket/backup'
import { joinFirst, pluralize } from '@stratalog/proto'

/** Counts of what a backup holds in addition to records. */
export interface StateCounts {
  readonly delayedJobCount: number
  readonly scheduleCount: number
  readonly settingCount: number
  readonly schemaCount: number
}

const LISTED_PROBLEMS_MAX = 5

export function countState(
  topics: readonly BackupTopic[],
  settings: readonly BackupSettings[] | null,
  schemas: { readonly schemaCount: number } | undefined,
): StateCounts {
  const files = topics.flatMap(({ delayedJobs }) => delayedJobs ?? [])
  return {
    delayedJobCount: files.reduce((sum, file) => sum + file.delayedJobCount, 0),
    scheduleCount: files.reduce((sum, file) => sum + file.scheduleCount, 0),
    settingCount: (settings ?? []).reduce((sum, scope) => sum + Object.keys(scope.settings).length, 0),
    schemaCount: schemas?.schemaCount ?? 0,
  }
}

/** Formats each count that is not 0, such as `2 schedules`. */
export function countsText({ delayedJobCount, scheduleCount, settingCount, schemaCount }: StateCounts): string[] {
  const counts = {
    'delayed job': delayedJobCount,
    schedule: scheduleCount,
    schema: schemaCount,
    'dynamic setting': settingCount,
  }
  return Object.entries(counts).flatMap(([noun, count]) => (count === 0 ? [] : [pluralize(count, noun)]))
}

/** Joins the first problems into one line. */
export function summarizeProblems(problems: readonly string[]): string {
  return joinFirst(problems, LISTED_PROBLEMS_MAX, '; ')
}

const LISTED_NAMES_MAX = 10

/** Joins the first names with commas, and gives only the count of the others. */
export function formatNames(names: readonly string[]): string {
  return joinFirst(names, LISTED_NAMES_MAX)
}
