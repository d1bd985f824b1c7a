/**
 * Quiescence: idle groups send no heartbeats, run no election timers and do no work per tick.
 *
 * When all logs are equal, everything is committed and nothing was requested for a while, the leader tells its
 * followers and all stop their timers. Any message, proposal or read wakes a node. Without heartbeats, a group cannot
 * detect failures. The caller must monitor the other hosts (once for all groups) and call `peerLost` and `peerFound`.
 * A member is *lost* between these two calls. Safety never depends on timers.
 *
 * A group that was woken unnecessarily is quiescent again after one round of heartbeats. A group with a reachable
 * majority becomes quiescent without waiting for lost members. Otherwise an outage would keep every group on a host
 * awake, and with 9,000 groups that load would prevent elections from completing.
 */
import { NO_NODE, type NodeId } from './ids.ts'
import { isJoint } from './membership.ts'
import type { Message } from './messages.ts'
import type { Progress } from './progress.ts'
import type { Raft } from './raft.ts'
import { successionTicks } from './succession.ts'

/** Ticks that a leader has to contact a follower that has become reachable again. */
const LEADER_CONTACT_TICKS = 2
/**
 * Ticks that a leader waits for responses to `quiesce` before it resumes heartbeats. A busy host may need that long.
 */
const QUIESCE_WAIT_TICKS = 5

/** Makes an idle group quiescent, and returns whether it did. The leader calls this at each heartbeat interval. */
export function maybeQuiesce<D>(raft: Raft<D>): boolean {
  const { quiesceAfterTicks } = raft.options
  if (quiesceAfterTicks === 0) return false
  // An empty group quiesces immediately: thousands of new groups would otherwise keep a host busy for the whole idle
  // period.
  const idleTicksMin = raft.log.lastEnd() === 0 ? 0 : quiesceAfterTicks
  if (raft.ticks - raft.lastActiveTick < idleTicksMin || !isIdle(raft)) return false
  quiesce(raft)
  return true
}

function quiesce<D>(raft: Raft<D>): void {
  // Skip lost members, because a message that fails to reach one would wake the group again.
  for (const { id } of raft.tracker.members) if (id !== raft.id && !raft.tracker.isLost(id)) sendQuiesce(raft, id)
  becomeQuiescent(raft)
}

function becomeQuiescent<D>(raft: Raft<D>): void {
  raft.quiescent = true
  if (raft.tracing) raft.trace({ kind: 'quiesced' })
}

/**
 * Sends `quiesce`. Normally a follower responds only if its log differs, which wakes the leader. If `answer` is set,
 * the follower always responds.
 */
function sendQuiesce<D>(raft: Raft<D>, to: NodeId, answer?: true): void {
  const { log, group, id: from, term } = raft
  const message = { type: 'quiesce', group, from, to, term, end: log.lastEnd(), endTerm: log.lastTerm() } as const
  raft.send(answer === undefined ? message : { ...message, answer })
}

/**
 * Sends `quiesce` to followers that are up to date. The leader becomes quiescent when all have responded. This exchange
 * takes two messages per follower, instead of the eight that would otherwise be needed. The saving matters when
 * thousands of groups elect a leader or regain a follower.
 * @returns false if quiescence is disabled.
 */
export function requestQuiesce<D>(raft: Raft<D>, followers: readonly Progress[]): boolean {
  if (raft.options.quiesceAfterTicks === 0) return false
  for (const peer of followers) {
    if (peer.id === raft.id || raft.tracker.isLost(peer.id)) continue
    peer.awaitsQuiesceAck = true
    peer.sentCommit = raft.log.committed
    sendQuiesce(raft, peer.id, true)
    raft.quiesceWaitTicks = 1
    raft.quiescent = false
  }
  if (raft.quiesceWaitTicks === 0) becomeQuiescent(raft)
  return true
}

/** Whether a message only confirms that a follower is quiescent too. */
export function isQuiesceAck<D>(raft: Raft<D>, message: Message<D>): boolean {
  if (message.type !== 'append-accepted' || raft.quiesceWaitTicks === 0 || message.term !== raft.term) return false
  return raft.tracker.get(message.from)?.awaitsQuiesceAck === true && message.end === raft.log.lastEnd()
}

/** Records a follower's acknowledgement of `quiesce`. The leader becomes quiescent after the last one. */
export function handleQuiesceAck<D>(raft: Raft<D>, peer: Progress): void {
  if (!peer.awaitsQuiesceAck) return
  peer.awaitsQuiesceAck = false
  if (raft.quiesceWaitTicks === 0 || raft.tracker.members.some(({ awaitsQuiesceAck }) => awaitsQuiesceAck)) return
  raft.quiesceWaitTicks = 0
  becomeQuiescent(raft)
}

/**
 * Called by the leader at each tick.
 *
 * @returns whether the leader is still waiting for `quiesce` acknowledgements and must skip the tick.
 */
export function tickQuiesceWait<D>(raft: Raft<D>): boolean {
  if (raft.quiesceWaitTicks === 0) return false
  if (raft.quiesceWaitTicks++ < QUIESCE_WAIT_TICKS) return true
  // A follower is down, or a message was lost.
  raft.wake()
  return false
}

function isIdle<D>(raft: Raft<D>): boolean {
  const end = raft.log.lastEnd()
  if (raft.log.committed !== end || !raft.log.unstable.empty || raft.log.applied !== end) return false
  if (raft.awaitsFirstEntry()) return false
  if (raft.pendingReads.length > 0 || raft.transferTarget !== NO_NODE || isJoint(raft.confState)) return false
  for (const peer of raft.tracker.members) {
    if (peer.id === raft.id || raft.tracker.isLost(peer.id)) continue
    // The peer must have responded since the wake-up; acknowledging a newer entry (checked below) proves that too.
    if (peer.lastHeardTick <= raft.lastWakeTick && end <= raft.logEndAtWake) return false
    if (raft.ticks - peer.lastHeardTick > raft.options.electionTicks) return false
    // The peer's commit position is not checked, because `quiesce` implies that the whole log is committed.
    if (peer.match !== end || peer.state !== 'replicate') return false
  }
  return raft.tracker.quorumReachable()
}

/** Handles a node that the caller reports as unreachable. The timers resume if the group depends on that node. */
export function peerLost<D>(raft: Raft<D>, id: NodeId): void {
  raft.tracker.setLost(id, true)
  if (raft.role === 'leader') {
    // Messages in flight are probably lost.
    const peer = raft.tracker.get(id)
    if (peer?.state === 'replicate') peer.becomeProbe()
    if (!raft.tracker.quorumReachable()) raft.wake()
    return
  }
  if (raft.leaderId !== id) return
  raft.wake()
  // The lost leader no longer prevents an election.
  const { group } = raft
  const { electionTicks } = raft.options
  raft.electionElapsed = electionTicks
  if (!raft.promotable()) return
  raft.electionTimeout = electionTicks + successionTicks(group, raft.confState, id, raft.id) + raft.priorityTicks()
}

/** Handles a node that is reachable again. The leader brings it up to date if it is behind. */
export function peerFound<D>(raft: Raft<D>, id: NodeId): void {
  if (!raft.tracker.has(id)) return
  raft.tracker.setLost(id, false)
  const peer =
    raft.role === 'leader' && (raft.quiescent || raft.quiesceWaitTicks > 0) ? raft.tracker.get(id) : undefined
  if (peer !== undefined) requestQuiesce(raft, [peer])
  else if (raft.role === 'leader' || raft.leaderId === id || raft.leaderId === NO_NODE) raft.wake()
  if (raft.role === 'follower' && raft.leaderId === NO_NODE) campaignSoon(raft)
}

/**
 * Brings an election forward when no leader is known, for example after the whole cluster starts. Once a majority is
 * reachable, voters campaign in a fixed order (succession.ts) instead of after a random timeout. If a leader does
 * exist, it has a few ticks to announce itself, and pre-votes do not disrupt it.
 */
function campaignSoon<D>(raft: Raft<D>): void {
  if (!raft.promotable() || !raft.tracker.quorumReachable()) return
  const waitTicks =
    LEADER_CONTACT_TICKS + successionTicks(raft.group, raft.confState, NO_NODE, raft.id) + raft.priorityTicks()
  raft.electionTimeout = Math.min(raft.electionTimeout, raft.electionElapsed + waitTicks)
}
