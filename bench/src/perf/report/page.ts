/**
 * Renders the benchmark report as one self-contained HTML page. The performance targets come first, then each workload
 * with its plots, tables, settings and profiles. Results of different durability classes never share a plot.
 */
import { type FigureTable, figureTables, KEY_COLUMN_COUNT } from '../results/figure-tables.ts'
import { machineText, scaledDownWarning, settingsTable } from '../results/run-notes.ts'
import { isDisturbed, noiseNotes } from '../results/turn-record.ts'
import type { ContenderInfo, StoredRun } from '../results/workload-run.ts'
import { DURABILITY_CLASSES, DURABILITY_GUARANTEES, type DurabilityClass } from '../systems/system.ts'
import { judge, type Verdict } from '../targets/judge.ts'
import type { Target } from '../targets/target.ts'
import { targetTable } from '../targets/target-table.ts'
import { type Markup, markup, Markup as RawMarkup } from './markup.ts'
import { PAGE_STYLE } from './page-style.ts'
import { type Palette, paletteOf } from './palette.ts'
import { drawPlot } from './plot.ts'
import { plotsOf } from './plot-data.ts'

export function reportPage(runs: readonly StoredRun[], targets: readonly Target[]): string {
  const palette = paletteOf(runs.flatMap(({ contenders }) => contenders.map(({ name }) => name)))
  const verdicts = targets.map((target) => {
    return judge(target, runs.find(({ workload }) => workload.name === target.workload)?.samples ?? [])
  })
  const links = runs.map(({ workload }) => markup`<a href="#${workload.name}">${workload.title}</a>`)
  const page = markup`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Stratalog benchmarks</title>
<style>${new RawMarkup(PAGE_STYLE)}</style>
</head>
<body>
<h1>Stratalog benchmarks</h1>
<p class="soft">Medians over rounds in which all contenders took turns; whiskers and brackets go from the lowest to the highest value.
Compare figures only within a class of durability, and ratios rather than figures: they survive another machine or hour.</p>
<nav>${links}</nav>
${targetSection(verdicts)}
${runs.map((run) => runSection(run, palette))}
</body>
</html>
`
  return page.text
}

function targetSection(verdicts: readonly Verdict[]): Markup {
  const countOf = (status: Verdict['status']): number => verdicts.filter((verdict) => verdict.status === status).length
  return markup`<h2 id="targets">Targets</h2>
<p><span class="met">${countOf('met')} met</span>, <span class="missed">${countOf('missed')} missed</span>, ${countOf('not measured')} not measured.</p>
${tableOf({ ...targetTable(verdicts), title: '' })}`
}

function runSection(run: StoredRun, palette: Palette): Markup {
  const { workload, samples, turns, contenders } = run
  const noise = noiseNotes(turns)
  const classes = DURABILITY_CLASSES.filter((each) => samples.some(({ durabilityClass }) => durabilityClass === each))
  const warnings = [scaledDownWarning(run), noise.warning].filter((line) => line !== null)
  return markup`<h2 id="${workload.name}">${workload.title}</h2>
<p>${workload.description}</p>
<p class="soft">${machineText(run)} ${noise.summary}</p>
${warnings.map((line) => markup`<p class="warning">${line}</p>\n`)}
${classes.map((durabilityClass) => classSection(run, durabilityClass, palette))}
<details><summary>Versions and settings</summary>${tableOf(settingsTable(contenders))}</details>
${profileSection(run)}`
}

function classSection({ samples, turns }: StoredRun, durabilityClass: DurabilityClass, palette: Palette): Markup {
  const classSamples = samples.filter((sample) => sample.durabilityClass === durabilityClass)
  const plots = plotsOf(classSamples).map(
    (plot) => markup`<figure><figcaption>${plot.title}</figcaption>
${drawPlot(plot, palette)}</figure>
`,
  )
  return markup`<h3>${durabilityClass}: ${DURABILITY_GUARANTEES[durabilityClass]}</h3>
<div class="plots">${plots}</div>
<details open><summary>Figures</summary>${figureTables(classSamples, { leadsWithCpu: isDisturbed(turns) }).map(tableOf)}</details>
`
}

function profileSection({ contenders }: StoredRun): Markup | string {
  const tables = contenders.flatMap(profileTables)
  return tables.length === 0 ? '' : markup`<details><summary>Profiles</summary>${tables.map(tableOf)}</details>`
}

const VERDICT_CSS_CLASSES: readonly (readonly [RegExp, string])[] = [
  [/^met/, 'met'],
  [/^missed$/, 'missed'],
]

function tableOf({ title, head, rows }: FigureTable): Markup {
  const kind = (column: number): string => (column < KEY_COLUMN_COUNT ? 'text' : 'number')
  const cell = (text: string, column: number): Markup => {
    const verdict = VERDICT_CSS_CLASSES.find(([pattern]) => pattern.test(text))?.[1]
    return markup`<td class="${verdict === undefined ? kind(column) : `${kind(column)} ${verdict}`}">${text}</td>`
  }
  return markup`<div class="wide"><table>${title === '' ? '' : markup`<caption>${title}</caption>`}
<tr>${head.map((text, column) => markup`<th class="${kind(column)}">${text}</th>`)}</tr>
${rows.map((row) => markup`<tr>${row.map(cell)}</tr>\n`)}</table></div>
`
}

const PERCENT = 100
const MEGABYTE = 1e6

/** Two tables for each process: by CPU time and by allocated bytes. */
function profileTables({ name, durabilityClass, profiles }: ContenderInfo): FigureTable[] {
  return profiles.flatMap(({ process, time, allocations }) => {
    const processLabel = `${name} ${durabilityClass}, ${process}`
    return [
      framesTable(`${processLabel}: ${time.total.toFixed(1)} s of work`, time.frames),
      framesTable(`${processLabel}: ${(allocations.total / MEGABYTE).toFixed(0)} MB allocated`, allocations.frames),
    ]
  })
}

function framesTable(title: string, frames: ContenderInfo['profiles'][number]['time']['frames']): FigureTable {
  const rows = frames.map((frame) => [frame.name, frame.place, `${(frame.share * PERCENT).toFixed(1)} %`])
  return { title, head: ['function', 'location', 'self'], rows }
}
