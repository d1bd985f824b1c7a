/** Draws the rate and the records per core of every case of `service-mix`, relative to Kafka's. */
import { distinctSampleKeys } from '../results/figure-tables.ts'
import { ratiosOf, type Sample } from '../results/samples.ts'
import { spreadOf } from '../results/statistics.ts'
import { barPlot } from './bar-plot.ts'
import type { Markup } from './markup.ts'

export const RATIO_PLOT_TITLE = 'Rate and records per core, relative to Kafka'

const BARS = [
  { figure: 'mixRate', label: 'rate', color: '#3fb68b' },
  { figure: 'mixRecordsPerCore', label: 'records per core', color: '#4c7dff' },
] as const

/** Returns null unless the samples have these figures for Kafka and for another contender. */
export function ratioPlot(samples: readonly Sample[]): Markup | null {
  const keys = distinctSampleKeys(samples)
  const points = keys
    .filter(({ contender }) => contender.startsWith('kafka'))
    .flatMap((over) => {
      const of = keys.find(({ cell, contender }) => cell === over.cell && contender.startsWith('stratalog'))
      return BARS.flatMap(({ figure, label }) => {
        const ratios = of === undefined ? [] : ratiosOf(samples, figure, { of, over })
        return ratios.length === 0 ? [] : [{ case: over.cell, contender: label, ...spreadOf(ratios) }]
      })
    })
  if (points.length === 0) return null
  const palette = new Map(BARS.map(({ label, color }) => [label, color]))
  return barPlot({ title: RATIO_PLOT_TITLE, points }, palette, 2)
}
