/**
 * Draws an SVG bar chart with one horizontal bar per contender (system under test), grouped by benchmark case. Each bar
 * shows the median, with a label and a whisker from minimum to maximum.
 */
import { formatNumber } from '../results/statistics.ts'
import { type Markup, markup } from './markup.ts'
import type { Palette } from './palette.ts'
import type { PlotData, PlotPoint } from './plot-data.ts'
import { linearScale, linearTicks, type Scale, tickText } from './scales.ts'

const WIDTH = 560
/** X coordinate at which the bars begin, with and without contender names. */
const BARS_START_WITH_LABELS = 132
const BARS_START_WITHOUT_LABELS = 4
const BARS_END = 478
const TOP = 4
const ROW_HEIGHT = 19
const BAR_HEIGHT = 13
const CASE_HEADING_HEIGHT = 24
const AXIS_HEIGHT = 20
const TICK_COUNT = 7

/** @param digits the decimal places of the labels. */
export function barPlot({ title, points }: Omit<PlotData, 'figure'>, palette: Palette, digits: number): Markup {
  const max = Math.max(...points.map((point) => point.max)) || 1
  const hasLabels = new Set(points.map(({ contender }) => contender)).size > 1
  const start = hasLabels ? BARS_START_WITH_LABELS : BARS_START_WITHOUT_LABELS
  const x = linearScale([0, max], [start, BARS_END])
  const cases = [...new Set(points.map((point) => point.case))]
  const parts: Markup[] = []
  let y = TOP
  for (const name of cases) {
    if (cases.length > 1) {
      parts.push(markup`<text class="case" x="0" y="${y + CASE_HEADING_HEIGHT - 8}">${name}</text>`)
      y += CASE_HEADING_HEIGHT
    }
    for (const point of points.filter((each) => each.case === name)) {
      const label = hasLabels ? point.contender : ''
      parts.push(bar(point, { x, label, y, color: palette.get(point.contender) ?? '', digits }))
      y += ROW_HEIGHT
    }
  }
  const grid = linearTicks(max, TICK_COUNT).map(
    (tick) => markup`<path class="grid" d="M${round(x(tick))} ${TOP}V${y}"/>
<text class="tick" text-anchor="middle" x="${round(x(tick))}" y="${y + AXIS_HEIGHT - 6}">${tickText(tick)}</text>
`,
  )
  return markup`<svg xmlns="http://www.w3.org/2000/svg" role="img" aria-label="${title}" viewBox="0 0 ${WIDTH} ${y + AXIS_HEIGHT}">
${grid}${parts}</svg>`
}

interface BarOptions {
  readonly x: Scale
  readonly label: string
  readonly y: number
  readonly color: string
  readonly digits: number
}

function bar({ min, median, max }: PlotPoint, { x, label, y, color, digits }: BarOptions): Markup {
  const origin = x(0)
  const middle = y + ROW_HEIGHT / 2
  const width = round(Math.max(x(median) - origin, 1))
  const [start, end] = [round(x(min)), round(x(max))]
  const whisker =
    end - start < 1
      ? ''
      : markup`<path class="whisker" d="M${start} ${middle}H${end}M${start} ${middle - 3}v6M${end} ${middle - 3}v6"/>`
  const barTop = middle - BAR_HEIGHT / 2
  return markup`<text text-anchor="end" x="${origin - 8}" y="${middle + 4}">${label}</text>
<rect x="${origin}" y="${barTop}" width="${width}" height="${BAR_HEIGHT}" rx="2" fill="${color}"/>${whisker}
<text class="value" x="${Math.max(end, origin + width) + 6}" y="${middle + 4}">${formatNumber(median, digits)}</text>
`
}

function round(coordinate: number): number {
  return Math.round(coordinate * 10) / 10
}
