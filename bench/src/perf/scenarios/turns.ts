/**
 * Runs the contenders (the systems that a benchmark compares) round by round. A turn is one contender's run in one
 * round, with new servers and an idle disk.
 * The order alternates (A B, then B A), so that drift in the machine's speed affects all contenders alike.
 */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { inScratchDirectory } from '../cluster/scratch-directory.ts'
import { noiseBetween, readCpuTimes } from '../host-usage/cpu-times.ts'
import { withProfileSubdirectory } from '../profiles/profile-flags.ts'
import type { Sample } from '../results/samples.ts'
import type { Contender } from '../systems/contender.ts'
import { isReplicated, type RunningSystem, type TieringOptions } from '../systems/system.ts'
import { MS_PER_SECOND, type ScenarioContext } from './scenario.ts'

/** The number of brokers in the replicated durability classes, which is also the replication factor. */
const BROKER_COUNT = 3

export interface Turn {
  readonly contender: Contender
  readonly system: RunningSystem
  readonly round: number
  readonly directory: string
}

/** A measurement of one turn. `cell` is the name of the benchmark case, and `figures` are the measured values. */
export type ContenderSample = Pick<Sample, 'cell' | 'figures'>

export function runEachContender(
  context: ScenarioContext,
  measure: (turn: Turn) => Promise<readonly ContenderSample[]>,
  tiering?: TieringOptions,
): Promise<Sample[]> {
  return measureEachTurn(context, (contender, round) => runTurn(context, contender, round, measure, tiering))
}

/** Like {@link runEachContender}, for a scenario that starts its own servers. */
export async function measureEachTurn(
  context: ScenarioContext,
  measure: (contender: Contender, round: number) => Promise<readonly ContenderSample[]>,
): Promise<Sample[]> {
  const samples: Sample[] = []
  for (const { contender, round } of planTurns(context.contenders, context.rounds)) {
    const turn = { contender: contender.name, durabilityClass: contender.durabilityClass, round }
    context.onTurnStart(turn)
    const startedAtMs = performance.now()
    const cpuTimes = readCpuTimes()
    const measured = await measure(contender, round)
    samples.push(...measured.map((each) => ({ ...turn, ...each })))
    await flushPageCache()
    const seconds = (performance.now() - startedAtMs) / MS_PER_SECOND
    context.onTurnEnd({ ...turn, seconds, noise: noiseBetween(cpuTimes, readCpuTimes()) })
  }
  return samples
}

/** Contenders run in the given order in odd rounds, and in reverse order in even rounds. */
export function planTurns(contenders: readonly Contender[], rounds: number): { contender: Contender; round: number }[] {
  return Array.from({ length: rounds }, (_, index) => index + 1).flatMap((round) =>
    (round % 2 === 1 ? contenders : contenders.toReversed()).map((contender) => ({ contender, round })),
  )
}

function runTurn(
  context: ScenarioContext,
  contender: Contender,
  round: number,
  measure: (turn: Turn) => Promise<readonly ContenderSample[]>,
  tiering: TieringOptions | undefined,
): Promise<readonly ContenderSample[]> {
  return inScratchDirectory(context.outDirectory, async (directory) => {
    const { durabilityClass, client } = contender
    const brokerCount = isReplicated(durabilityClass) ? BROKER_COUNT : 1
    const { brokerSettings } = context
    const nodeFlags = withProfileSubdirectory(context.nodeFlags, profileDirectoryName(contender))
    const options = { durabilityClass, client, brokerCount, directory, brokerSettings, nodeFlags, tiering }
    await using system = await contender.kind.start(options)
    context.onSettings(contender, system.settings)
    return await measure({ contender, system, round, directory })
  })
}

/** Directory for the profiles of all turns of a contender. */
export function profileDirectoryName({ name, durabilityClass }: Pick<Contender, 'name' | 'durabilityClass'>): string {
  return `${name}@${durabilityClass}`
}

/** Flushes the page cache, so that one turn's data is not written back during the next turn. */
export async function flushPageCache(): Promise<void> {
  await promisify(execFile)('sync')
}
