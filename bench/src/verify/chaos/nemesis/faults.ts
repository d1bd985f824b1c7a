/** All kinds of faults, and the plan of a run: their order, start and duration, derived from one seed. */
import { seededRandom } from '@stratalog/broker/testing'
import { DISK_FAULTS } from './disk-faults.ts'
import { type FaultKind, pick } from './fault.ts'
import { FULL_DISK_FAULTS } from './full-disk-faults.ts'
import { MEMBERSHIP_FAULTS } from './membership-faults.ts'
import { NETWORK_FAULTS } from './network-faults.ts'
import { DATA_LOSS_FAULTS, PROCESS_FAULTS } from './process-faults.ts'

/** The faults that a run uses by default. */
export const DEFAULT_FAULTS: Readonly<Record<string, FaultKind>> = {
  ...PROCESS_FAULTS,
  ...NETWORK_FAULTS,
  ...DISK_FAULTS,
  ...MEMBERSHIP_FAULTS,
}

/** All faults, including those that run only when requested by name. */
export const FAULTS_BY_NAME: Readonly<Record<string, FaultKind>> = {
  ...DEFAULT_FAULTS,
  ...DATA_LOSS_FAULTS,
  ...FULL_DISK_FAULTS,
}

export interface PlannedFault {
  readonly name: string
  /** Seeds the random choices of this fault. */
  readonly seed: number
  /** How long the fault lasts. */
  readonly holdMs: number
  /** The pause between this fault and the next. */
  readonly pauseAfterMs: number
  /** Whether the next fault waits until the cluster has recovered. */
  readonly waitsForHealth: boolean
}

const PAUSE_MS_MAX = 2000

/** Returns the names of the faults that apply to a cluster of this size. Throws on an unknown name. */
export function chooseFaults(names: readonly string[] | null, brokerCount: number): string[] {
  checkFaultNames(names ?? [], Object.keys(DEFAULT_FAULTS), (name) => name in FAULTS_BY_NAME)
  const applicable = (names ?? Object.keys(DEFAULT_FAULTS)).filter(
    (name) => (FAULTS_BY_NAME[name]!.brokersMin ?? 1) <= brokerCount,
  )
  if (applicable.length === 0) throw new Error(`none of the faults applies to a cluster of ${brokerCount} brokers`)
  return applicable
}

export function checkFaultNames(
  names: readonly string[],
  suggestedNames: readonly string[],
  isKnown: (name: string) => boolean,
): void {
  for (const name of names) {
    if (!isKnown(name)) throw new Error(`unknown fault ${name}; valid faults: ${suggestedNames.join(', ')}`)
  }
}

/**
 * Generates an endless plan that depends only on its arguments. Each kind of fault occurs once per round, so that even
 * a short run covers all of them. The order is shuffled in each round unless `isFixedOrder` is set.
 */
export function* planFaults(
  seed: number,
  names: readonly string[],
  isFixedOrder: boolean,
  kinds: Readonly<Record<string, Pick<FaultKind, 'holdMsMin' | 'holdMsMax'>>> = FAULTS_BY_NAME,
): Generator<PlannedFault> {
  const random = seededRandom(seed)
  for (;;) {
    const round = [...names]
    while (round.length > 0) {
      const name = isFixedOrder ? round[0]! : pick(random, round)
      round.splice(round.indexOf(name), 1)
      const { holdMsMin, holdMsMax } = kinds[name]!
      yield {
        name,
        seed: Math.floor(random() * 2 ** 32),
        holdMs: Math.round(holdMsMin + random() * (holdMsMax - holdMsMin)),
        pauseAfterMs: Math.round(random() * PAUSE_MS_MAX),
        waitsForHealth: random() < 0.7,
      }
    }
  }
}
