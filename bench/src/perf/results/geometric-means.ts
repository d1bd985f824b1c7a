/** Summarizes the cases of a workload. The ratio of two geometric means is the geometric mean of the ratios. */
import type { FigureName } from './figures.ts'
import type { Sample } from './samples.ts'
import { sumOf } from './statistics.ts'

export const GEOMETRIC_MEAN_CASE = 'geometric mean'

/** Returns one sample for each contender and round. */
export function geometricMeans(samples: readonly Sample[], names: readonly FigureName[]): Sample[] {
  const groups = Map.groupBy(
    samples,
    ({ contender, durabilityClass, round }) => `${contender}@${durabilityClass} ${round}`,
  )
  return Array.from(groups.values(), (group) => {
    const meanOf = (name: FigureName): number =>
      Math.exp(sumOf(group.map(({ figures }) => Math.log(figures[name]!))) / group.length)
    return {
      ...group[0]!,
      cell: GEOMETRIC_MEAN_CASE,
      figures: Object.fromEntries(names.map((name) => [name, meanOf(name)])),
    }
  })
}
