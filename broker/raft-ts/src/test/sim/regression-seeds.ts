/**
 * Seeds that once found a bug in raft-ts, kept as regression tests.
 *
 * A seed reproduces the same run only as long as the simulator draws the same numbers. Each bug is therefore described
 * here, and the mutants in `../mutants` cover these classes of bugs permanently.
 */

export interface RegressionSeed {
  readonly seed: number
  /** Describes the bug that the seed found. */
  readonly bug: string
}

/** In the order in which they were found. */
export const REGRESSION_SEEDS: readonly RegressionSeed[] = [
  { seed: 1, bug: 'hasReady() stayed true while committed entries were being loaded: a shell would spin' },
  { seed: 8, bug: 'a candidate led on the votes of others before its own vote was durable' },
  { seed: 157, bug: 'an old answer of a new node restarted a hand-over that had long succeeded' },
  { seed: 280, bug: 'leadership transfers put off the quorum checks of a leader' },
  { seed: 20001870, bug: 'reads that waited for a voter that was then removed were never answered' },
  {
    seed: 378889653482,
    bug: 'without persistCommit a restart forgot two committed changes and led a configuration of the past',
  },
  {
    seed: 366637095890,
    bug: 'a snapshot was asked for while a change was being applied: it held the change, and the configuration before',
  },
  {
    seed: 878550616292,
    bug: 'a leader that only said that all was quiet never heard of the later term of a node it had lost',
  },
  { seed: 20004420, bug: 'a new voter that was never heard from counted as alive when others were removed' },
  {
    seed: 897893382486,
    bug: 'with applyBeforePersisted the simulated shell stored a configuration ahead of the log, and lost the log',
  },
]
