/**
 * Plans the steps from a Raft group's current membership to its target membership.
 *
 * New voters join as learners. Once they have caught up, one joint change makes them voters and removes the old ones,
 * so that the group never has fewer voters than before.
 */
import { type ConfChange, type ConfChangeStep, type ConfState, isJoint, isMember, type NodeId } from 'raft-ts'

export type MembershipPlan =
  | { readonly kind: 'done' }
  /** A change is in progress, or a learner has not caught up. */
  | { readonly kind: 'wait' }
  /** The new voters have caught up, but some of them must not be promoted yet. */
  | { readonly kind: 'unapproved' }
  | { readonly kind: 'change'; readonly change: ConfChange }
  /** The leader is being removed, so it must first transfer leadership to a remaining voter. */
  | { readonly kind: 'transfer'; readonly to: NodeId }

export interface MembershipGoal {
  /** The leader that is planning the change. */
  readonly self: NodeId
  readonly voters: readonly NodeId[]
  /** Non-voting replicas. */
  readonly learners: readonly NodeId[]
  /** Those of `voters` that must remain learners for now. */
  readonly unapproved?: readonly NodeId[]
  readonly isCaughtUp: (id: NodeId) => boolean
  /** Such a voter becomes the leader only if no other can. Default: none has one. */
  readonly hasDiskFault?: (id: NodeId) => boolean
}

export function planMembership(confState: ConfState, goal: MembershipGoal): MembershipPlan {
  if (isJoint(confState)) return { kind: 'wait' }
  const { self, voters, learners, unapproved = [], isCaughtUp, hasDiskFault } = goal
  const wanted = new Set([...voters, ...learners])
  const joining = [...wanted].filter((id) => !isMember(confState, id))
  const leavingLearners = confState.learners.filter((id) => !wanted.has(id))
  const learnerSteps = [...stepsOf('add-learner', joining), ...stepsOf('remove', leavingLearners)]
  if (learnerSteps.length > 0) return change(learnerSteps)
  const promoted = voters.filter((id) => !confState.voters.includes(id))
  const leaving = confState.voters.filter((id) => !voters.includes(id))
  if (promoted.length === 0 && leaving.length === 0) return { kind: 'done' }
  if (!promoted.every(isCaughtUp)) return { kind: 'wait' }
  if (promoted.some((id) => unapproved.includes(id))) return { kind: 'unapproved' }
  const successors = leaving.includes(self)
    ? confState.voters.filter((id) => voters.includes(id) && isCaughtUp(id))
    : []
  const successor = successors.find((id) => hasDiskFault?.(id) !== true) ?? successors[0]
  if (successor !== undefined) return { kind: 'transfer', to: successor }
  return change([
    ...stepsOf('add-voter', promoted),
    ...stepsOf(
      'add-learner',
      leaving.filter((id) => wanted.has(id)),
    ),
    ...stepsOf(
      'remove',
      leaving.filter((id) => !wanted.has(id)),
    ),
  ])
}

function stepsOf(kind: ConfChangeStep['kind'], ids: readonly NodeId[]): ConfChangeStep[] {
  return ids.map((id) => ({ kind, id }))
}

function change(steps: readonly ConfChangeStep[]): MembershipPlan {
  return { kind: 'change', change: { transition: 'auto', steps } }
}
