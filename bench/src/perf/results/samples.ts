/**
 * The measurements of the contenders (the systems under test). They are compared round by round, so that drift in the
 * machine's speed cancels out.
 */
import type { DurabilityClass } from '../systems/system.ts'
import type { FigureName } from './figures.ts'

/**
 * The figures (measured values) of one contender for one case of a workload in one round. Ratios are computed only
 * between samples of the same round.
 */
export interface Sample {
  /** Name in the workload file, without the durability class: `stratalog`, `kafka/java`. */
  readonly contender: string
  readonly durabilityClass: DurabilityClass
  /** The name of a case of the workload, such as `1 KiB`. */
  readonly cell: string
  readonly round: number
  readonly figures: Readonly<Partial<Record<FigureName, number>>>
  /** Values at equal intervals over the run, by title; null where nothing was measured. */
  readonly series?: Readonly<Record<string, readonly (number | null)[]>>
}

export type SampleKey = Pick<Sample, 'contender' | 'durabilityClass' | 'cell'>

export function valuesOf(samples: readonly Sample[], key: SampleKey, figure: FigureName): number[] {
  return samples.filter((sample) => matchesKey(sample, key)).flatMap(({ figures }) => figures[figure] ?? [])
}

/**
 * For each round, divides the figure in the sample `of` (the numerator) by the figure in the sample `over` (the
 * denominator). Skips rounds in which either figure is missing or the denominator is 0.
 */
export function ratiosOf(
  samples: readonly Sample[],
  figure: FigureName,
  { of, over }: { readonly of: SampleKey; readonly over: SampleKey },
): number[] {
  return samples
    .filter((sample) => matchesKey(sample, of))
    .flatMap(({ round, figures }) => {
      const value = figures[figure]
      const other = samples.find((sample) => sample.round === round && matchesKey(sample, over))?.figures[figure]
      return value === undefined || other === undefined || other === 0 ? [] : [value / other]
    })
}

function matchesKey(sample: Sample, { contender, durabilityClass, cell }: SampleKey): boolean {
  return sample.contender === contender && sample.durabilityClass === durabilityClass && sample.cell === cell
}
