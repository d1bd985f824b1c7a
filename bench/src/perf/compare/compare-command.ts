/** `npm run bench -- compare A.json B.json`: compares two runs of a workload and separates changes from noise. */
import { Command } from 'commander'
import { renderTable } from '../../terminal/text-table.ts'
import { FIGURES } from '../results/figures.ts'
import { formatNumber } from '../results/statistics.ts'
import { readRun } from '../results/stored-runs.ts'
import { type Change, compareSamples, NOISE_BAND_MIN, ROUNDS_MIN } from './compare.ts'

interface CompareFlags {
  /**
   * The contender (benchmarked system) that serves as the baseline. If set, ratios to this contender are compared
   * instead of absolute values.
   */
  readonly beside?: string
  readonly failOnWorse: boolean
}

const PERCENT = 100
const RATIO_DIGITS = 3

export function compareCommand(): Command {
  return new Command('compare')
    .description('compare two runs of a workload, allowing for the noise between their rounds')
    .argument('<before>', 'JSON file of a run')
    .argument('<after>', 'JSON file of a run')
    .option('--beside <contender>', 'compare ratios to this contender; needed for runs made at different times')
    .option('--fail-on-worse', 'exit with status 1 when a figure got worse by more than the noise', false)
    .action(async (beforePath: string, afterPath: string, { beside, failOnWorse }: CompareFlags) => {
      const [before, after] = [await readRun(beforePath), await readRun(afterPath)]
      if (before.workload.name !== after.workload.name || before.scale !== after.scale) {
        console.error('warning: the runs are not of the same workload and scale')
      }
      const changes = compareSamples(before.samples, after.samples, beside)
      if (changes.length === 0) throw new RangeError('the runs have no figure in common')
      console.log(renderChanges(changes, beside))
      if (failOnWorse && changes.some(({ verdict }) => verdict === 'worse')) process.exitCode = 1
    })
}

function renderChanges(changes: readonly Change[], baseline?: string): string {
  const title = baseline === undefined ? 'Medians' : `Medians of the ratios to ${baseline}`
  const head = ['case', 'contender', 'figure', 'before', 'after', 'change', 'noise', 'verdict']
  const rows = changes.map(({ cell: caseName, durabilityClass, contender, figure, ...change }) => {
    const digits = baseline === undefined ? FIGURES[figure].digits : RATIO_DIGITS
    return [
      ...[caseName, `${contender} ${durabilityClass}`, FIGURES[figure].title],
      ...[formatNumber(change.before, digits), formatNumber(change.after, digits), formatSignedPercent(change.change)],
      ...[change.band === null ? '' : `± ${formatNumber(change.band * PERCENT, 1)} %`, change.verdict],
    ]
  })
  const noiseNote = `Noise: the mean of both runs' ranges from the lowest to the highest round, at least ${NOISE_BAND_MIN * PERCENT} %.`
  return `${renderTable({ title, head, rows })}\n${noiseNote} It takes ${ROUNDS_MIN} rounds on both sides.`
}

function formatSignedPercent(change: number): string {
  return `${change < 0 ? '-' : '+'}${formatNumber(Math.abs(change) * PERCENT, 1)} %`
}
