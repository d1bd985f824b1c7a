/** The part of bench/README.md that `npm run bench -- report` writes: targets and figures of the published runs. */
import { type FigureTable, figureTables, KEY_COLUMN_COUNT } from '../results/figure-tables.ts'
import { machineText, quickLookText, settingsTable } from '../results/run-notes.ts'
import type { StoredRun } from '../results/stored-runs.ts'
import { noiseNotes } from '../results/turn-record.ts'
import { judge } from '../targets/judge.ts'
import type { Target } from '../targets/target.ts'
import { targetTable } from '../targets/target-table.ts'
import { readmePlots } from './readme-plots.ts'

const BEGIN = '<!-- figures: written by `npm run bench -- report`, never by hand -->'
const END = '<!-- end of figures -->'

/** Replaces the text between the markers. Throws when there are none. */
export function replacePart(readme: string, part: string): string {
  const [begin, end] = [readme.indexOf(BEGIN), readme.indexOf(END)]
  if (begin === -1 || end < begin) throw new RangeError(`the text must have the lines ${BEGIN} and ${END}`)
  return `${readme.slice(0, begin)}${BEGIN}\n\n${part}\n${readme.slice(end)}`
}

export function readmePart(runs: readonly StoredRun[], targets: readonly Target[]): string {
  const verdicts = targets.map((target) => {
    return judge(target, runs.find(({ workload }) => workload.name === target.workload)?.samples ?? [])
  })
  return [`### Targets\n\n${tableOf(targetTable(verdicts))}`, ...runs.map(runPart)].join('\n')
}

function runPart(run: StoredRun): string {
  const { workload, samples, contenders, turns } = run
  const noise = noiseNotes(turns)
  const quickLook = quickLookText(run)
  return [
    `### ${workload.title}`,
    workload.description,
    ...readmePlots(run).map(({ file, title }) => `**${title}**\n\n![${title}](results/latest/${file})`),
    ...figureTables(samples).map((table) => `**${table.title}**\n\n${tableOf(table).trimEnd()}`),
    [quickLook, machineText(run), noise.summary, noise.warning].filter((each) => each !== null).join(' '),
    `<details><summary>Versions and settings</summary>\n\n${tableOf(settingsTable(contenders))}\n</details>\n`,
  ].join('\n\n')
}

function tableOf({ head, rows }: FigureTable): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |\n`
  const rule = head.map((_, column) => (column < KEY_COLUMN_COUNT ? '---' : '---:'))
  return [head, rule, ...rows].map(line).join('')
}
