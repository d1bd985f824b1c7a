/**
 * The command that runs every mutant of a catalogue and prints which invariant catches it. Exits with 1 if one
 * survives.
 *
 * Arguments: mutant names (default: all), `--minutes M` for each, `--jobs N` at a time (default 2), `--write` to write
 * the table to the page.
 */
import { readFile, writeFile } from 'node:fs/promises'
import { parseArgs } from 'node:util'
import { type BugHunt, checkBug, type HuntResult, huntBug } from './bug-hunt.ts'

export interface HuntCommand<Focus> extends BugHunt<Focus> {
  /** The command line that starts it, such as `pnpm mutants`. */
  readonly command: string
  /** Default time limit per mutant. */
  readonly minutes: number
  /** Markdown page that ends with the table. */
  readonly page: URL
  /** Directory of the catalogue, as the page names it. */
  readonly catalogue: string
}

const HEADING = '## Planted bugs'

/** Runs the command and sets the exit status of this process. */
export async function runHuntCommand<Focus>(hunt: HuntCommand<Focus>, argv: readonly string[]): Promise<void> {
  try {
    const results = await huntAll(hunt, argv)
    process.exitCode = results.every(({ invariant }) => invariant !== null) ? 0 : 1
  } catch (error) {
    console.error((error as Error).message)
    process.exitCode = 2
  }
}

async function huntAll<Focus>(hunt: HuntCommand<Focus>, argv: readonly string[]): Promise<readonly HuntResult[]> {
  const text = { type: 'string' } as const
  const flag = { type: 'boolean', default: false } as const
  const { values, positionals: names } = parseArgs({
    args: argv.filter((each) => each !== '--'),
    options: { minutes: text, jobs: text, write: flag, broker: flag },
    allowPositionals: true,
  })
  const minutes = above0('--minutes', values.minutes ?? String(hunt.minutes))
  const unknown = names.filter((name) => !hunt.bugs.some((bug) => bug.name === name))
  if (unknown.length > 0) throw new Error(`no such mutant: ${unknown.join(', ')}`)
  const bugs = names.length === 0 ? hunt.bugs : hunt.bugs.filter(({ name }) => names.includes(name))
  for (const bug of bugs) await checkBug(hunt, bug)
  const results: HuntResult[] = []
  const waiting = bugs.entries()
  const work = async (): Promise<void> => {
    for (const [index, bug] of waiting) {
      const result = await huntBug(hunt, bug, minutes * 60_000)
      results[index] = result
      const outcome = result.invariant === null ? 'NOT CAUGHT' : result.detail || result.invariant
      console.log(`${bug.name}: seed ${result.seed}, ${result.seconds.toFixed(1)} s: ${outcome.slice(0, 200)}`)
    }
  }
  await Promise.all(Array.from({ length: above0('--jobs', values.jobs ?? '2') }, work))
  const report = reportOf(hunt, results, minutes)
  console.log(report)
  if (values.write) await writeFile(hunt.page, replaceReport(await readFile(hunt.page, 'utf8'), report))
  return results
}

function above0(name: string, text: string): number {
  const value = Number(text)
  if (!(value > 0)) throw new Error(`${name} takes a number above 0`)
  return value
}

/** The page with this report in place of the one that ends it. */
function replaceReport(page: string, report: string): string {
  const at = page.indexOf(`${HEADING}\n`)
  if (at === -1) throw new Error(`the page has no "${HEADING}"`)
  return page.slice(0, at) + report
}

function reportOf<Focus>(hunt: HuntCommand<Focus>, results: readonly HuntResult[], minutes: number): string {
  const caught = results.filter(({ invariant }) => invariant !== null)
  const seconds = results.map((result) => result.seconds).sort((a, b) => a - b)
  return [
    HEADING,
    '',
    `${caught.length} of ${results.length} planted bugs are caught by the simulation, each within ${minutes} minutes; ` +
      `half of them within ${Math.round(seconds[seconds.length >> 1] ?? 0)} s, the slowest in ` +
      `${Math.round(seconds[seconds.length - 1] ?? 0)} s. Seeds are tried from 1 on: the seed says how many runs it took.`,
    '',
    `Written by \`${hunt.command} --write\`; the edits are in \`${hunt.catalogue}\`.`,
    '',
    '| Planted bug | Met in | Caught by | Seed | Seconds |',
    '| --- | --- | --- | ---: | ---: |',
    ...results.map(
      ({ bug, invariant, seed, seconds: took }) =>
        `| ${bug.name} | ${bug.source} | ${invariant ?? '**not caught**'} | ${seed} | ${took.toFixed(1)} |`,
    ),
    '',
  ].join('\n')
}
