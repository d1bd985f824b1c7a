/**
 * Formats benchmark samples as text tables for the terminal, the report and bench/README.md.
 *
 * A figure is a measured quantity, and a contender is a system under test. Each group of figures gets one table, which
 * shows the medians of all benchmark rounds. For the first figure, the table also shows the ratio of Stratalog to each
 * contender with the same durability guarantee (durability class). A sample's `cell` field names its benchmark case.
 */
import { DURABILITY_CLASSES } from '../systems/system.ts'
import { FIGURE_GROUPS, FIGURES, type FigureGroup, type FigureName, figuresOf } from './figures.ts'
import { ratiosOf, type Sample, type SampleKey, valuesOf } from './samples.ts'
import { isSaturated, NO_IDLE_CPU } from './saturation.ts'
import { formatNumber, formatSpread, spreadOf } from './statistics.ts'

/** Stratalog's contender name. By default, all other contenders are compared with it. */
export const STRATALOG_CONTENDER = 'stratalog'

/** The number of columns before the first figure. They are aligned left. */
export const KEY_COLUMN_COUNT = 3

/** A table of formatted text. Every row has as many cells as the header row, `head`. */
export interface FigureTable {
  readonly title: string
  readonly head: readonly string[]
  readonly rows: readonly (readonly string[])[]
}

const RATIO_DIGITS = 2

export interface TableOptions {
  /** Whether only the main figures of each group are included. */
  readonly isBrief?: boolean
  /** Whether CPU steal has made the rates unreliable. */
  readonly leadsWithCpu?: boolean
}

export function figureTables(samples: readonly Sample[], options: TableOptions = {}): FigureTable[] {
  return FIGURE_GROUPS.flatMap((group) => {
    const names = columnsOf(samples, group, options)
    const mainFigure = names[0]
    if (mainFigure === undefined) return []
    const keys = distinctSampleKeys(samples)
    const rows = keys
      .map((key) => ({ key, figures: names.map((name) => medianCell(valuesOf(samples, key, name), name)) }))
      .filter(({ figures }) => figures.some((cell) => cell !== ''))
      .map(({ key, figures }) => [
        key.cell,
        key.durabilityClass,
        key.contender,
        ...figures,
        ratioCell(samples, mainFigure, key, stratalogKeyFor(keys, key)),
      ])
    const titles = names.map((name) => FIGURES[name].title)
    const hasRatios = rows.some((row) => row.at(-1) !== '')
    return [
      hasRatios
        ? { title: group.title, head: ['case', 'class', 'contender', ...titles, ratioTitle(mainFigure)], rows }
        : {
            title: group.title,
            head: ['case', 'class', 'contender', ...titles],
            rows: rows.map((row) => row.slice(0, -1)),
          },
    ]
  })
}

function columnsOf(samples: readonly Sample[], group: FigureGroup, options: TableOptions): FigureName[] {
  const names = measuredFigures(samples, figuresOf(group))
  const cpu = names.filter((name) => name === group.cpuFigure)
  const shown = options.isBrief === true ? [...names.slice(0, group.readmeCount), ...cpu] : names
  return [...new Set([...(options.leadsWithCpu === true ? cpu : []), ...shown])]
}

export function measuredFigures(samples: readonly Sample[], names: readonly FigureName[]): FigureName[] {
  return names.filter((name) => samples.some(({ figures }) => figures[name] !== undefined))
}

/** Returns the distinct sample keys, sorted by case, then durability class, then first appearance. */
export function distinctSampleKeys(samples: readonly Sample[]): SampleKey[] {
  const keys = new Map<string, SampleKey>()
  for (const { contender, durabilityClass, cell } of samples) {
    const id = `${cell}\n${durabilityClass}\n${contender}`
    if (!keys.has(id)) keys.set(id, { contender, durabilityClass, cell })
  }
  const cells = [...new Set([...keys.values()].map(({ cell }) => cell))]
  return [...keys.values()].sort(
    (a, b) =>
      cells.indexOf(a.cell) - cells.indexOf(b.cell) ||
      DURABILITY_CLASSES.indexOf(a.durabilityClass) - DURABILITY_CLASSES.indexOf(b.durabilityClass),
  )
}

function ratioTitle(figure: FigureName): string {
  const { title, better } = FIGURES[figure]
  return `${title}: Stratalog relative to it${better === 'higher' ? '' : ' (lower is better)'}`
}

function medianCell(values: readonly number[], figure: FigureName): string {
  return values.length === 0 ? '' : formatNumber(spreadOf(values).median, FIGURES[figure].digits)
}

/**
 * Returns the Stratalog row to compare with `over`: the nearest one before it, or else the first. If Stratalog was
 * not measured in majority-memory, its first row in majority-fsync is used, whose guarantee is stronger. Null if `over` is itself Stratalog.
 */
function stratalogKeyFor(keys: readonly SampleKey[], competitor: SampleKey): SampleKey | null {
  if (isStratalog(competitor)) return null
  const stratalogKeys = keys.filter((key) => isStratalog(key) && key.cell === competitor.cell)
  const sameClass = stratalogKeys.filter((key) => key.durabilityClass === competitor.durabilityClass)
  const stronger = stratalogKeys.find(
    (key) => competitor.durabilityClass === 'majority-memory' && key.durabilityClass === 'majority-fsync',
  )
  return sameClass.findLast((key) => keys.indexOf(key) < keys.indexOf(competitor)) ?? sameClass[0] ?? stronger ?? null
}

/** Whether the contender is Stratalog, through its own client or another one, such as `stratalog/java`. */
function isStratalog({ contender }: SampleKey): boolean {
  return contender === STRATALOG_CONTENDER || contender.startsWith(`${STRATALOG_CONTENDER}/`)
}

function ratioCell(
  samples: readonly Sample[],
  figure: FigureName,
  competitor: SampleKey,
  stratalogKey: SampleKey | null,
): string {
  if (stratalogKey === null) return ''
  const ratios = ratiosOf(samples, figure, { of: stratalogKey, over: competitor })
  if (ratios.length === 0) return ''
  return isSaturated(samples, figure, [stratalogKey, competitor]) ? NO_IDLE_CPU : formatSpread(ratios, RATIO_DIGITS)
}
