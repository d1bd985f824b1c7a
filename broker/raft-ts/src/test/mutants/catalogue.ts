/** All mutants of raft-ts: deliberately injected bugs that the tests must detect. */
import { ELECTION_MUTANTS } from './election-mutants.ts'
import { LOG_MUTANTS } from './log-mutants.ts'
import { MEMBERSHIP_MUTANTS } from './membership-mutants.ts'
import type { Mutant } from './mutant.ts'
import { RECOVERY_MUTANTS } from './recovery-mutants.ts'

export const MUTANTS: readonly Mutant[] = [
  ...ELECTION_MUTANTS,
  ...LOG_MUTANTS,
  ...MEMBERSHIP_MUTANTS,
  ...RECOVERY_MUTANTS,
]

/** The names of a few mutants that are caught within seconds, for CI. */
export const QUICK_MUTANTS: readonly string[] = [
  'vote-not-synced',
  'votes-for-anybody',
  'leader-counts-itself-before-its-write-is-durable',
  'keeps-conflicting-entries',
  'learner-counted-in-the-quorum',
  'read-without-asking-a-majority',
]
