/** A mutant of raft-ts; its file paths are relative to `src`. */
import type { PlantedBug, SimOptions } from '../../testing/index.ts'

export { plant } from '../../testing/index.ts'

/** Simulator options that are fixed for a mutant. */
export type Focus = Partial<Omit<SimOptions, 'seed'>>

export type Mutant = PlantedBug<Focus>
