/** `npm run bench -- report`: a page with plots from the newest run of each workload; published runs are in bench/README.md too. */
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { Command } from 'commander'
import { publishedText, readNewestRuns, type StoredRun } from '../results/stored-runs.ts'
import { readTargets } from '../targets/target.ts'
import { reportPage } from './page.ts'
import { readmePart, replacePart } from './readme-part.ts'
import { readmePlots } from './readme-plots.ts'

const BENCH = join(import.meta.dirname, '../../..')

/** The published runs, one file for each workload. */
export const PUBLISHED_DIRECTORY: string = join(BENCH, 'results/latest')
export const README_PATH: string = join(BENCH, 'README.md')

/** Default directory of runs; not in the repository. */
const OUT_DIRECTORY = join(BENCH, 'out')

interface ReportFlags {
  readonly from?: string
  readonly publish: boolean
}

export function reportCommand(): Command {
  return new Command('report')
    .description('write a page with plots, and the figures of the published runs into bench/README.md')
    .option(
      '--from <dir>',
      'take the newest run of each workload in this directory, not the published ones',
      (dir: string) => resolve(dir),
    )
    .option('--publish', 'keep the runs of --from in bench/results/latest', false)
    .action(async ({ from, publish }: ReportFlags) => {
      const runs = await readNewestRuns(from ?? PUBLISHED_DIRECTORY)
      if (runs.length === 0) throw new RangeError(`${from} has no runs: npm run bench -- NAME --out ${from}`)
      if (publish) await keepRuns(runs)
      if (from === undefined || publish) await writeReadme()
      const path = join(from ?? OUT_DIRECTORY, 'report.html')
      await mkdir(dirname(path), { recursive: true })
      await writeFile(path, reportPage(runs, await readTargets()))
      console.log(path)
    })
}

async function keepRuns(runs: readonly StoredRun[]): Promise<void> {
  await mkdir(PUBLISHED_DIRECTORY, { recursive: true })
  for (const run of runs) await writeFile(join(PUBLISHED_DIRECTORY, `${run.workload.name}.json`), publishedText(run))
}

async function writeReadme(): Promise<void> {
  const runs = await readNewestRuns(PUBLISHED_DIRECTORY)
  for (const { file, svg } of runs.flatMap(readmePlots)) await writeFile(join(PUBLISHED_DIRECTORY, file), svg)
  const part = readmePart(runs, await readTargets())
  await writeFile(README_PATH, replacePart(await readFile(README_PATH, 'utf8'), part))
}
