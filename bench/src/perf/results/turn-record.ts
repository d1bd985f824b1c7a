/** The metadata of a contender's turn: its duration, and how busy the machine was otherwise. */
import type { MachineNoise } from '../host-usage/cpu-times.ts'
import type { DurabilityClass } from '../systems/system.ts'

export interface TurnName {
  readonly contender: string
  readonly durabilityClass: DurabilityClass
  readonly round: number
}

export interface TurnRecord extends TurnName {
  readonly seconds: number
  /** Null where the system does not report it. */
  readonly noise: MachineNoise | null
}

/** Largest share of CPU time that other guests may take; with more, a turn's figures are unreliable. */
export const STEAL_SHARE_MAX = 0.05

const PERCENT = 100

export interface NoiseNotes {
  readonly summary: string
  /** Names the turns in which other guests took too much of the machine; null when there were none. */
  readonly warning: string | null
}

export function noiseNotes(turns: readonly TurnRecord[]): NoiseNotes {
  const known = turns.flatMap(({ noise, ...turn }) => (noise === null ? [] : [{ ...turn, ...noise }]))
  if (known.length === 0) return { summary: 'The system does not tell how busy the machine was.', warning: null }
  const steal = Math.max(...known.map(({ stealShare }) => stealShare))
  const ioWait = Math.max(...known.map(({ ioWaitShare }) => ioWaitShare))
  const disturbed = known
    .filter(({ stealShare }) => stealShare > STEAL_SHARE_MAX)
    .map((turn) => `${turn.contender} ${turn.durabilityClass} in round ${turn.round} (${percent(turn.stealShare)})`)
  return {
    summary: `Steal at most ${percent(steal)}, waiting for disks at most ${percent(ioWait)} of a turn.`,
    warning:
      disturbed.length === 0
        ? null
        : `Other guests took more than ${percent(STEAL_SHARE_MAX)} of the machine from ${disturbed.join(', ')}: run it again.`,
  }
}

function percent(share: number): string {
  return `${(share * PERCENT).toFixed(1)}\u00a0%`
}
