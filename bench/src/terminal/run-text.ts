/** Renders a benchmark run for the terminal: results, whether performance targets were met, and machine noise. */
import { figureTables } from '../perf/results/figure-tables.ts'
import { settingsTable } from '../perf/results/run-notes.ts'
import { isDisturbed, noiseNotes } from '../perf/results/turn-record.ts'
import type { WorkloadRun } from '../perf/results/workload-run.ts'
import { judge } from '../perf/targets/judge.ts'
import type { Target } from '../perf/targets/target.ts'
import { targetTable } from '../perf/targets/target-table.ts'
import { renderTable } from './text-table.ts'

/** @param targets the targets of all workloads */
export function renderRun(run: WorkloadRun, targets: readonly Target[]): string {
  const { workload, samples, turns, contenders } = run
  const verdicts = targets
    .filter((target) => target.workload === workload.name)
    .map((target) => judge(target, samples))
    .filter(({ status }) => status !== 'not measured')
  const tables = [
    ...figureTables(samples, { leadsWithCpu: isDisturbed(turns) }),
    ...(verdicts.length === 0 ? [] : [targetTable(verdicts)]),
  ]
  const noise = noiseNotes(turns)
  const versions = settingsTable(contenders).rows.map(([name, ...rest]) => {
    return `${name}: ${rest.filter((text) => text !== '').join(', ')}`
  })
  return [
    workload.title,
    ...tables.map((table) => `${renderTable(table)}\n`),
    ...versions,
    noise.summary,
    ...(noise.warning === null ? [] : [`warning: ${noise.warning}`]),
  ].join('\n')
}
