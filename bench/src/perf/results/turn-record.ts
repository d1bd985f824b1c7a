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
export const STEAL_FRACTION_MAX = 0.05

const PERCENT = 100

export interface NoiseNotes {
  readonly summary: string
  /** Lists the turns with too much CPU steal; null if there were none. */
  readonly warning: string | null
}

export function noiseNotes(turns: readonly TurnRecord[]): NoiseNotes {
  const turnsWithNoise = turns.flatMap(({ noise, ...turn }) => (noise === null ? [] : [{ ...turn, ...noise }]))
  if (turnsWithNoise.length === 0)
    return { summary: 'This system does not report CPU steal or I/O wait.', warning: null }
  const steal = Math.max(...turnsWithNoise.map(({ stealShare }) => stealShare))
  const ioWait = Math.max(...turnsWithNoise.map(({ ioWaitShare }) => ioWaitShare))
  const disturbed = turnsWithNoise
    .filter(({ stealShare }) => stealShare > STEAL_FRACTION_MAX)
    .map((turn) => `${turn.contender} ${turn.durabilityClass} in round ${turn.round} (${percent(turn.stealShare)})`)
  return {
    summary: `CPU steal was at most ${percent(steal)} and I/O wait at most ${percent(ioWait)} of a turn.`,
    warning:
      disturbed.length === 0
        ? null
        : `CPU steal exceeded ${percent(STEAL_FRACTION_MAX)} for ${disturbed.join(', ')}. Repeat the run.`,
  }
}

function percent(share: number): string {
  return `${(share * PERCENT).toFixed(1)}\u00a0%`
}
