/** The part of bench/README.md that `npm run bench -- report` writes: targets and figures of the published runs. */
import { type FigureTable, figureTables, KEY_COLUMN_COUNT } from '../results/figure-tables.ts'
import { machineText, scaledDownWarning } from '../results/run-notes.ts'
import { isDisturbed, noiseNotes } from '../results/turn-record.ts'
import type { StoredRun } from '../results/workload-run.ts'
import { judge } from '../targets/judge.ts'
import type { Target } from '../targets/target.ts'
import { targetTable } from '../targets/target-table.ts'
import { tablesFileOf } from './published-files.ts'
import { readmePlots } from './readme-plots.ts'

const BEGIN = '<!-- figures: written by `npm run bench -- report`, never by hand -->'
const END = '<!-- end of figures -->'

/** Replaces the text between the `BEGIN` and `END` lines. Throws if they are missing. */
export function replaceReadmeFigures(readme: string, part: string): string {
  const [begin, end] = [readme.indexOf(BEGIN), readme.indexOf(END)]
  if (begin === -1 || end < begin) throw new RangeError(`the text must have the lines ${BEGIN} and ${END}`)
  return `${readme.slice(0, begin)}${BEGIN}\n\n${part}\n${readme.slice(end)}`
}

export function renderReadmeFigures(runs: readonly StoredRun[], targets: readonly Target[]): string {
  const verdicts = runs.flatMap(({ workload, samples }) => {
    return targets.filter((target) => target.workload === workload.name).map((target) => judge(target, samples))
  })
  const machines = [...new Set(runs.map(machineText))].map((text) => {
    const names = runs.filter((run) => machineText(run) === text).map(({ workload }) => `\`${workload.name}\``)
    return `${names.join(', ')}: ${text}\n`
  })
  return [...machines, `### Results by target\n\n${tableOf(targetTable(verdicts))}`, ...runs.map(runSection)].join('\n')
}

function runSection(run: StoredRun): string {
  // A turn is one system's run in one round. `turns` has the duration and CPU steal of each.
  const { workload, samples, turns } = run
  const warnings = [scaledDownWarning(run), noiseNotes(turns).warning].filter((each) => each !== null)
  return [
    `### ${workload.title}`,
    `${workload.description} Workload: \`${workload.name}\` ([all figures](results/latest/${tablesFileOf(run)})).`,
    ...(run.runCount ? [`Each figure is the median of ${run.runCount} complete runs, with its range.`] : []),
    ...warnings,
    ...readmePlots(run).map(({ file, title }) => `![${title}](results/latest/${file})`),
    ...figureTables(samples, { isBrief: true, leadsWithCpu: isDisturbed(turns) }).map(
      (table) => `**${table.title}**\n\n${tableOf(table).trimEnd()}`,
    ),
  ]
    .join('\n\n')
    .concat('\n')
}

function tableOf({ head, rows }: FigureTable): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |\n`
  const alignmentRow = head.map((_, column) => (column < KEY_COLUMN_COUNT ? '---' : '---:'))
  return [head, alignmentRow, ...rows].map(line).join('')
}
