/**
 * Runs the contenders (the systems that a benchmark compares) round by round. A turn is one contender's run in one
 * round, with new servers and an idle disk.
 * The order alternates (A B, then B A), so that drift in the machine's speed affects all contenders alike.
 */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { inScratchDirectory } from '../cluster/scratch-directory.ts'
import { noiseBetween } from '../host-usage/cpu-times.ts'
import { withProfileSubdirectory } from '../profiles/profile-flags.ts'
import type { Sample } from '../results/samples.ts'
import { isDisturbed, stealOf, type TurnRecord } from '../results/turn-record.ts'
import type { Contender } from '../systems/contender.ts'
import { isReplicated, type RunningSystem, type StartOptions } from '../systems/system.ts'
import type { ModelVolumes } from '../volume/model-volumes.ts'
import { MS_PER_SECOND, type ScenarioContext } from './scenario.ts'
import { warmUpServers } from './warm-up.ts'

/** The number of brokers in the replicated durability classes, which is also the replication factor. */
const BROKER_COUNT = 3

export interface Turn {
  readonly contender: Contender
  readonly system: RunningSystem
  readonly round: number
  readonly directory: string
}

/** A measurement of one turn. `cell` is the name of the benchmark case, and `figures` are the measured values. */
export type ContenderSample = Pick<Sample, 'cell' | 'figures' | 'series'>

type MeasureTurn = (contender: Contender, round: number) => Promise<readonly ContenderSample[]>

interface TurnSetUp extends Pick<StartOptions, 'tiering' | 'certificate'> {
  /** Each server gets one of these volumes. They are disposed of with the turn. */
  readonly volumes?: ModelVolumes
}

interface PlannedTurn {
  readonly contender: Contender
  readonly round: number
}

export function runEachContender(
  context: ScenarioContext,
  measure: (turn: Turn) => Promise<readonly ContenderSample[]>,
  setUp: TurnSetUp = {},
): Promise<Sample[]> {
  return measureEachTurn(context, (contender, round) => runTurn(context, contender, round, measure, setUp))
}

/**
 * Like {@link runEachContender}, for a scenario that starts its own servers. A round that CPU steal has disturbed is
 * repeated, and the attempt with the least steal is kept, whatever its figures are.
 */
export async function measureEachTurn(context: ScenarioContext, measure: MeasureTurn): Promise<Sample[]> {
  const plan = planTurns(context.contenders, context.rounds)
  const samples: Sample[] = []
  let repeatsLeft = context.repeats ?? context.rounds
  for (let round = 1; round <= context.rounds; round++) {
    const turns = plan.filter((turn) => turn.round === round)
    let kept = await attemptRound(context, turns, measure)
    for (; isDisturbed(kept.turns) && repeatsLeft > 0; repeatsLeft--) {
      context.onRoundRepeated(turns.map(({ contender }) => contender.name))
      const next = await attemptRound(context, turns, measure)
      if (stealOf(next.turns) < stealOf(kept.turns)) kept = next
    }
    samples.push(...kept.samples)
    context.onRoundEnd(kept.turns)
  }
  return samples
}

async function attemptRound(
  context: ScenarioContext,
  plan: readonly PlannedTurn[],
  measure: MeasureTurn,
): Promise<{ readonly samples: Sample[]; readonly turns: TurnRecord[] }> {
  const samples: Sample[] = []
  const turns: TurnRecord[] = []
  for (const { contender, round } of plan) {
    const turn = { contender: contender.name, durabilityClass: contender.durabilityClass, round }
    context.onTurnStart(turn)
    const startedAtMs = performance.now()
    const cpuTimes = context.readCpuTimes()
    const measured = await measure(contender, round)
    samples.push(...measured.map((each) => ({ ...turn, ...each })))
    await flushPageCache()
    const seconds = (performance.now() - startedAtMs) / MS_PER_SECOND
    turns.push({ ...turn, seconds, noise: noiseBetween(cpuTimes, context.readCpuTimes()) })
    context.onTurnEnd(turns.at(-1)!)
  }
  return { samples, turns }
}

/** Contenders run in the given order in odd rounds, and in reverse order in even rounds. */
export function planTurns(contenders: readonly Contender[], rounds: number): PlannedTurn[] {
  return Array.from({ length: rounds }, (_, index) => index + 1).flatMap((round) =>
    (round % 2 === 1 ? contenders : contenders.toReversed()).map((contender) => ({ contender, round })),
  )
}

export function runTurn(
  context: ScenarioContext,
  contender: Contender,
  round: number,
  measure: (turn: Turn) => Promise<readonly ContenderSample[]>,
  setUp: TurnSetUp = {},
): Promise<readonly ContenderSample[]> {
  return inScratchDirectory(context.outDirectory, async (directory) => {
    await using volumes = setUp.volumes
    const prepareDataDirectory = volumes && ((path: string) => volumes.attach(path))
    const { tiering, certificate } = setUp
    await using system = await startSystem(context, contender, directory, {
      tiering,
      certificate,
      prepareDataDirectory,
    })
    if (context.contenders.some(({ kind }) => kind.name === 'kafka')) await warmUpServers(system, directory, context)
    return await measure({ contender, system, round, directory })
  })
}

export async function startSystem(
  context: ScenarioContext,
  contender: Contender,
  directory: string,
  options: Partial<StartOptions>,
): Promise<RunningSystem> {
  const { durabilityClass, client } = contender
  const system = await contender.kind.start({
    durabilityClass,
    client,
    brokerCount: isReplicated(durabilityClass) ? BROKER_COUNT : 1,
    directory,
    brokerSettings: context.brokerSettings,
    nodeFlags: withProfileSubdirectory(context.nodeFlags, profileDirectoryName(contender)),
    ...options,
  })
  context.onSettings(contender, system.settings)
  return system
}

/** Directory for the profiles of all turns of a contender. */
export function profileDirectoryName({ name, durabilityClass }: Pick<Contender, 'name' | 'durabilityClass'>): string {
  return `${name}@${durabilityClass}`
}

/** Flushes the page cache, so that one turn's data is not written back during the next turn. */
export async function flushPageCache(): Promise<void> {
  await promisify(execFile)('sync')
}
