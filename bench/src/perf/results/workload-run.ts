/** The content of a benchmark result file: the workload, the contenders (systems under test), and every sample. */
import type { ProcessProfile } from '../profiles/profile-summary.ts'
import type { DurabilityClass } from '../systems/system.ts'
import type { Workload } from '../workload/workload.ts'
import type { RunHeader } from './run-file.ts'
import type { Sample } from './samples.ts'
import type { TurnRecord } from './turn-record.ts'

export interface ContenderInfo {
  readonly name: string
  readonly durabilityClass: DurabilityClass
  readonly title: string
  readonly version: string
  readonly settings: Readonly<Record<string, unknown>>
  /** Profiles of the contender's Node processes; empty without `--profile`. */
  readonly profiles: readonly ProcessProfile[]
}

export interface WorkloadRun {
  readonly workload: Workload
  /** Fraction of the workload's data that was used; below 1 for a reduced run. */
  readonly scale: number
  readonly contenders: readonly ContenderInfo[]
  /** One entry per contender and repetition of the workload. */
  readonly turns: readonly TurnRecord[]
  readonly samples: readonly Sample[]
}

export interface StoredRun extends RunHeader, WorkloadRun {
  /** Set if this combines several runs; see repeated-runs.ts. */
  readonly runCount?: number
}
