/**
 * Judges whether samples meet a target. Ratios are computed per round, and their median is compared with the target.
 */
import { FIGURES, type FigureName } from '../results/figures.ts'
import { type Sample, type SampleKey, valuesOf } from '../results/samples.ts'
import { isSaturated } from '../results/saturation.ts'
import { spreadOf } from '../results/statistics.ts'
import type { Target } from './target.ts'

export type Verdict =
  | { readonly target: Target; readonly status: 'not measured' }
  | {
      readonly target: Target
      readonly status: 'met' | 'missed'
      /** Whether the target's stretch goal, `aim`, is reached too. */
      readonly isAimReached: boolean
      /** The case that was judged. If the target names no case, this is the worst one. */
      readonly case: string
      /** The value in each round: a ratio if the target has a divisor (`over`), and otherwise the figure itself. */
      readonly values: readonly number[]
    }

export function judge(target: Target, samples: readonly Sample[]): Verdict {
  const caseNames =
    target.case === undefined ? [...new Set(samples.map(({ cell: caseName }) => caseName))] : [target.case]
  const measured = caseNames
    .map((caseName) => ({ cell: caseName, values: judgedValues(target, samples, caseName) }))
    .filter(({ values }) => values.length > 0)
    .map(({ cell: caseName, values }) => ({ cell: caseName, values, median: spreadOf(values).median }))
    .sort((a, b) => (target.direction === 'at least' ? a.median - b.median : b.median - a.median))
  const worst = measured[0]
  if (worst === undefined) return { target, status: 'not measured' }
  const reaches = (limit: number): boolean =>
    target.direction === 'at least' ? worst.median >= limit : worst.median <= limit
  const status = reaches(target.bar) ? 'met' : 'missed'
  const isAimReached = target.aim !== undefined && reaches(target.aim)
  return { target, status, isAimReached, case: worst.cell, values: worst.values }
}

function judgedValues({ of, over, figure, ...target }: Target, samples: readonly Sample[], caseName: string): number[] {
  const key = { contender: of, durabilityClass: target.class, cell: caseName }
  if (over === undefined) return valuesOf(samples, key, figure)
  if (typeof over === 'number') return valuesOf(samples, key, figure).map((value) => value / over)
  const divisorKeys = (over.contenders ?? [of]).map((contender) => ({
    contender,
    durabilityClass: over.class ?? target.class,
    cell: over.case ?? caseName,
  }))
  if (over.contenders !== undefined && isSaturated(samples, figure, [key, ...divisorKeys])) return []
  return [...new Set(samples.map(({ round }) => round))].flatMap((round) => {
    const roundSamples = samples.filter((sample) => sample.round === round)
    const [value] = valuesOf(roundSamples, key, figure)
    const best = bestOf(roundSamples, divisorKeys, figure)
    return value === undefined || best === null ? [] : [value / best]
  })
}

function bestOf(samples: readonly Sample[], keys: readonly SampleKey[], figure: FigureName): number | null {
  const values = keys.flatMap((key) => valuesOf(samples, key, figure))
  if (values.length === 0) return null
  return FIGURES[figure].better === 'higher' ? Math.max(...values) : Math.min(...values)
}
