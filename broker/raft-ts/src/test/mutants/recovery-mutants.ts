/**
 * Mutants (deliberate bugs for mutation testing) in the recovery code. A node runs recovery if it may have lost entries
 * that it acknowledged before an fsync.
 *
 * The arguments of `defineMutant` are: name, source of the bug, file, text to find, replacement, and simulator options.
 */
import { defineMutant, type Mutant } from './mutant.ts'

/** The simulator options for these mutants: small groups with few faults other than power loss and broken links. */
const FOCUS: Mutant['focus'] = {
  memoryAcks: true,
  voterCount: 3,
  learnerCount: 0,
  faults: ['power-loss', 'power-loss', 'isolate', 'halves', 'one-way', 'delay'],
  faultEveryMs: 700,
  proposeEveryMs: 50,
}

export const RECOVERY_MUTANTS: readonly Mutant[] = [
  defineMutant(
    'votes-without-what-it-has-forgotten',
    'NATS #7567',
    'core/election.ts',
    'granted && raft.recovery !== null',
    'granted && raft.recovery === undefined',
    FOCUS,
  ),
  defineMutant(
    'provisional-votes-make-a-majority',
    'this project (recovery.ts)',
    'core/tracker.ts',
    '    this.#votes.set(id, granted)\n',
    '    this.#votes.set(id, granted || provisional)\n',
    FOCUS,
  ),
  defineMutant(
    'asks-for-votes-with-a-log-in-memory',
    'this project (election.ts)',
    'core/election.ts',
    ' || raft.hasUnsyncedEntries())',
    ')',
    { ...FOCUS, syncMaxMs: 150, survival: 0, raft: { preVote: false } },
  ),
  defineMutant(
    'recovers-by-an-answer-to-an-earlier-life',
    'this project (recovery.ts)',
    'core/recovery.ts',
    ' || response.round !== recovery.round',
    '',
    { ...FOCUS, link: { loss: 0, duplication: 0.3, delayMaxMs: 200, late: 0.05, ordered: false } },
  ),
  defineMutant(
    'recovers-up-to-the-commit-only',
    'this project (recovery.ts)',
    'core/replication.ts',
    'round: peer.recoveryRound, end: log.lastEnd()',
    'round: peer.recoveryRound, end: log.committed',
    FOCUS,
  ),
  defineMutant(
    'recovered-before-that-is-written',
    'this project (recovery.ts)',
    'core/recovery.ts',
    ' && log.unstable.from >= target.end',
    '',
    { ...FOCUS, faults: ['power-loss', 'crash', 'crash', 'isolate', 'halves'], syncMaxMs: 150, survival: 0 },
  ),
  defineMutant(
    'leader-counts-on-what-was-forgotten',
    'this project (lost-log-detector.ts)',
    'core/progress.ts',
    "    this.match = 0\n    this.#enter('probe')\n    this.next = hint\n",
    "    this.#enter('probe')\n    this.next = Math.max(this.match, hint)\n",
    FOCUS,
  ),
]
