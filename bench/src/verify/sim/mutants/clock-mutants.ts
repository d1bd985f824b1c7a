/** Mutants of the time on which the brokers agree. */
import { defineMutant, type Mutant } from './mutant.ts'

const ORIGIN = 'this project (release 0.3.0)'
const CLOCK_JUMPS: Mutant['focus'] = { faults: ['clock-jump', 'clock-jump', 'isolate', 'kill'], faultEveryMs: 1000 }

export const CLOCK_MUTANTS: readonly Mutant[] = [
  defineMutant(
    'retention-uses-the-date',
    ORIGIN,
    'partition/replica-maintenance.ts',
    'const nowMs = expiryTimeMs(ticks.clock)',
    'const nowMs = ticks.clock.nowMs()',
    CLOCK_JUMPS,
  ),
  defineMutant(
    'expires-by-the-own-clock',
    ORIGIN,
    'runtime/clock-agreement.ts',
    'return preferOwn(ownMs, this.#time.earliestMs)',
    'return ownMs',
    CLOCK_JUMPS,
  ),
  defineMutant(
    'dates-by-the-own-clock',
    ORIGIN,
    'runtime/clock-agreement.ts',
    'return preferOwn(ownMs, Math.max(this.#time.latestMs, clamp(ownMs, this.#reachedByPeers)))',
    'return ownMs',
    CLOCK_JUMPS,
  ),
  defineMutant(
    'an-isolated-clock-is-a-majority',
    'this project (clock-agreement.ts)',
    'runtime/clock-agreement.ts',
    '    if (peers.length === 0) return\n',
    '',
    CLOCK_JUMPS,
  ),
]
