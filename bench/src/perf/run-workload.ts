/**
 * Runs a workload's scenario against each contender (a system under test), and records the contenders' settings. A
 * turn is one contender's run within one round.
 */
import { rm } from 'node:fs/promises'
import { readCpuTimes } from './host-usage/cpu-times.ts'
import { profileDirectory, withProfileSubdirectory } from './profiles/profile-flags.ts'
import { summarizeProfiles } from './profiles/profile-summary.ts'
import { RunProgress } from './progress/run-progress.ts'
import type { TurnRecord } from './results/turn-record.ts'
import type { ContenderInfo, WorkloadRun } from './results/workload-run.ts'
import { KNOWN_SCENARIOS } from './scenarios/known-scenarios.ts'
import type { ScenarioContext } from './scenarios/scenario.ts'
import { planTurns, profileDirectoryName } from './scenarios/turns.ts'
import { type Contender, parseContender, withBaseline } from './systems/contender.ts'
import type { Workload } from './workload/workload.ts'

export interface RunOptions
  extends Pick<ScenarioContext, 'scale' | 'repeats' | 'outDirectory' | 'brokerSettings' | 'nodeFlags'> {
  /** The number of rounds. Default: the workload's own setting. */
  readonly rounds?: number | undefined
  /** Runs only the systems with these names. If empty, all systems run. */
  readonly only: readonly string[]
  /** Another built checkout, whose brokers take turns with those of this one. */
  readonly baseline?: string | undefined
}

/** Throws a RangeError if the workload is invalid or none of its contenders can run. */
export async function runWorkload(workload: Workload, options: RunOptions): Promise<WorkloadRun> {
  const scenario = KNOWN_SCENARIOS[workload.scenario]
  if (scenario === undefined) {
    throw new RangeError(`${workload.name}: scenario must be one of ${Object.keys(KNOWN_SCENARIOS).join(', ')}`)
  }
  const infos = await installedContenders(workload, options)
  const contenders = [...infos.keys()]
  const rounds = options.rounds ?? workload.rounds
  const nodeFlags = withProfileSubdirectory(options.nodeFlags, workload.name)
  const profiles = profileDirectory(nodeFlags)
  if (profiles !== null) await rm(profiles, { recursive: true, force: true })
  const turns: TurnRecord[] = []
  using progress = new RunProgress(workload.name)
  progress.begin(planTurns(contenders, rounds).map(({ contender }) => contender.name))
  const samples = await scenario(workload.parameters, {
    ...options,
    contenders,
    rounds,
    nodeFlags,
    onSettings: (contender, settings) => infos.set(contender, { ...infos.get(contender)!, settings }),
    onPlanned: (names) => progress.begin(names),
    onTurnStart: (turn) => progress.startTurn(turn),
    onProgress: (step) => progress.step(step),
    onTurnEnd: (turn) => progress.endTurn(turn),
    onRoundRepeated: (names) => progress.repeat(names),
    onRoundEnd: (kept) => turns.push(...kept),
    readCpuTimes,
  })
  const profiled = [...infos.values()].map(async (info) => {
    const directory = profileDirectory(withProfileSubdirectory(nodeFlags, profileDirectoryName(info)))
    return directory === null ? info : { ...info, profiles: await summarizeProfiles(directory) }
  })
  return { workload, scale: options.scale, contenders: await Promise.all(profiled), turns, samples }
}

/** Returns the installed contenders. Prints the missing ones on standard error, with their install command. */
async function installedContenders(
  workload: Workload,
  { only, baseline }: RunOptions,
): Promise<Map<Contender, ContenderInfo>> {
  const infos = new Map<Contender, ContenderInfo>()
  const selected = workload.contenders
    .map(parseContender)
    .filter(({ kind }) => only.length === 0 || only.includes(kind.name))
  for (const contender of selected.flatMap((each) => withBaseline(each, baseline))) {
    const { name, durabilityClass, kind, client } = contender
    const installation = await kind.installation(client)
    if (installation.kind === 'missing') {
      console.error(`${name} is skipped; install it with: ${installation.installWith}`)
      continue
    }
    const { version } = installation
    infos.set(contender, { name, durabilityClass, title: kind.title, version, settings: {}, profiles: [] })
  }
  if (infos.size === 0) throw new RangeError(`${workload.name}: none of its contenders can run`)
  return infos
}
