/**
 * The mutation testing command. It runs the simulator against every mutant (a deliberately introduced bug) of a
 * catalogue, and prints which invariant catches it. Exits with 1 if a mutant survives.
 *
 * Arguments: mutant names (default: all), `--minutes M` (the time limit per mutant), and `--jobs N` (how many mutants
 * run at a time, default 2).
 */
import { parseArgs } from 'node:util'
import { checkMutant, type MutantCatalogue, type MutantResult, runMutant } from './run-mutant.ts'

export interface MutantCommandOptions<Focus> extends MutantCatalogue<Focus> {
  /** Default time limit per mutant. */
  readonly minutes: number
}

/** Runs the command and sets the exit status of this process. */
export async function runMutantCommand<Focus>(
  options: MutantCommandOptions<Focus>,
  argv: readonly string[],
): Promise<void> {
  try {
    const results = await testMutants(options, argv)
    process.exitCode = results.every(({ invariant }) => invariant !== null) ? 0 : 1
  } catch (error) {
    console.error((error as Error).message)
    process.exitCode = 2
  }
}

async function testMutants<Focus>(
  options: MutantCommandOptions<Focus>,
  argv: readonly string[],
): Promise<readonly MutantResult[]> {
  const stringOption = { type: 'string' } as const
  const booleanOption = { type: 'boolean', default: false } as const
  const { values, positionals: names } = parseArgs({
    args: argv.filter((each) => each !== '--'),
    // `--broker` is accepted and ignored: `deploy/bootstrap.mjs` uses it to select the simulator.
    options: { minutes: stringOption, jobs: stringOption, broker: booleanOption },
    allowPositionals: true,
  })
  const minutes = parsePositive('--minutes', values.minutes ?? String(options.minutes))
  const unknown = names.filter((name) => !options.bugs.some((bug) => bug.name === name))
  if (unknown.length > 0) throw new Error(`no such mutant: ${unknown.join(', ')}`)
  const bugs = names.length === 0 ? options.bugs : options.bugs.filter(({ name }) => names.includes(name))
  for (const bug of bugs) await checkMutant(options, bug)
  const results: MutantResult[] = []
  const pendingMutants = bugs.entries()
  const runWorker = async (): Promise<void> => {
    for (const [index, bug] of pendingMutants) {
      const result = await runMutant(options, bug, minutes * 60_000)
      results[index] = result
      const outcome = result.invariant === null ? 'NOT CAUGHT' : result.detail || result.invariant
      console.log(`${bug.name}: seed ${result.seed}, ${result.seconds.toFixed(1)} s: ${outcome.slice(0, 200)}`)
    }
  }
  await Promise.all(Array.from({ length: parsePositive('--jobs', values.jobs ?? '2') }, runWorker))
  const caughtCount = results.filter(({ invariant }) => invariant !== null).length
  console.log(`${caughtCount} of ${results.length} mutants were caught, each within ${minutes} minutes`)
  return results
}

function parsePositive(name: string, text: string): number {
  const value = Number(text)
  if (!(value > 0)) throw new Error(`${name} takes a number above 0`)
  return value
}
