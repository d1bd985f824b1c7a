/**
 * Appends proposals at the leader: data and membership changes.
 * Invariant: the log has at most one unapplied membership change (Raft dissertation, 4.1), as far as this leader knows.
 * Invariant: uncommitted bytes are limited, but a proposal is always accepted if no other is uncommitted.
 */
import { type ConfChange, type ConfState, isLeaveJoint } from './conf-change.ts'
import type { Entry, EntryKind } from './entry.ts'
import { isNodeId, NO_NODE } from './ids.ts'
import { changeMembership, isJoint } from './membership.ts'
import type { ForwardProposalMessage } from './messages.ts'
import { majorityOf } from './quorum.ts'
import type { Raft } from './raft.ts'
import { appendAsLeader, broadcastAppend } from './replication.ts'
import type { ProposalRejection, ProposeResult } from './results.ts'

/** Data to append. */
export interface Proposal<D> {
  /** The number of offsets that the entry covers; >= 1. */
  readonly length: number
  /** Payload size, as counted against size limits; >= 0. */
  readonly bytes: number
  readonly data: D
}

/** Appends data at the leader. Other nodes refuse or forward the proposal. */
export function propose<D>(raft: Raft<D>, proposal: Proposal<D>): ProposeResult {
  const { length, bytes, data } = proposal
  if (!(Number.isSafeInteger(length) && length >= 1 && bytes >= 0)) {
    return { kind: 'malformed', detail: `a proposal of ${length} offsets and ${bytes} bytes` }
  }
  if (raft.role !== 'leader') return forwardOrRefuse(raft, length, bytes, data, null)
  const refused = checkLeaderCanPropose(raft) ?? checkProposalSize(raft, length, bytes)
  if (refused !== null) return refused
  return append(raft, length, bytes, 'data', data, null)
}

/** Appends a membership change at the leader. The change takes effect only when it is applied. */
export function proposeConfChange<D>(raft: Raft<D>, change: ConfChange): ProposeResult {
  const defect = changeDefect(change)
  if (defect !== null) return { kind: 'malformed', detail: defect }
  if (raft.role !== 'leader') return forwardOrRefuse(raft, 1, 0, null, change)
  const refused = checkLeaderCanPropose(raft) ?? checkConfChange(raft, change)
  if (refused !== null) return refused
  const result = append(raft, 1, 0, 'config', null, change)
  raft.pendingConfEnd = raft.log.lastEnd()
  return result
}

/** On the leader: appends a forwarded proposal. If refused, it is dropped silently, since forwarding is best-effort. */
export function handleForwardedProposal<D>(raft: Raft<D>, message: ForwardProposalMessage<D>): void {
  if (message.change !== null) proposeConfChange(raft, message.change)
  else propose(raft, { length: message.length, bytes: message.bytes, data: message.data as D })
}

/** On the leader: proposes to leave a joint configuration that has `autoLeave` set, once all changes are applied. */
export function maybeAutoLeave<D>(raft: Raft<D>): void {
  if (raft.role !== 'leader' || !raft.confState.autoLeave || raft.log.applied < raft.pendingConfEnd) return
  const result = proposeConfChange(raft, { transition: 'auto', steps: [] })
  if (result.kind === 'accepted' && raft.tracing) raft.trace({ kind: 'auto-leave-started' })
}

/** Returns the reason why a membership change is malformed, or null if it is well-formed. */
export function changeDefect(change: ConfChange): string | null {
  if (typeof change !== 'object' || change === null || !Array.isArray(change.steps)) return 'not a change of membership'
  if (!['auto', 'implicit', 'explicit'].includes(change.transition)) return `transition ${String(change.transition)}`
  for (const step of change.steps) {
    if (!isNodeId(step?.id)) return `node id ${String(step?.id)}`
    if (!['add-voter', 'add-learner', 'remove', 'update'].includes(step.kind)) return `step ${String(step.kind)}`
  }
  return null
}

function forwardOrRefuse<D>(
  raft: Raft<D>,
  length: number,
  bytes: number,
  data: D | null,
  change: ConfChange | null,
): ProposeResult {
  const to = raft.leaderId
  if (to === NO_NODE || !raft.options.forwardProposals) {
    if (raft.tracing && to === NO_NODE) raft.trace({ kind: 'proposal-dropped', why: 'no-leader' })
    return { kind: 'not-leader', leaderId: to === NO_NODE ? null : to }
  }
  raft.wake()
  raft.send({ ...raft.envelope(to), type: 'forward-proposal', length, bytes, data, change })
  return { kind: 'forwarded', to }
}

function checkLeaderCanPropose<D>(raft: Raft<D>): ProposalRejection | null {
  if (raft.tracker.get(raft.id) === undefined) return { kind: 'removed' }
  if (raft.transferTarget !== NO_NODE) {
    if (raft.tracing) raft.trace({ kind: 'proposal-dropped', why: 'transferring' })
    return { kind: 'transferring', to: raft.transferTarget }
  }
  return null
}

function checkProposalSize<D>(raft: Raft<D>, length: number, bytes: number): ProposalRejection | null {
  const { maxProposalBytes, maxUncommittedBytes } = raft.options
  if (bytes > maxProposalBytes) return { kind: 'too-large', limitBytes: maxProposalBytes }
  if (!Number.isSafeInteger(raft.log.lastEnd() + length)) {
    return { kind: 'malformed', detail: `${length} offsets do not fit below 2^53` }
  }
  const { uncommittedBytes } = raft
  if (uncommittedBytes > 0 && bytes > 0 && uncommittedBytes + bytes > maxUncommittedBytes) {
    if (raft.tracing) raft.trace({ kind: 'proposal-dropped', why: 'overloaded' })
    return { kind: 'overloaded', limitBytes: maxUncommittedBytes, uncommittedBytes }
  }
  return null
}

function checkConfChange<D>(raft: Raft<D>, change: ConfChange): ProposalRejection | null {
  if (!raft.options.validateConfChanges) return null
  const detail = changeConflict(raft, change)
  if (detail === null) return null
  if (raft.tracing) raft.trace({ kind: 'conf-change-ignored', detail })
  return { kind: 'conf-change-refused', detail }
}

function changeConflict<D>(raft: Raft<D>, change: ConfChange): string | null {
  if (raft.pendingConfEnd > raft.log.applied) {
    return `possible unapplied change up to ${raft.pendingConfEnd} (applied to ${raft.log.applied})`
  }
  const joint = isJoint(raft.confState)
  if (joint && !isLeaveJoint(change)) return 'must leave the joint configuration first'
  if (!joint && isLeaveJoint(change)) return 'not in a joint configuration'
  const result = changeMembership(raft.confState, change)
  if (result.kind === 'refused') return result.reason
  return losesQuorum(raft, result.confState) ? 'too few of the remaining voters respond to form a majority' : null
}

/**
 * Whether a change removes voters and leaves no live majority, which could stop the group permanently. A voter counts
 * as live if it is new, or has responded within two election timeouts and is not reported as down.
 */
function losesQuorum<D>(raft: Raft<D>, next: ConfState): boolean {
  const removesVoters = raft.confState.voters.some((id) => !next.voters.includes(id))
  if (!removesVoters) return false
  const liveSinceTick = raft.ticks - 2 * raft.options.electionTicks
  let liveCount = 0
  for (const id of next.voters) {
    const peer = raft.tracker.get(id)
    if (raft.tracker.isLost(id)) continue
    if (id === raft.id || peer === undefined || peer.lastHeardTick >= liveSinceTick) liveCount++
  }
  return liveCount < majorityOf(next.voters.length)
}

function append<D>(
  raft: Raft<D>,
  length: number,
  bytes: number,
  kind: EntryKind,
  data: D | null,
  change: ConfChange | null,
): ProposeResult {
  const base = raft.log.lastEnd()
  const end = base + length
  const entry: Entry<D> = { base, end, term: raft.term, kind, bytes, data, change }
  raft.wake()
  if (bytes > 0) {
    raft.uncommittedBytes += bytes
    raft.uncommittedSpans.push({ end, bytes })
  }
  appendAsLeader(raft, entry)
  broadcastAppend(raft)
  return { kind: 'accepted', base, end, term: raft.term }
}
