/**
 * Linearizable reads without log entries (dissertation 6.4): the leader records its commit position, confirms that it
 * still leads, and returns the position. The requesting node serves the read once it has applied that far.
 *
 * Reads that arrive between two Ready batches share one round of heartbeats. A round that a majority acknowledges
 * confirms its reads and the reads of earlier rounds. A pending read with round 0 is waiting for the leader's first
 * commit.
 * Invariant: a leader serves no read before it has committed in its own term, because its commit position may be old.
 */
import { NO_NODE, type NodeId } from './ids.ts'
import type { ReadContext } from './messages.ts'
import type { PendingRead, Raft } from './raft.ts'
import { broadcastHeartbeat } from './replication.ts'
import type { ReadIndexResult } from './results.ts'

/** Starts a read that was requested at this node. A follower forwards it to the leader. */
export function readIndex<D>(raft: Raft<D>, context: ReadContext): ReadIndexResult {
  if (raft.role === 'leader') return addRead(raft, context, raft.id)
  if (raft.leaderId === NO_NODE) return { kind: 'not-leader', leaderId: null }
  raft.wake()
  raft.send({ ...raft.envelope(raft.leaderId), type: 'read-request', context })
  return { kind: 'pending' }
}

/** Leader: starts a read requested by `from`, which may be this node itself. */
export function addRead<D>(raft: Raft<D>, context: ReadContext, from: NodeId): ReadIndexResult {
  raft.wake()
  raft.lastActiveTick = raft.ticks
  if (raft.pendingReads.length >= raft.options.maxPendingReads) {
    return { kind: 'overloaded', limit: raft.options.maxPendingReads }
  }
  if (!raft.committedInOwnTerm()) {
    raft.pendingReads.push({ context, from, position: 0, round: 0 })
    return { kind: 'pending' }
  }
  const position = raft.log.committed
  if (raft.options.readOnly === 'lease' || raft.tracker.singleVoter()) {
    completeRead(raft, { context, from, position, round: 0 })
    return { kind: 'pending' }
  }
  const isNewRound = !raft.readRoundOpen
  if (isNewRound) {
    raft.readRound++
    raft.readRoundOpen = true
  }
  raft.pendingReads.push({ context, from, position, round: raft.readRound })
  if (isNewRound) broadcastHeartbeat(raft)
  return { kind: 'pending' }
}

/** Leader: completes the reads that a majority has confirmed. */
export function releaseReads<D>(raft: Raft<D>): void {
  if (raft.pendingReads.length === 0) return
  const confirmedRound = raft.tracker.confirmedReadRound(raft.id)
  let count = 0
  for (const read of raft.pendingReads) {
    if (read.round === 0 || read.round > confirmedRound) break
    completeRead(raft, read)
    count++
  }
  if (count > 0) raft.pendingReads.splice(0, count)
}

/** Leader: starts the reads that waited for the first commit of its term. */
export function startWaitingReads<D>(raft: Raft<D>): void {
  if (raft.pendingReads.length === 0 || raft.pendingReads[0]!.round !== 0) return
  const waiting = raft.pendingReads
  raft.pendingReads = []
  for (const read of waiting) addRead(raft, read.context, read.from)
}

function completeRead<D>(raft: Raft<D>, read: PendingRead): void {
  const { context, from, position } = read
  if (from === raft.id) {
    raft.readStates.push({ context, position })
    return
  }
  raft.send({ ...raft.envelope(from), type: 'read-response', context, position })
}
