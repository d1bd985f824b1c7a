/**
 * Draws the plots for bench/README.md. A benchmark run gets one plot of its first metric for each durability class
 * (write guarantee) in which several systems were measured. Without such a class it gets one plot of all systems, and a
 * run with series gets one plot over time.
 */

import type { Sample } from '../results/samples.ts'
import type { StoredRun } from '../results/workload-run.ts'
import { DURABILITY_CLASSES } from '../systems/system.ts'
import { paletteOf } from './palette.ts'
import { drawPlot } from './plot.ts'
import { plotsOf } from './plot-data.ts'
import { RATIO_PLOT_TITLE, ratioPlot } from './ratio-plot.ts'
import { timePlot } from './time-plot.ts'

export interface ReadmePlot {
  readonly file: string
  readonly title: string
  readonly svg: string
}

/** Uses greys that are readable on white and on black, because the image may be shown on either. */
const STYLE = `<style>text{font:12px system-ui,"Segoe UI","DejaVu Sans",sans-serif;fill:#7d8590}.case{font-weight:600}
.grid{stroke:#7d8590;stroke-opacity:.3}.whisker{stroke:#7d8590;fill:none}</style>`

export function readmePlots({ workload, samples, contenders }: StoredRun): ReadmePlot[] {
  if (samples.some(({ series }) => series !== undefined)) {
    const svg = timePlot(samples).text.replace('>', `>${STYLE}`)
    return [{ file: `${workload.name}.svg`, title: 'from the start of the run to its end', svg: `${svg}\n` }]
  }
  const ratios = ratioPlot(samples)?.text.replace('>', `>${STYLE}`)
  if (ratios !== undefined) return [{ file: `${workload.name}.svg`, title: RATIO_PLOT_TITLE, svg: `${ratios}\n` }]
  const palette = paletteOf(contenders.map(({ name }) => name))
  const plotOf = (name: string, selected: readonly Sample[]): ReadmePlot[] => {
    const [plot] = plotsOf(selected)
    if (plot === undefined || new Set(plot.points.map(({ contender }) => contender)).size < 2) return []
    const svg = drawPlot(plot, palette).text.replace('>', `>${STYLE}`)
    return [{ file: `${workload.name}-${name}.svg`, title: `${name}: ${plot.title}`, svg: `${svg}\n` }]
  }
  const plots = DURABILITY_CLASSES.flatMap((name) =>
    plotOf(
      name,
      samples.filter((sample) => sample.durabilityClass === name),
    ),
  )
  return plots.length > 0 ? plots : plotOf('defaults', samples)
}
