/**
 * Applies membership changes at their position in the log.
 * Invariant: every node applies the same changes at the same positions, and applies each at most once. This holds even
 * if entries are replayed after a restart, or after a snapshot that only moves the log start and has no state.
 */
import type { ConfChange, ConfState } from './conf-change.ts'
import { NO_NODE, type Position } from './ids.ts'
import { invariant } from './invariant.ts'
import { changeMembership, isVoter, type MembershipResult } from './membership.ts'
import type { Raft } from './raft.ts'
import { releaseReads } from './read-index.ts'
import { broadcastAppend, maybeCommit, sendAppend } from './replication.ts'
import { becomeFollower } from './roles.ts'

/**
 * Applies the change of the config entry that ends at `end`.
 * @returns the current configuration. It is unchanged if it already includes the entry, or if the change was proposed
 * against an older configuration and is no longer valid. Every node reaches the same decision.
 */
export function applyConfChange<D>(raft: Raft<D>, change: ConfChange, end: Position): ConfState {
  if (end <= raft.log.confPosition) return raft.confState
  invariant(raft.confState.voters.length > 0, 'a membership change requires an existing configuration')
  const result = changeMembership(raft.confState, change)
  raft.log.configAppliedTo(end)
  if (result.kind === 'refused') {
    if (raft.tracing) raft.trace({ kind: 'conf-change-ignored', detail: result.reason })
    return raft.confState
  }
  switchToConfiguration(raft, result)
  return raft.confState
}

function switchToConfiguration<D>(raft: Raft<D>, result: Extract<MembershipResult, { kind: 'changed' }>): void {
  invariant(result.confState.voters.length > 0, 'a configuration must have voters')
  raft.tracker.configure(result.confState, result.fresh, raft.log.boundaryBelow(raft.log.lastEnd()))
  if (raft.tracing) raft.trace({ kind: 'configuration', confState: result.confState })
  if (raft.role !== 'leader') return
  raft.wake()
  // Treat new members as if they had just responded, so that they count as alive until they time out.
  for (const peer of raft.tracker.members) peer.lastHeardTick = Math.min(peer.lastHeardTick, raft.ticks)
  const selfProgress = raft.tracker.get(raft.id)
  if (selfProgress === undefined || selfProgress.learner) {
    // This leader has committed its own removal or demotion, so another voter must take over.
    if (raft.options.stepDownOnRemoval) becomeFollower(raft, raft.term, NO_NODE)
    return
  }
  // Send no snapshot yet, because it would still carry the old configuration.
  raft.snapshotsDeferred = true
  if (maybeCommit(raft)) broadcastAppend(raft)
  else sendToAll(raft)
  raft.snapshotsDeferred = false
  // Reads may have been waiting for responses from removed members.
  releaseReads(raft)
  if (raft.transferTarget !== NO_NODE && !isVoter(raft.confState, raft.transferTarget)) raft.transferTarget = NO_NODE
}

/** Sends pending entries to every peer without waiting for a heartbeat. */
function sendToAll<D>(raft: Raft<D>): void {
  for (const peer of raft.tracker.members) {
    if (peer.id !== raft.id) sendAppend(raft, peer, false)
  }
}
