/** `npm run bench -- NAME...`: runs workloads, prints their tables and writes a JSON file for each. */
import { join, resolve } from 'node:path'
import { Command, InvalidArgumentError } from 'commander'
import { renderRun } from '../terminal/run-text.ts'
import { profileFlags } from './profiles/profile-flags.ts'
import { writeRun } from './results/run-file.ts'
import { runWorkload } from './run-workload.ts'
import { readTargets, type Target } from './targets/target.ts'
import { readWorkloads, selectWorkloads, type Workload } from './workload/workload.ts'

/** Broker settings by name; see docs/config.md. */
type Settings = Readonly<Record<string, string>>

interface RunFlags {
  readonly rounds?: number
  readonly repeats?: number
  readonly scale: number
  readonly only: string[]
  readonly set: Settings
  readonly baseline?: string
  readonly out: string
  readonly profile: boolean
}

export function runCommand(): Command {
  return new Command('run')
    .description('run workloads, by name or set: smoke, core, all; `list` shows them')
    .argument('[names...]', 'workloads and sets', ['smoke'])
    .option('--rounds <n>', "number of rounds; default: the workload's", integerFrom(1))
    .option(
      '--repeats <n>',
      'how often disturbed rounds may be repeated; default: the number of rounds',
      integerFrom(0),
    )
    .option('--scale <share>', "fraction of the workload's data and time", parseScale, 1)
    .option('--only <names>', 'run only these systems, comma-separated', (text: string) => text.split(','), [])
    .option('--set <name=value>', "a setting of Stratalog's brokers; repeatable", parseSetting, {})
    .option(
      '--out <dir>',
      'directory for data and results, on the disk to be measured',
      (dir: string) => resolve(dir),
      join(import.meta.dirname, '../../out'),
    )
    .option('--baseline <dir>', 'a built checkout whose brokers take turns with those of this one', (dir: string) =>
      resolve(dir),
    )
    .option('--profile', 'write CPU profiles and allocation samples of every process to OUT/profiles', false)
    .action(async (names: string[], flags: RunFlags) => {
      const targets = await readTargets()
      for (const workload of selectWorkloads(await readWorkloads(), names)) {
        try {
          await runAndReport(workload, targets, flags)
        } catch (error) {
          // A failed workload writes no results, and the remaining workloads still run.
          console.error(`${workload.name} failed:`, error)
          process.exitCode = 1
        }
      }
    })
}

async function runAndReport(workload: Workload, targets: readonly Target[], flags: RunFlags): Promise<void> {
  const { rounds, repeats, scale, only, baseline, out: outDirectory, set: brokerSettings } = flags
  const nodeFlags = flags.profile ? profileFlags(join(outDirectory, 'profiles')) : []
  const options = { rounds, repeats, scale, only, baseline, outDirectory, brokerSettings, nodeFlags }
  const run = await runWorkload(workload, options)
  const path = await writeRun(flags.out, workload.name, run)
  console.log(`${renderRun(run, targets)}\nAll figures: ${path}\n`)
}

function integerFrom(min: number): (text: string) => number {
  return (text) => {
    const value = Number(text)
    if (!Number.isInteger(value) || value < min) throw new InvalidArgumentError(`expected an integer from ${min}`)
    return value
  }
}

function parseSetting(text: string, previous: Settings): Settings {
  const at = text.indexOf('=')
  if (at < 1) throw new InvalidArgumentError('expected name=value')
  return { ...previous, [text.slice(0, at)]: text.slice(at + 1) }
}

function parseScale(text: string): number {
  const value = Number(text)
  if (!(value > 0)) throw new InvalidArgumentError('expected a positive number')
  return value
}
