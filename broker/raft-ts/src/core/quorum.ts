/**
 * Majority calculations for simple and joint configurations.
 *
 * Invariant: any two majorities of one voter set share a voter. A joint decision needs a majority of both the incoming
 * and the outgoing set, so it shares a voter with every decision of either set. An empty set approves any decision.
 */
import type { NodeId } from './ids.ts'

export type VoteResult = 'won' | 'lost' | 'pending'

/** Number of votes that make a majority of `count` voters. */
export function majorityOf(count: number): number {
  return (count >> 1) + 1
}

/**
 * The greatest value that a majority has reached. Sorts `values` in place.
 *
 * @param values each voter's value; 0 for a voter that has not responded.
 * @returns Infinity for no voters.
 */
export function reachedByMajority(values: number[]): number {
  const count = values.length
  if (count === 0) return Number.POSITIVE_INFINITY
  // Use insertion sort, because voter sets are tiny and it needs neither an allocation nor a comparator.
  for (let i = 1; i < count; i++) {
    const value = values[i]!
    let j = i - 1
    while (j >= 0 && values[j]! > value) {
      values[j + 1] = values[j]!
      j--
    }
    values[j + 1] = value
  }
  return values[count - majorityOf(count)]!
}

/** Result of a vote among `voters`; those missing from `votes` have not responded. */
export function voteResult(voters: readonly NodeId[], votes: ReadonlyMap<NodeId, boolean>): VoteResult {
  if (voters.length === 0) return 'won'
  let granted = 0
  let missing = 0
  for (const id of voters) {
    const vote = votes.get(id)
    if (vote === undefined) missing++
    else if (vote) granted++
  }
  const needed = majorityOf(voters.length)
  if (granted >= needed) return 'won'
  return granted + missing >= needed ? 'pending' : 'lost'
}

/** Result of a vote in a joint configuration, where the incoming and the outgoing voters must both agree. */
export function jointVoteResult(
  incoming: readonly NodeId[],
  outgoing: readonly NodeId[],
  votes: ReadonlyMap<NodeId, boolean>,
): VoteResult {
  const incomingResult = voteResult(incoming, votes)
  const outgoingResult = voteResult(outgoing, votes)
  if (incomingResult === outgoingResult) return incomingResult
  if (incomingResult === 'lost' || outgoingResult === 'lost') return 'lost'
  return 'pending'
}
