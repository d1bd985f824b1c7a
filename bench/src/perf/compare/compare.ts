/**
 * Compares two runs of a workload, and finds the figures that changed by more than the variation between rounds.
 *
 * A figure's range in a run is its maximum minus its minimum, as a fraction of the median. Its noise band is the mean
 * of the two runs' ranges, but at least {@link NOISE_BAND_MIN}. If a change exceeds the band, the ranges of the two
 * runs barely overlap, if at all.
 */
import { distinctSampleKeys } from '../results/figure-tables.ts'
import { FIGURES, type FigureName } from '../results/figures.ts'
import { ratiosOf, type Sample, type SampleKey, valuesOf } from '../results/samples.ts'
import { spreadOf } from '../results/statistics.ts'

/** Smaller changes always count as noise. */
export const NOISE_BAND_MIN = 0.03

/** Minimum number of rounds that each run needs for a noise band. */
export const ROUNDS_MIN = 3

export interface Change extends SampleKey {
  readonly figure: FigureName
  readonly before: number
  readonly after: number
  /** Relative change: 0.1 means ten percent more than before. */
  readonly change: number
  /** The noise band, as a fraction like `change`. Null if there are too few rounds. */
  readonly band: number | null
  readonly verdict: 'better' | 'worse' | 'same' | 'too few rounds'
}

/**
 * @param baseline the name of a contender (a system under test). The figures of all other contenders are divided by its
 * figures, round by round, which cancels out drift in the machine's speed.
 */
export function compareSamples(before: readonly Sample[], after: readonly Sample[], baseline?: string): Change[] {
  const valuesIn = (samples: readonly Sample[], key: SampleKey, figure: FigureName): number[] =>
    baseline === undefined
      ? valuesOf(samples, key, figure)
      : ratiosOf(samples, figure, { of: key, over: { ...key, contender: baseline } })
  return distinctSampleKeys(before)
    .filter(({ contender }) => contender !== baseline)
    .flatMap((key) =>
      (Object.keys(FIGURES) as FigureName[]).flatMap((figure) => {
        const values = [valuesIn(before, key, figure), valuesIn(after, key, figure)] as const
        return values.some(({ length }) => length === 0) ? [] : [{ ...key, figure, ...changeOf(figure, ...values) }]
      }),
    )
}

function changeOf(
  figure: FigureName,
  before: readonly number[],
  after: readonly number[],
): Omit<Change, 'figure' | keyof SampleKey> {
  const medians = { before: spreadOf(before).median, after: spreadOf(after).median }
  const change = medians.before === medians.after ? 0 : medians.after / medians.before - 1
  if (Math.min(before.length, after.length) < ROUNDS_MIN) {
    return { ...medians, change, band: null, verdict: 'too few rounds' }
  }
  const band = Math.max(NOISE_BAND_MIN, (relativeRange(before) + relativeRange(after)) / 2)
  if (Math.abs(change) <= band) return { ...medians, change, band, verdict: 'same' }
  const isBetter = change > 0 === (FIGURES[figure].better === 'higher')
  return { ...medians, change, band, verdict: isBetter ? 'better' : 'worse' }
}

function relativeRange(values: readonly number[]): number {
  const { min, median, max } = spreadOf(values)
  return max === min ? 0 : (max - min) / median
}
