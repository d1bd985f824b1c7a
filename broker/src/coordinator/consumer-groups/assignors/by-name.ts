/** The assignors by name, and the choice of one for a group. */
import { ASSIGNOR_NAMES } from '../group-limits.ts'
import type { AssignorName } from '../group-types.ts'
import type { Assignor } from './assignor.ts'
import { assignRange } from './range.ts'
import { assignUniform } from './uniform.ts'

export const ASSIGNORS: Readonly<Record<AssignorName, Assignor>> = { uniform: assignUniform, range: assignRange }

/**
 * Returns the most requested assignor. Ties go to the broker's default, then to the first in ASSIGNOR_NAMES.
 * @param preferences each member's requested assignor; null = the default.
 */
export function mostRequestedAssignor(preferences: Iterable<string | null>, defaultName: AssignorName): AssignorName {
  const votes: Record<AssignorName, number> = { uniform: 0, range: 0 }
  for (const preference of preferences) {
    const name = ASSIGNOR_NAMES.find((known) => known === preference) ?? defaultName
    votes[name]++
  }
  let best = defaultName
  for (const name of ASSIGNOR_NAMES) if (votes[name] > votes[best]) best = name
  return best
}
