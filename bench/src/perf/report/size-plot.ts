/** A line plot over record size, with logarithmic axes. Points are medians, with whiskers from minimum to maximum. */
import { type Markup, markup } from './markup.ts'
import type { Palette } from './palette.ts'
import type { PlotData, PlotPoint } from './plot-data.ts'
import { logScale, logTicks, parseCaseSize, type Scale, tickText } from './scales.ts'

const WIDTH = 560
const HEIGHT = 300
// The edges of the plot area, in SVG coordinates.
const LEFT = 44
const RIGHT = 430
const TOP = 10
const BOTTOM = 272
const LABEL_HEIGHT = 14
/** Margin above the highest and below the lowest value, as a factor. */
const Y_MARGIN_FACTOR = 1.25

interface Line {
  /** The benchmarked system. */
  readonly contender: string
  readonly color: string
  readonly points: readonly { readonly x: number; readonly point: PlotPoint }[]
}

/** Whether the data suits a size plot: at least three cases, all named after a size, and only positive values. */
export function suitsSizePlot({ points }: PlotData): boolean {
  const cases = new Set(points.map((point) => point.case))
  return (
    cases.size >= 3 && [...cases].every((name) => parseCaseSize(name) !== null) && points.every(({ min }) => min > 0)
  )
}

export function sizePlot({ title, points }: PlotData, palette: Palette): Markup {
  const sizes = points.map((point) => parseCaseSize(point.case) ?? 1)
  const x = logScale([Math.min(...sizes), Math.max(...sizes)], [LEFT + 14, RIGHT - 10])
  const yMin = Math.min(...points.map(({ min }) => min)) / Y_MARGIN_FACTOR
  const yMax = Math.max(...points.map(({ max }) => max)) * Y_MARGIN_FACTOR
  const y = logScale([yMin, yMax], [BOTTOM, TOP])
  const lines = [...new Set(points.map(({ contender }) => contender))].map((contender) => ({
    contender,
    color: palette.get(contender) ?? '',
    points: points
      .filter((point) => point.contender === contender)
      .map((point) => ({ x: round(x(parseCaseSize(point.case) ?? 1)), point }))
      .sort((a, b) => a.x - b.x),
  }))
  const grid = logTicks(yMin, yMax).map(
    (tick) => markup`<path class="grid" d="M${LEFT} ${round(y(tick))}H${RIGHT}"/>
<text class="tick" text-anchor="end" x="${LEFT - 6}" y="${round(y(tick)) + 4}">${tickText(tick)}</text>
`,
  )
  const cases = [...new Set(points.map((point) => point.case))].map(
    (name) =>
      markup`<text class="tick" text-anchor="middle" x="${round(x(parseCaseSize(name) ?? 1))}" y="${BOTTOM + 18}">${name}</text>
`,
  )
  return markup`<svg xmlns="http://www.w3.org/2000/svg" role="img" aria-label="${title}" viewBox="0 0 ${WIDTH} ${HEIGHT}">
${grid}${cases}${lines.map((line) => drawLine(line, y))}${drawLabels(lines, y)}</svg>`
}

function drawLine({ color, points }: Line, y: Scale): Markup {
  const path = points.map(({ x, point }) => `${x} ${round(y(point.median))}`).join('L')
  const marks = points.map(
    ({
      x,
      point,
    }) => markup`<path d="M${x} ${round(y(point.min))}V${round(y(point.max))}" stroke="${color}" stroke-width="1.2"/>
<circle cx="${x}" cy="${round(y(point.median))}" r="3.5" fill="${color}"/>
`,
  )
  return markup`<path d="M${path}" fill="none" stroke="${color}" stroke-width="2"/>
${marks}`
}

/** Draws the contenders' names at the ends of their lines, moved apart where they would overlap. */
function drawLabels(lines: readonly Line[], y: Scale): Markup[] {
  const preferredLabels = lines
    .map(({ contender, color, points }) => ({ contender, color, y: y(points.at(-1)?.point.median ?? 1) }))
    .sort((a, b) => a.y - b.y)
  const coordinates = spreadApart(
    preferredLabels.map((label) => label.y),
    { distance: LABEL_HEIGHT, end: BOTTOM },
  )
  return preferredLabels.map(
    ({ contender, color }, index) =>
      markup`<text x="${RIGHT + 6}" y="${round(coordinates[index] ?? 0) + 4}" style="fill:${color}">${contender}</text>
`,
  )
}

/**
 * Separates ascending y coordinates by at least `distance`. They are first moved down, and then back up if they passed
 * `end`.
 */
export function spreadApart(
  coordinates: readonly number[],
  { distance, end }: { readonly distance: number; readonly end: number },
): number[] {
  const moved: number[] = []
  for (const coordinate of coordinates)
    moved.push(Math.max(coordinate, (moved.at(-1) ?? Number.NEGATIVE_INFINITY) + distance))
  let limit = end
  for (let index = moved.length - 1; index >= 0; index--) {
    moved[index] = Math.min(moved[index] ?? 0, limit)
    limit = (moved[index] ?? 0) - distance
  }
  return moved
}

function round(coordinate: number): number {
  return Math.round(coordinate * 10) / 10
}
