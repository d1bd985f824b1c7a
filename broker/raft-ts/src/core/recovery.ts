/**
 * Recovery of a node that may have lost acknowledged entries, because they were only in memory when its host lost
 * power.
 *
 * ```
 *  recovering follower                             leader
 *    append-rejected {recovery: round} ──────────▶ resets the follower's match position
 *    ◀────── append {recovery: {round, end}}       sends its current log end
 *    is recovered once its log reaches `end`
 * ```
 * Invariant: every vote of a recovering node is provisional, which means that it does not count towards a majority. It
 * counts only in a unanimous election, whose winner has a log at least as complete as every surviving log. An
 * acknowledged entry can therefore be lost only if a majority of the voters lose it before any of them has recovered.
 *
 * The *recovery target* is the end of the leader's log, which covers everything that the node has acknowledged. Entries
 * acknowledged to this leader came from its log. Entries acknowledged to earlier leaders are in its log if they are or
 * will be committed.
 *
 * The *round* is a random number that the node chooses at each start. A target sent for an earlier round is ignored,
 * because the leader's log may have been shorter then.
 *
 * A node that finds no leader for `recoveryTicks` ends its recovery with the log that it still has. Without this
 * timeout, a group that has permanently lost a voter could never elect a leader again.
 *
 * A node that has lost durable entries has no such timeout, and no provisional vote that could lose an entry. The group
 * then needs a majority of other voters, or an operator who accepts the loss.
 */
import type { NodeId, Position } from './ids.ts'
import type { AppendMessage } from './messages.ts'
import type { Raft, Recovery } from './raft.ts'

const ROUND_MAX = 2 ** 31

export function newRecovery(random: () => number, hasLostDurableEntries: boolean): Recovery {
  const round = 1 + Math.floor(random() * ROUND_MAX)
  return { round, hasLostDurableEntries, target: null, matched: 0, matchedTerm: 0, ticks: 0 }
}

/** Whether the current leader has sent the log end that this node must reach. */
export function hasRecoveryTarget<D>({ recovery, term }: Raft<D>): boolean {
  return recovery !== null && recovery.target?.term === term
}

/** Whether this recovering node's vote for `candidate` counts if the election is unanimous. */
export function countsIfUnanimous<D>({ recovery, confState, id }: Raft<D>, candidate: NodeId): boolean {
  if (recovery?.hasLostDurableEntries !== true) return true
  // Each of two voters has had every committed entry. The other one votes for itself only if it still has them.
  return candidate !== id && confState.voters.length === 2 && confState.votersOutgoing.length === 0
}

/** Records the recovery target if a leader's append carries one. */
export function recordRecoveryTarget<D>(raft: Raft<D>, { recovery: response, term }: AppendMessage<D>): void {
  const { recovery } = raft
  if (recovery === null || response === undefined || response.round !== recovery.round) return
  recovery.target = { term, end: response.end }
  recovery.ticks = 0
}

/** Records that the log matches the current leader's log up to `end`. */
export function recordRecoveryMatch<D>(raft: Raft<D>, end: Position): void {
  const { recovery, term } = raft
  if (recovery === null) return
  recovery.matched = recovery.matchedTerm === term ? Math.max(recovery.matched, end) : end
  recovery.matchedTerm = term
  maybeEndRecovery(raft)
}

/** Ends the recovery once the node has rewritten every entry that it may have acknowledged. */
export function maybeEndRecovery<D>(raft: Raft<D>): void {
  const { recovery, term, log } = raft
  const target = recovery?.target
  if (!recovery || !target || target.term !== term || recovery.matchedTerm !== term) return
  if (recovery.matched >= target.end && log.unstable.from >= target.end) endRecovery(raft, 'caught-up')
}

export function endRecovery<D>(raft: Raft<D>, why: 'caught-up' | 'elected' | 'no-leader'): void {
  if (raft.recovery === null) return
  raft.recovery = null
  if (raft.tracing) raft.trace({ kind: 'recovered', why })
}

export function tickRecovery<D>(raft: Raft<D>): void {
  const { recovery, options } = raft
  if (recovery === null || recovery.hasLostDurableEntries || hasRecoveryTarget(raft)) return
  if (++recovery.ticks >= options.recoveryTicks) endRecovery(raft, 'no-leader')
}

/** Requests the recovery target from the leader. A follower calls this when it receives a heartbeat. */
export function requestRecoveryTarget<D>(raft: Raft<D>, to: NodeId): void {
  const { recovery, log } = raft
  if (recovery === null) return
  const hint = log.lastEnd()
  raft.sendAfterPersist({
    ...raft.envelope(to),
    type: 'append-rejected',
    prev: hint + 1,
    hint,
    hintTerm: Math.max(0, log.termAt(hint)),
    unconfigured: false,
    recovery: recovery.round,
  })
}
