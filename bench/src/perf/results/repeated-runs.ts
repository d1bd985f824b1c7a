/**
 * Combines the runs of a workload whose figures vary too much between runs to publish one. All complete runs of the
 * newest commit count, so that none can be picked.
 */
import { distinctSampleKeys } from './figure-tables.ts'
import { FIGURES, type FigureName } from './figures.ts'
import { type Sample, valuesOf } from './samples.ts'
import { spreadOf } from './statistics.ts'
import type { StoredRun } from './workload-run.ts'

/**
 * Returns a run in which each *round* stands for one run, and has its medians.
 * @param runs of one workload, oldest first.
 */
export function combineRuns(runs: readonly StoredRun[]): StoredRun {
  const newest = runs.at(-1)!
  if (newest.workload.runCountMin === undefined || newest.runCount !== undefined) return newest
  const sameCommit = runs.filter(({ versions, scale }) => versions.commit === newest.versions.commit && scale === 1)
  const keyCountMax = Math.max(...sameCommit.map(({ samples }) => distinctSampleKeys(samples).length))
  const complete = sameCommit.filter(({ samples }) => distinctSampleKeys(samples).length === keyCountMax)
  if (complete.length === 0) return newest
  return {
    ...complete.at(-1)!,
    runCount: complete.length,
    turns: complete.map(({ turns }, index) => {
      const worst = turns.reduce((left, right) =>
        (right.noise?.stealShare ?? 0) > (left.noise?.stealShare ?? 0) ? right : left,
      )
      return { ...worst, round: index + 1 }
    }),
    samples: complete.flatMap(({ samples }, index) => mediansOf(samples, index + 1)),
  }
}

function mediansOf(samples: readonly Sample[], round: number): Sample[] {
  return distinctSampleKeys(samples).map((key) => {
    const medians = (Object.keys(FIGURES) as FigureName[]).flatMap((name) => {
      const values = valuesOf(samples, key, name)
      return values.length === 0 ? [] : [[name, spreadOf(values).median]]
    })
    return { ...key, round, figures: Object.fromEntries(medians) }
  })
}
