/** `npm run bench -- report`: writes an HTML report of the newest run of each workload, and publishes results. */
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { Command } from 'commander'
import { readNewestRuns, serializeForPublishing } from '../results/stored-runs.ts'
import type { StoredRun } from '../results/workload-run.ts'
import { readTargets } from '../targets/target.ts'
import { reportPage } from './page.ts'
import { publishedFiles } from './published-files.ts'
import { renderReadmeFigures, replaceReadmeFigures } from './readme-part.ts'

const BENCH_DIRECTORY = join(import.meta.dirname, '../../..')

/** The published runs, with their tables and plots. */
export const PUBLISHED_DIRECTORY: string = join(BENCH_DIRECTORY, 'results/latest')
export const README_PATH: string = join(BENCH_DIRECTORY, 'README.md')

/** The default output directory for runs. It is not under version control. */
const OUT_DIRECTORY = join(BENCH_DIRECTORY, 'out')

interface ReportFlags {
  readonly from?: string
  readonly publish: boolean
}

export function reportCommand(): Command {
  return new Command('report')
    .description('write an HTML report; without --from, or with --publish, also update bench/README.md')
    .option(
      '--from <dir>',
      'use the newest run of each workload in this directory instead of the published runs',
      (dir: string) => resolve(dir),
    )
    .option('--publish', 'replace bench/results/latest with the runs of --from', false)
    .action(async ({ from, publish }: ReportFlags) => {
      const directory = from ?? PUBLISHED_DIRECTORY
      const runs = await readNewestRuns(directory)
      if (runs.length === 0) {
        throw new RangeError(`no benchmark runs in ${directory}; create one with \`npm run bench -- NAME --out DIR\``)
      }
      if (from === undefined || publish) await publishRuns(runs)
      const path = join(from ?? OUT_DIRECTORY, 'report.html')
      await mkdir(dirname(path), { recursive: true })
      await writeFile(path, reportPage(runs, await readTargets()))
      console.log(path)
    })
}

/** Replaces all published results, so that no results from an earlier release remain. */
async function publishRuns(measured: readonly StoredRun[]): Promise<void> {
  for (const { workload, runCount = 0 } of measured) {
    const { name, runCountMin = 0 } = workload
    if (runCount < runCountMin) throw new RangeError(`${name} needs ${runCountMin} complete runs of one commit`)
  }
  // Round the samples as they will be stored, so that tables and plots are rendered from the stored values.
  const runs = measured.map((run) => JSON.parse(serializeForPublishing(run)) as StoredRun)
  const targets = await readTargets()
  const readme = replaceReadmeFigures(await readFile(README_PATH, 'utf8'), renderReadmeFigures(runs, targets))
  const files = publishedFiles(runs, targets)
  await rm(PUBLISHED_DIRECTORY, { recursive: true, force: true })
  await mkdir(PUBLISHED_DIRECTORY, { recursive: true })
  for (const [file, text] of files) await writeFile(join(PUBLISHED_DIRECTORY, file), text)
  await writeFile(README_PATH, readme)
}
