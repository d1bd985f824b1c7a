/** Renders the files in bench/results/latest: the samples, full tables and plots of each published benchmark run. */
import { renderRun } from '../../terminal/run-text.ts'
import { machineText } from '../results/run-notes.ts'
import { serializeForPublishing } from '../results/stored-runs.ts'
import type { StoredRun } from '../results/workload-run.ts'
import type { Target } from '../targets/target.ts'
import { readmePlots } from './readme-plots.ts'

/** File contents by file name. */
export function publishedFiles(runs: readonly StoredRun[], targets: readonly Target[]): Map<string, string> {
  const files = new Map<string, string>()
  for (const run of runs) {
    files.set(`${run.workload.name}.json`, serializeForPublishing(run))
    files.set(tablesFileOf(run), `${renderRun(run, targets)}\n${machineText(run)}\n`)
    for (const { file, svg } of readmePlots(run)) files.set(file, svg)
  }
  return files
}

export function tablesFileOf({ workload }: StoredRun): string {
  return `${workload.name}.txt`
}
