/**
 * Types for the mutation tests of raft-ts. A mutant is a deliberate bug, defined as edits to source files, that the
 * simulator must detect. Its file paths are relative to `src`.
 */
import type { MutantDefinition, SimOptions } from '../../testing/index.ts'

export { defineMutant } from '../../testing/index.ts'

/** Simulator options that are fixed, instead of chosen at random, while searching for a mutant's bug. */
export type Focus = Partial<Omit<SimOptions, 'seed'>>

export type Mutant = MutantDefinition<Focus>
