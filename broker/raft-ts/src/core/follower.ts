/**
 * Handles the messages that a follower receives from its leader.
 * Invariant: entries are replaced only where they differ from the leader's and never at or below the commit position,
 * so a delayed or repeated append changes nothing.
 */
import { startElection } from './election.ts'
import { NO_NODE, type Position } from './ids.ts'
import type { AppendMessage, HeartbeatMessage, Message, QuiesceMessage, SnapshotMessage } from './messages.ts'
import type { Raft } from './raft.ts'
import { hasRecoveryTarget, recordRecoveryTarget, requestRecoveryTarget } from './recovery.ts'
import { acceptAppend } from './replication.ts'
import { ACCEPTED, type StepResult } from './results.ts'
import type { Snapshot } from './storage.ts'

export function stepFollower<D>(raft: Raft<D>, message: Message<D>): StepResult {
  if (isFromLeader(message)) {
    raft.electionElapsed = 0
    raft.leaderId = message.from
  }
  switch (message.type) {
    case 'append':
      return handleAppend(raft, message)
    case 'heartbeat':
      return handleHeartbeat(raft, message)
    case 'snapshot':
      handleSnapshot(raft, message)
      return ACCEPTED
    case 'quiesce':
      handleQuiesce(raft, message)
      return ACCEPTED
    case 'timeout-now':
      if (raft.tracing) raft.trace({ kind: 'timeout-now-received', peer: message.from })
      // The leader requested this election, so it needs no pre-vote, and other nodes may vote immediately.
      startElection(raft, 'transfer')
      return ACCEPTED
    case 'read-response':
      raft.readStates.push({ context: message.context, position: message.position })
      return ACCEPTED
    default:
      return ACCEPTED
  }
}

export function isFromLeader<D>(message: Message<D>): boolean {
  return (
    message.type === 'append' ||
    message.type === 'heartbeat' ||
    message.type === 'snapshot' ||
    message.type === 'quiesce'
  )
}

/** Appends entries if the logs match at `prev`. Otherwise rejects them, with a hint of where the logs may match. */
export function handleAppend<D>(raft: Raft<D>, message: AppendMessage<D>): StepResult {
  const log = raft.log
  const { prev, prevTerm, entries } = message
  recordRecoveryTarget(raft, message)
  if (prev < log.committed) {
    // Committed entries already match the leader's log, so only the rest of the entries can be new.
    const uncommitted = entries.filter(({ base }) => base >= log.committed)
    if (uncommitted.length > 0 && uncommitted[0]!.base === log.committed) {
      return handleAppend(raft, {
        ...message,
        prev: log.committed,
        prevTerm: log.termAt(log.committed),
        entries: uncommitted,
      })
    }
    acceptAppend(raft, message.from, log.committed)
    return ACCEPTED
  }
  const ownTerm = log.termAt(prev)
  if (ownTerm !== prevTerm) {
    rejectAppend(raft, message, ownTerm, false)
    return ACCEPTED
  }
  if (raft.confState.voters.length === 0) {
    // This node has no configuration yet. Applying membership changes to an empty configuration would make it a group
    // of its own, so it requests a snapshot first.
    rejectAppend(raft, message, ownTerm, true)
    return ACCEPTED
  }
  const conflict = log.findConflict(entries)
  if (conflict.index < entries.length) {
    const first = entries[conflict.index]!
    const defect = appendDefect(raft, first.base, conflict.ownTerm >= 0)
    if (defect !== null) return { kind: 'refused', reason: 'impossible', detail: defect }
    if (raft.tracing && conflict.ownTerm >= 0) traceConflict(raft, first.end, conflict.ownTerm, first.term)
    log.append(conflict.index === 0 ? entries : entries.slice(conflict.index))
  }
  const end = entries.length === 0 ? prev : entries[entries.length - 1]!.end
  commitToBoundary(raft, Math.min(message.commit, end))
  acceptAppend(raft, message.from, end)
  return ACCEPTED
}

/** Commits up to `position`, rounded down to an entry boundary because entries are applied whole. */
function commitToBoundary<D>({ log }: Raft<D>, position: Position): void {
  if (position <= log.committed) return
  const isInsideEntry = position < log.lastEnd() && log.insideEntry(position)
  log.commitTo(isInsideEntry ? log.boundaryAtOrBelow(position) : position)
}

/** Returns the reason why entries cannot be appended at `base`, or null if they can. */
function appendDefect<D>(raft: Raft<D>, base: Position, conflicting: boolean): string | null {
  const log = raft.log
  if (base < log.committed) {
    return `entries at ${base} differ from what is committed up to ${log.committed}${conflicting ? '' : ' (a gap)'}`
  }
  if (base < log.lastEnd() && log.insideEntry(base)) return `entries at ${base} begin within an entry`
  return null
}

function traceConflict<D>(raft: Raft<D>, position: Position, ownTerm: number, newTerm: number): void {
  raft.trace({ kind: 'conflict-found', position, ownTerm, newTerm })
  raft.trace({ kind: 'log-truncated', to: position })
}

function rejectAppend<D>(raft: Raft<D>, message: AppendMessage<D>, ownTerm: number, unconfigured: boolean): void {
  const log = raft.log
  if (raft.tracing) {
    const { from, prev, prevTerm } = message
    raft.trace({ kind: 'append-rejected', from, prev, prevTerm, ownTerm: Math.max(0, ownTerm) })
  }
  // Entries with a later term than the leader's term at `prev` cannot match its log, so the hint skips them all.
  const hint = log.lastPositionWithTermAtMost(Math.min(message.prev, log.lastEnd()), message.prevTerm)
  raft.sendAfterPersist({
    ...raft.envelope(message.from),
    type: 'append-rejected',
    prev: message.prev,
    hint,
    hintTerm: Math.max(0, log.termAt(hint)),
    unconfigured,
    ...(raft.recovery === null ? {} : { recovery: raft.recovery.round }),
  })
}

/** Advances the commit position and responds. */
export function handleHeartbeat<D>(raft: Raft<D>, message: HeartbeatMessage): StepResult {
  if (raft.recovery !== null && (!hasRecoveryTarget(raft) || message.commit > raft.log.lastEnd())) {
    // The leader still assumes that this node has entries that it may have lost.
    sendHeartbeatResponse(raft, message.from, message.readRound)
    requestRecoveryTarget(raft, message.from)
    return ACCEPTED
  }
  if (message.commit > raft.log.lastEnd()) {
    const detail = `asked to commit ${message.commit}, but this log ends at ${raft.log.lastEnd()}: was it lost?`
    return { kind: 'refused', reason: 'impossible', detail }
  }
  commitToBoundary(raft, message.commit)
  sendHeartbeatResponse(raft, message.from, message.readRound)
  return ACCEPTED
}

export function sendHeartbeatResponse<D>(raft: Raft<D>, to: number, readRound: number): void {
  raft.send({ type: 'heartbeat-response', group: raft.group, from: raft.id, to, term: raft.term, readRound })
}

/** Becomes quiescent if this log equals the leader's. Otherwise responds, which wakes the leader. */
export function handleQuiesce<D>(raft: Raft<D>, message: QuiesceMessage): void {
  const log = raft.log
  // A node without a configuration never counts as up to date, because it must still receive the configuration.
  const isSameLog =
    raft.confState.voters.length > 0 && log.lastEnd() === message.end && log.lastTerm() === message.endTerm
  // A quiescent leader has committed all of its log.
  if (isSameLog) log.commitTo(message.end)
  if (log.lastEnd() > message.end && message.endTerm < message.term) {
    reportLongerLog(raft, message)
    return
  }
  // Stay awake if the leader is already reported unreachable, because nothing would wake this node again.
  const isLeaderUnreachable = raft.tracker.isLost(message.from)
  if (
    !isSameLog ||
    !log.unstable.empty ||
    isLeaderUnreachable ||
    raft.recovery !== null ||
    raft.options.quiesceAfterTicks === 0
  ) {
    sendHeartbeatResponse(raft, message.from, 0)
    return
  }
  // `answer` means that the leader requests an acknowledgement.
  if (message.answer === true) acceptAppend(raft, message.from, message.end)
  raft.quiescent = true
  if (raft.tracing) raft.trace({ kind: 'quiesced' })
}

/**
 * Reports that this log has entries although the leader's log was empty when it sent `quiesce`. Until the leader
 * appends an entry that replaces them, the group cannot become quiescent.
 */
function reportLongerLog<D>(raft: Raft<D>, message: QuiesceMessage): void {
  raft.sendAfterPersist({
    ...raft.envelope(message.from),
    type: 'append-rejected',
    prev: message.end,
    hint: raft.log.lastEnd(),
    hintTerm: raft.log.lastTerm(),
    unconfigured: false,
  })
}

/** Makes a follower forget its leader, so that it can vote for another candidate immediately. */
export function forgetLeader<D>(raft: Raft<D>): void {
  if (raft.role !== 'follower') return
  if (raft.options.readOnly === 'lease') {
    // The leader may be serving lease-based reads that rely on this node not voting for another.
    if (raft.tracing) raft.trace({ kind: 'leader-kept' })
    return
  }
  if (raft.leaderId === NO_NODE) return
  raft.wake()
  if (raft.tracing) raft.trace({ kind: 'leader-forgotten', leaderId: raft.leaderId })
  raft.leaderId = NO_NODE
}

/** Restores the snapshot if it is needed, and acknowledges the resulting position. */
export function handleSnapshot<D>(raft: Raft<D>, message: SnapshotMessage): void {
  const { snapshot } = message
  if (restoreIfNeeded(raft, snapshot)) {
    traceSnapshot(raft, 'snapshot-restored', snapshot)
    acceptAppend(raft, message.from, raft.log.lastEnd())
  } else {
    traceSnapshot(raft, 'snapshot-ignored', snapshot)
    acceptAppend(raft, message.from, raft.log.committed)
  }
}

function restoreIfNeeded<D>(raft: Raft<D>, snapshot: Snapshot): boolean {
  const { committed } = raft.log
  // A node that does not know the members accepts even an empty snapshot, to get its configuration.
  const configured = raft.confState.voters.length > 0
  if (configured ? snapshot.position <= committed : snapshot.position < committed) return false
  if (configured && raft.log.matches(snapshot.position, snapshot.term) && !raft.log.insideEntry(snapshot.position)) {
    // The log has everything already: only the commit position was behind.
    traceSnapshot(raft, 'snapshot-fast-forwarded', snapshot)
    raft.log.commitTo(snapshot.position)
    return false
  }
  raft.log.restore(snapshot)
  raft.tracker.configure(snapshot.confState, new Set(), raft.log.boundaryBelow(snapshot.position))
  if (raft.tracing) raft.trace({ kind: 'configuration', confState: snapshot.confState })
  return true
}

function traceSnapshot<D>(
  raft: Raft<D>,
  kind: 'snapshot-restored' | 'snapshot-ignored' | 'snapshot-fast-forwarded',
  snapshot: Snapshot,
): void {
  if (!raft.tracing) return
  raft.trace({ kind, position: snapshot.position, snapshotTerm: snapshot.term, commit: raft.log.committed })
}
