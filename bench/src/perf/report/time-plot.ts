/** Plots the samples' series over the run: a panel for each series, with a line for each case. */
import type { Sample } from '../results/samples.ts'
import { type Markup, markup } from './markup.ts'
import { linearScale, linearTicks, tickText } from './scales.ts'

const COLORS = ['#2f81f7', '#d29922', '#3fb950', '#db61a2', '#8b949e']
const WIDTH = 560
const LEFT = 44
const RIGHT = 470
const PANEL_HEIGHT = 140
const TITLE_HEIGHT = 32
const LINE_HEIGHT = 16

export function timePlot(samples: readonly Sample[]): Markup {
  const titles = Object.keys(samples[0]?.series ?? {})
  const legend = samples.map(
    ({ cell }, index) =>
      markup`<text x="${RIGHT + 8}" y="${TITLE_HEIGHT + index * LINE_HEIGHT}" style="fill:${COLORS[index] ?? ''}">${cell}</text>\n`,
  )
  const panels = titles.map((title, index) => panel(samples, title, index * PANEL_HEIGHT))
  return markup`<svg xmlns="http://www.w3.org/2000/svg" role="img" aria-label="${titles.join('; ')}" viewBox="0 0 ${WIDTH} ${titles.length * PANEL_HEIGHT + LINE_HEIGHT}">
${legend}${panels}</svg>`
}

function panel(samples: readonly Sample[], title: string, top: number): Markup {
  const lines = samples.map(({ series }) => series?.[title] ?? [])
  const max = Math.max(1, ...lines.flat().map((value) => value ?? 0))
  const x = linearScale([0, lines[0]!.length - 1], [LEFT, RIGHT])
  const y = linearScale([0, max], [top + PANEL_HEIGHT, top + TITLE_HEIGHT])
  const grid = linearTicks(max, 4).map(
    (tick) => markup`<path class="grid" d="M${LEFT} ${Math.round(y(tick))}H${RIGHT}"/>
<text text-anchor="end" x="${LEFT - 6}" y="${Math.round(y(tick)) + 4}">${tickText(tick)}</text>\n`,
  )
  const paths = lines.map((values, index) => {
    const points = values.flatMap((value, at) => (value === null ? [] : `${Math.round(x(at))} ${Math.round(y(value))}`))
    if (points.length === 0) return ''
    return markup`<path d="M${points.join('L')}" fill="none" stroke="${COLORS[index] ?? ''}" stroke-width="1.5"/>\n`
  })
  return markup`<text class="case" x="${LEFT}" y="${top + TITLE_HEIGHT - 8}">${title}</text>\n${grid}${paths}`
}
