/**
 * The command line of a simulator: runs seeds, prints their statistics, and exits with 1 if an invariant was violated.
 */
import { randomInt } from 'node:crypto'
import { parseArgs } from 'node:util'
import { type SeedReport, SimTotals } from './sim-totals.ts'

/** Receives a line for every event of a run. */
export type SimLog = (line: string) => void

export interface Simulator<Report extends SeedReport> {
  /** The command line that starts it, such as `npm run sim`. */
  readonly command: string
  readonly run: (seed: number, log: SimLog | null) => Report | Promise<Report>
  /** Returns the options that a seed selects, for display. */
  readonly optionsOf: (seed: number) => object
  /** Seeds that once found a bug. */
  readonly regressionSeeds: readonly number[]
  /** Called after each seed. Returning true ends the run early. */
  readonly isEnough?: (totals: SimTotals) => boolean
}

/** Which seeds to run, and what to print. */
export interface SeedArguments {
  readonly seeds: Iterable<number>
  /** Time limit. No further seed is started once it has passed. */
  readonly minutes: number
  /** Print every event. */
  readonly trace: boolean
  /** Run every seed twice and compare the hashes of the traces, to check that the simulation is deterministic. */
  readonly twice: boolean
}

const PROGRESS_EVERY_MS = 30_000
const TRACE_TAIL_LINE_COUNT = 60

/** Parses the command line. Throws an Error with the problem and the usage. */
export function parseSeedArguments(
  argv: readonly string[],
  { command, regressionSeeds }: Pick<Simulator<SeedReport>, 'command' | 'regressionSeeds'>,
): SeedArguments {
  const usage = `${command} --seed N [--trace]     one seed
${command} --seeds A..B           a range of seeds
${command} --minutes M [--from N] random seeds, or those from N on, for some minutes
${command} --regressions          seeds that once found a bug
   --twice                      run each seed twice and compare the trace hashes`
  const text = { type: 'string' } as const
  const flag = { type: 'boolean', default: false } as const
  const options = {
    seed: text,
    seeds: text,
    minutes: text,
    from: text,
    trace: flag,
    twice: flag,
    regressions: flag,
    // Accepted and ignored: `deploy/bootstrap.mjs` uses it to select the simulator.
    broker: flag,
  }
  const parseWholeNumber = (value: string): number => {
    if (!/^\d+$/.test(value) || !Number.isSafeInteger(Number(value))) throw new Error(`not a whole number: ${value}`)
    return Number(value)
  }
  try {
    const { values } = parseArgs({ args: argv.filter((each) => each !== '--'), options })
    const { trace, twice, regressions, seed, seeds = seed === undefined ? '' : `${seed}..${seed}`, from } = values
    const [first, last] = seeds.split('..')
    if (regressions) return { seeds: regressionSeeds, minutes: Infinity, trace, twice }
    if (seeds !== '')
      return {
        seeds: range(parseWholeNumber(first ?? ''), parseWholeNumber(last ?? '')),
        minutes: Infinity,
        trace,
        twice,
      }
    const minutes = Number(values.minutes ?? '1')
    if (!(minutes > 0)) throw new Error('--minutes must be a number above 0')
    return {
      seeds: range(from === undefined ? randomInt(2 ** 40) : parseWholeNumber(from), Infinity),
      minutes,
      trace,
      twice,
    }
  } catch (error) {
    throw new Error(`${error instanceof Error ? error.message : error}\n${usage}`)
  }
}

function* range(first: number, last: number): Generator<number> {
  for (let seed = first; seed <= last; seed++) yield seed
}

/** Runs the command and sets the exit status of this process. */
export async function runSimCommand<Report extends SeedReport>(
  simulator: Simulator<Report>,
  argv: readonly string[],
): Promise<void> {
  try {
    const totals = await runSeeds(simulator, parseSeedArguments(argv, simulator))
    process.exitCode = totals.violations === 0 ? 0 : 1
  } catch (error) {
    console.error((error as Error).message)
    process.exitCode = 2
  }
}

async function runSeeds<Report extends SeedReport>(
  simulator: Simulator<Report>,
  { seeds, minutes, trace, twice }: SeedArguments,
): Promise<SimTotals> {
  const totals = new SimTotals()
  const startMs = Date.now()
  const startCpu = process.cpuUsage().user
  let lastProgressAtMs = startMs
  for (const seed of seeds) {
    if (totals.seeds === 0) console.log(`seeds from ${seed}`)
    const report = await simulator.run(seed, trace ? (line) => console.log(line) : null)
    totals.add(report)
    if (report.violation !== null) console.log(await explainViolation(simulator, report))
    if (trace || twice) console.log(`hash ${report.hash}`)
    if (twice) {
      const { hash } = await simulator.run(seed, null)
      if (hash !== report.hash) throw new Error(`seed ${seed} ran differently the second time: ${report.hash}, ${hash}`)
    }
    const nowMs = Date.now()
    if (nowMs - startMs > minutes * 60_000 || simulator.isEnough?.(totals) === true) break
    if (nowMs - lastProgressAtMs > PROGRESS_EVERY_MS) {
      lastProgressAtMs = nowMs
      console.log(`... ${totals.seeds} seeds, ${totals.events} events, ${totals.violations} violations`)
    }
  }
  console.log(totals.describe((process.cpuUsage().user - startCpu) / 1e6))
  return totals
}

/** Reruns a seed to report the violation, the run's options, its last events, and the command that reproduces it. */
export async function explainViolation<Report extends SeedReport>(
  simulator: Simulator<Report>,
  { seed, violation, hash }: Report,
): Promise<string> {
  const lines: string[] = []
  const rerun = await simulator.run(seed, (line) => {
    lines.push(line)
    if (lines.length > 20 * TRACE_TAIL_LINE_COUNT) lines.splice(0, lines.length - TRACE_TAIL_LINE_COUNT)
  })
  return [
    `seed ${seed} violates ${violation?.message}`,
    `options ${JSON.stringify(simulator.optionsOf(seed))}`,
    ...lines.slice(-TRACE_TAIL_LINE_COUNT),
    ...(rerun.hash === hash ? [] : [`the run with a trace diverged: ${rerun.hash}, not ${hash}`]),
    `replay: ${simulator.command} --seed ${seed} --trace`,
  ].join('\n')
}
