/** Plots benchmark results: as a line plot if the benchmark's cases are record sizes, and as a bar plot otherwise. */
import { FIGURES } from '../results/figures.ts'
import { barPlot } from './bar-plot.ts'
import type { Markup } from './markup.ts'
import type { Palette } from './palette.ts'
import type { PlotData } from './plot-data.ts'
import { sizePlot, suitsSizePlot } from './size-plot.ts'

/** Returns an SVG element, which takes its styles from the surrounding document. */
export function drawPlot(plot: PlotData, palette: Palette): Markup {
  return suitsSizePlot(plot) ? sizePlot(plot, palette) : barPlot(plot, palette, FIGURES[plot.figure].digits)
}
