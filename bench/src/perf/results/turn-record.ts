/**
 * The metadata of a turn: its duration, CPU steal and I/O wait. A turn is the run of one contender (benchmarked system)
 * in one round of a benchmark.
 */
import type { MachineNoise } from '../host-usage/cpu-times.ts'
import type { DurabilityClass } from '../systems/system.ts'

export interface TurnId {
  readonly contender: string
  readonly durabilityClass: DurabilityClass
  readonly round: number
}

export interface TurnRecord extends TurnId {
  readonly seconds: number
  /** CPU steal and I/O wait during the turn. Null if the operating system does not report them. */
  readonly noise: MachineNoise | null
}

/** Largest acceptable CPU steal, as a fraction of CPU time. Above it, a turn's figures are unreliable. */
const STEAL_FRACTION_MAX = 0.05

const PERCENT = 100

export interface NoiseNotes {
  readonly summary: string
  /** Names the rounds with too much CPU steal; null if there were none. */
  readonly warning: string | null
}

/** The largest fraction of any of the turns. */
export function stealOf(turns: readonly TurnRecord[]): number {
  return Math.max(0, ...turns.map(({ noise }) => noise?.stealShare ?? 0))
}

export function isDisturbed(turns: readonly TurnRecord[]): boolean {
  return stealOf(turns) > STEAL_FRACTION_MAX
}

export function noiseNotes(turns: readonly TurnRecord[]): NoiseNotes {
  const ioWaits = turns.flatMap(({ noise }) => noise?.ioWaitShare ?? [])
  if (ioWaits.length === 0) return { summary: 'This system does not report CPU steal or I/O wait.', warning: null }
  const steal = percent(stealOf(turns))
  const rounds = new Set(turns.filter((turn) => isDisturbed([turn])).map(({ round }) => round))
  const warning = `CPU steal was up to ${steal} in round ${[...rounds].join(', ')}. CPU time is more reliable than the rates.`
  return {
    summary: `CPU steal was at most ${steal} and I/O wait at most ${percent(Math.max(...ioWaits))} of a turn.`,
    warning: rounds.size === 0 ? null : warning,
  }
}

function percent(share: number): string {
  return `${(share * PERCENT).toFixed(1)}\u00a0%`
}
