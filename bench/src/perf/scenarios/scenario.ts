/**
 * A scenario is a benchmark procedure. It takes its parameters from a workload file and returns samples. It runs in
 * turns: a turn is the run of one contender (a system under test) in one round.
 */
import { type ZodType, z } from 'zod'
import type { CpuTimes } from '../host-usage/cpu-times.ts'
import type { Sample } from '../results/samples.ts'
import type { TurnId, TurnRecord } from '../results/turn-record.ts'
import type { Contender } from '../systems/contender.ts'

/** The schema of a positive integer parameter. */
export const positiveInteger = z.int().min(1)
export const MS_PER_SECOND = 1000
export const GIGABYTE = 1e9
export const MEGABYTE = 1e6
export const MEBIBYTE = 1024 * 1024
export const MILLION = 1e6
export const NS_PER_MS = 1e6

export interface ScenarioContext {
  /** Contenders of the workload that are installed and selected. */
  readonly contenders: readonly Contender[]
  readonly rounds: number
  /** How often disturbed rounds may be repeated, in total. Default: `rounds`. */
  readonly repeats?: number | undefined
  /** Factor applied to the workload's data size or duration; greater than 0. */
  readonly scale: number
  /** Directory for data, on the disk under test. */
  readonly outDirectory: string
  /** Settings for Stratalog's brokers; see docs/config.md. */
  readonly brokerSettings: Readonly<Record<string, string>>
  readonly nodeFlags: readonly string[]
  /** Called with the contender of each turn, if a scenario has other turns than one per contender and round. */
  readonly onPlanned: (contenders: readonly string[]) => void
  readonly onTurnStart: (turn: TurnId) => void
  readonly onTurnEnd: (turn: TurnRecord) => void
  /** Called with the names of the contenders that will run again. */
  readonly onRoundRepeated: (contenders: readonly string[]) => void
  /** Called with the turns whose samples are kept. */
  readonly onRoundEnd: (turns: readonly TurnRecord[]) => void
  readonly readCpuTimes: () => CpuTimes | null
  /** Called at the beginning of each step of a turn. */
  readonly onProgress: (line: string) => void
  /** Called with the settings under which a contender runs. */
  readonly onSettings: (contender: Contender, settings: Readonly<Record<string, unknown>>) => void
}

export type Scenario = (parameters: unknown, context: ScenarioContext) => Promise<Sample[]>

export function defineScenario<Parameters>(
  schema: ZodType<Parameters>,
  run: (parameters: Parameters, context: ScenarioContext) => Promise<Sample[]>,
): Scenario {
  return (parameters, context) => run(schema.parse(parameters), context)
}
