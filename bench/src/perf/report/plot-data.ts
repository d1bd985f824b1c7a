/**
 * Prepares the data of the report's plots. A plot shows one metric ("figure") of one workload in one durability class.
 * It has a point for each combination of a workload case ("cell") and a compared system ("contender").
 */
import { distinctSampleKeys, measuredFigures } from '../results/figure-tables.ts'
import { FIGURE_GROUPS, FIGURES, type FigureName, figuresOf } from '../results/figures.ts'
import { type Sample, valuesOf } from '../results/samples.ts'
import { type Spread, spreadOf } from '../results/statistics.ts'

export interface PlotPoint extends Spread {
  readonly case: string
  readonly contender: string
}

export interface PlotData {
  readonly figure: FigureName
  readonly title: string
  readonly points: readonly PlotPoint[]
}

/** @param samples the samples of one workload and durability class */
export function plotsOf(samples: readonly Sample[]): PlotData[] {
  return FIGURE_GROUPS.flatMap((group) =>
    measuredFigures(samples, figuresOf(group))
      .slice(0, group.plotCount)
      .map((figure) => plotOf(samples, figure)),
  )
}

function plotOf(samples: readonly Sample[], figure: FigureName): PlotData {
  const points = distinctSampleKeys(samples).flatMap((key) => {
    const values = valuesOf(samples, key, figure)
    return values.length === 0 ? [] : [{ case: key.cell, contender: key.contender, ...spreadOf(values) }]
  })
  const { title, better } = FIGURES[figure]
  return { figure, title: better === 'higher' ? title : `${title} (less is better)`, points }
}
