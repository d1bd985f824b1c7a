/**
 * Invariants of membership: all nodes go through the same configurations, and the quorums of two consecutive
 * configurations always overlap (dissertation 4.1, 4.3).
 */
import type { ConfState } from '../../../core/conf-change.ts'
import type { Entry } from '../../../core/entry.ts'
import type { NodeId, Position } from '../../../core/ids.ts'
import { isMember } from '../../../core/membership.ts'
import type { Ledger } from '../ledger.ts'
import type { SimNode } from '../sim-node.ts'
import { assertInvariant } from '../violation.ts'
import { hasHeardFromMajority } from './elections.ts'

/** Checks that a config entry results in the same configuration on every node. */
export function configurationsAgree(ledger: Ledger, node: SimNode, confState: ConfState, end: Position): void {
  const { configs } = ledger
  for (let i = configs.length - 1; i >= 0; i--) {
    const known = configs[i]!
    if (known.end < end) break
    if (known.end > end) continue
    assertInvariant(
      formatConfState(known.confState) === formatConfState(confState),
      'configurations-agree',
      () => `${node.id} is in ${formatConfState(confState)} at ${end}, others in ${formatConfState(known.confState)}`,
    )
    return
  }
  const last = configs[configs.length - 1]
  if (last !== undefined && last.end > end) return
  if (last !== undefined) configurationsOverlap(node, last.confState, confState)
  configs.push({ end, confState })
}

/** Checks that any majority of one configuration shares a voter with any majority of the next. */
export function configurationsOverlap(node: SimNode, before: ConfState, after: ConfState): void {
  const joint = after.votersOutgoing.length > 0
  const wasJoint = before.votersOutgoing.length > 0
  const detail = () => `${node.id} goes from ${formatConfState(before)} to ${formatConfState(after)}`
  assertInvariant(after.voters.length > 0, 'configurations-overlap', detail)
  if (joint && !wasJoint) {
    assertInvariant(sameIds(after.votersOutgoing, before.voters), 'configurations-overlap', detail)
  } else if (wasJoint && !joint) {
    assertInvariant(sameIds(after.voters, before.voters), 'configurations-overlap', detail)
  } else if (wasJoint) {
    assertInvariant(sameIds(after.voters, before.voters), 'configurations-overlap', detail)
    assertInvariant(sameIds(after.votersOutgoing, before.votersOutgoing), 'configurations-overlap', detail)
  } else {
    assertInvariant(differenceCount(before.voters, after.voters) <= 1, 'configurations-overlap', detail)
  }
}

/** Checks that a leader appends a change only when none is waiting to be applied (dissertation 4.1). */
export function oneChangeAtATime(node: SimNode, entries: readonly Entry<number>[]): void {
  for (const entry of entries) {
    if (entry.kind !== 'config' || !node.isLeader || entry.term !== node.term) continue
    const { written } = node.disk
    const from = Math.max(node.app.position, node.app.confPosition, written.startPosition())
    const unapplied = from < entry.base ? written.entries(from, entry.base, Number.POSITIVE_INFINITY) : []
    assertInvariant(
      typeof unapplied === 'string' || unapplied.every((earlier) => earlier.kind !== 'config'),
      'one-change-at-a-time',
      () => `${node.id} appends a change at ${entry.base} while another waits to be applied`,
    )
  }
}

/** Checks that voters are removed only while a majority of the remaining voters is known to be alive (NATS #7545). */
export function removalKeepsLiveMajority(
  node: SimNode,
  before: ConfState,
  after: ConfState,
  electionTicks: number,
): void {
  if (before.voters.every((id) => after.voters.includes(id))) return
  // A new member cannot have been heard from yet, so it counts as alive.
  const existingVoters = after.voters.filter((id) => isMember(before, id))
  assertInvariant(
    hasHeardFromMajority(node, existingVoters, electionTicks) || existingVoters.length < after.voters.length,
    'removal-keeps-live-majority',
    () => `${node.id} goes from ${formatConfState(before)} to ${formatConfState(after)} without a live majority`,
  )
}

/** Formats a configuration compactly: voters, outgoing voters, learners and `learnersNext`. */
export function formatConfState(confState: ConfState): string {
  const { voters, votersOutgoing, learners, learnersNext, autoLeave } = confState
  return `(${voters})(${votersOutgoing})l(${learners})n(${learnersNext})${autoLeave ? 'auto' : ''}`
}

function sameIds(a: readonly NodeId[], b: readonly NodeId[]): boolean {
  return a.length === b.length && a.every((id) => b.includes(id))
}

function differenceCount(a: readonly NodeId[], b: readonly NodeId[]): number {
  return a.filter((id) => !b.includes(id)).length + b.filter((id) => !a.includes(id)).length
}
