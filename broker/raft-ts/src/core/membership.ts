/**
 * Pure functions that apply a change to a configuration, with checks that prevent two disjoint majorities. A joint
 * configuration has two halves: the incoming voters (`voters`) and the outgoing voters (`votersOutgoing`).
 *
 * Invariants:
 * - No node is both a learner and a voter.
 * - `learnersNext` (the nodes that become learners when the joint configuration is left) holds only outgoing voters.
 * - Only a joint configuration has `votersOutgoing`, `learnersNext` or `autoLeave`.
 *
 * See chapter 4 of the Raft dissertation, and Raft §6 for the safety of joint configurations.
 */
import { type ConfChange, type ConfChangeStep, type ConfState, entersJoint, isLeaveJoint } from './conf-change.ts'
import { isNodeId, type NodeId } from './ids.ts'

/** Why a change is refused. */
export type MembershipError =
  'already-joint' | 'not-joint' | 'no-voters' | 'joint' | 'several-voters' | 'all-voters-removed'

/**
 * The new configuration, or why the change was refused. `fresh` lists the members whose progress must be reset: new
 * members, and members that were removed and added back.
 */
export type MembershipResult =
  | { readonly kind: 'changed'; readonly confState: ConfState; readonly fresh: ReadonlySet<NodeId> }
  | { readonly kind: 'refused'; readonly reason: MembershipError }

/** A mutable copy of a configuration, to which the steps of a change are applied. */
interface Draft {
  voters: Set<NodeId>
  outgoing: Set<NodeId>
  learners: Set<NodeId>
  learnersNext: Set<NodeId>
  fresh: Set<NodeId>
}

export function isJoint(confState: ConfState): boolean {
  return confState.votersOutgoing.length > 0
}

export function isMember(confState: ConfState, id: NodeId): boolean {
  return isVoter(confState, id) || confState.learners.includes(id)
}

/** True if `id` votes in either half. */
export function isVoter(confState: ConfState, id: NodeId): boolean {
  return confState.voters.includes(id) || confState.votersOutgoing.includes(id)
}

export function changeMembership(confState: ConfState, change: ConfChange): MembershipResult {
  if (isLeaveJoint(change)) return leaveJoint(confState)
  if (entersJoint(change)) return enterJoint(confState, change.transition !== 'explicit', change.steps)
  return simpleChange(confState, change.steps)
}

/** Makes the current voters outgoing and applies the steps to the incoming half. */
export function enterJoint(
  confState: ConfState,
  autoLeave: boolean,
  steps: readonly ConfChangeStep[],
): MembershipResult {
  if (isJoint(confState)) return { kind: 'refused', reason: 'already-joint' }
  if (confState.voters.length === 0) return { kind: 'refused', reason: 'no-voters' }
  const draft = draftOf(confState)
  draft.outgoing = new Set(draft.voters)
  if (!applySteps(draft, steps)) return { kind: 'refused', reason: 'all-voters-removed' }
  return changedResult(draft, autoLeave)
}

/** Removes the outgoing half; voters in `learnersNext` become learners. */
export function leaveJoint(confState: ConfState): MembershipResult {
  if (!isJoint(confState)) return { kind: 'refused', reason: 'not-joint' }
  const draft = draftOf(confState)
  for (const id of draft.learnersNext) draft.learners.add(id)
  draft.learnersNext.clear()
  draft.outgoing.clear()
  return changedResult(draft, false)
}

/** Applies steps that add or remove at most one voter in total. */
export function simpleChange(confState: ConfState, steps: readonly ConfChangeStep[]): MembershipResult {
  if (isJoint(confState)) return { kind: 'refused', reason: 'joint' }
  const draft = draftOf(confState)
  if (!applySteps(draft, steps)) return { kind: 'refused', reason: 'all-voters-removed' }
  if (differenceCount(confState.voters, draft.voters) > 1) return { kind: 'refused', reason: 'several-voters' }
  return changedResult(draft, false)
}

/**
 * Returns why a configuration is invalid, or null. An empty configuration is valid: it belongs to a node that does not
 * know the members yet.
 */
export function confStateDefect(confState: ConfState): string | null {
  const { voters, votersOutgoing, learners, learnersNext } = confState
  for (const ids of [voters, votersOutgoing, learners, learnersNext]) {
    if (!Array.isArray(ids)) return 'a voter set is not a list'
    for (let i = 0; i < ids.length; i++) {
      if (!isNodeId(ids[i])) return `not a node id: ${String(ids[i])}`
      if (i > 0 && ids[i - 1] >= ids[i]) return 'a voter set is not sorted'
    }
  }
  if (voters.length === 0 && votersOutgoing.length + learners.length > 0) return 'members, but no voters'
  for (const id of learners) if (isVoter(confState, id)) return `${id} is both voter and learner`
  for (const id of learnersNext) {
    if (!votersOutgoing.includes(id)) return `${id} is in learnersNext but is not an outgoing voter`
  }
  if (votersOutgoing.length === 0 && confState.autoLeave) return 'autoLeave is set, but the configuration is not joint'
  return null
}

function draftOf(confState: ConfState): Draft {
  return {
    voters: new Set(confState.voters),
    outgoing: new Set(confState.votersOutgoing),
    learners: new Set(confState.learners),
    learnersNext: new Set(confState.learnersNext),
    fresh: new Set(),
  }
}

/** Applies the steps to the draft. Returns false if no voter is left. */
function applySteps(draft: Draft, steps: readonly ConfChangeStep[]): boolean {
  for (const step of steps) {
    if (step.kind === 'add-voter') makeVoter(draft, step.id)
    else if (step.kind === 'add-learner') makeLearner(draft, step.id)
    else if (step.kind === 'remove') removeMember(draft, step.id)
  }
  return draft.voters.size > 0
}

function isDraftMember(draft: Draft, id: NodeId): boolean {
  return draft.voters.has(id) || draft.outgoing.has(id) || draft.learners.has(id)
}

function makeVoter(draft: Draft, id: NodeId): void {
  if (!isDraftMember(draft, id)) draft.fresh.add(id)
  draft.learners.delete(id)
  draft.learnersNext.delete(id)
  draft.voters.add(id)
}

function makeLearner(draft: Draft, id: NodeId): void {
  if (draft.learners.has(id)) return
  if (!isDraftMember(draft, id)) draft.fresh.add(id)
  draft.voters.delete(id)
  // An outgoing voter becomes a learner only when the joint configuration is left.
  if (draft.outgoing.has(id)) draft.learnersNext.add(id)
  else draft.learners.add(id)
}

function removeMember(draft: Draft, id: NodeId): void {
  draft.voters.delete(id)
  draft.learners.delete(id)
  draft.learnersNext.delete(id)
}

function changedResult(draft: Draft, autoLeave: boolean): MembershipResult {
  const confState: ConfState = {
    voters: sorted(draft.voters),
    votersOutgoing: sorted(draft.outgoing),
    learners: sorted(draft.learners),
    learnersNext: sorted(draft.learnersNext),
    autoLeave,
  }
  return { kind: 'changed', confState, fresh: draft.fresh }
}

function sorted(ids: ReadonlySet<NodeId>): NodeId[] {
  return [...ids].sort((a, b) => a - b)
}

/** The number of nodes that were added or removed. */
function differenceCount(before: readonly NodeId[], after: ReadonlySet<NodeId>): number {
  let common = 0
  for (const id of before) if (after.has(id)) common++
  return before.length + after.size - 2 * common
}
