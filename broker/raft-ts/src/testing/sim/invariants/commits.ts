/**
 * Invariants of committed entries: held by a majority, never lost, and applied identically on every node (Raft §5.4.3).
 */
import type { ConfState } from '../../../core/conf-change.ts'
import type { NodeId, Position, Term } from '../../../core/ids.ts'
import { majorityOf } from '../../../core/quorum.ts'
import type { Committed } from '../../../core/ready.ts'
import { extendHash, type Ledger } from '../ledger.ts'
import type { AppState, PendingProposal, SimNode } from '../sim-node.ts'
import { assertInvariant } from '../violation.ts'

/** A node's commit position never decreases, except when the node restarts. */
export function commitMonotonic(node: SimNode, commit: Position): void {
  assertInvariant(
    commit >= node.commit,
    'commit-monotonic',
    () => `${node.id} goes back from ${node.commit} to ${commit}`,
  )
}

/** A node's log at its commit position matches the committed log. */
export function committedIsImmutable(ledger: Ledger, node: SimNode, commit: Position): void {
  const point = ledger.committedAt(commit)
  const localTerm = node.disk.written.termAt(commit)
  assertInvariant(
    point !== undefined && (localTerm === point.term || localTerm === 'compacted'),
    'committed-immutable',
    () =>
      `${node.id} commits ${commit}@${localTerm}, committed there is ${point === undefined ? 'nothing' : point.term}`,
  )
}

/**
 * When a position is committed, a majority of the voters has it on disk (in a joint configuration, of both sets).
 */
export function commitIsHeldByMajority(
  nodes: ReadonlyMap<NodeId, SimNode>,
  leader: SimNode,
  confState: ConfState,
  commit: Position,
): void {
  const term = leader.disk.written.termAt(commit)
  assertInvariant(
    typeof term === 'number',
    'commit-held-by-majority',
    () => `${leader.id} commits ${commit}, which it does not have`,
  )
  for (const voters of [confState.voters, confState.votersOutgoing]) {
    if (voters.length === 0) continue
    let holderCount = 0
    for (const id of voters) if (hasOnDisk(nodes.get(id), commit, term)) holderCount++
    assertInvariant(
      holderCount >= majorityOf(voters.length),
      'commit-held-by-majority',
      () => `${leader.id} commits ${commit}@${term}, which ${holderCount} of ${voters.join()} have on disk`,
    )
  }
}

function hasOnDisk(node: SimNode | undefined, commit: Position, term: Term): boolean {
  if (node === undefined) return false
  // A disk that was wiped after acknowledging still counts, because its node never votes again.
  const { durable } = node.disk
  // Entries that a recovering node has lost also count, because its vote does not count towards a majority.
  if (durable.isRecovering) return true
  return durable.startPosition() >= commit || durable.termAt(commit) === term
}

/** Every node applies the committed log, in order, without gaps, and arrives at the same state. */
export function stateMachineSafety(ledger: Ledger, node: SimNode, app: AppState, batch: Committed<number>): void {
  assertInvariant(
    batch.from <= app.position,
    'state-machine-safety',
    () => `${node.id} is handed ${batch.from}..${batch.to} to apply, but has only applied up to ${app.position}`,
  )
  for (const entry of batch.entries) {
    const committedEntry = ledger.committedAt(entry.end)?.entry
    assertInvariant(
      committedEntry?.term === entry.term && committedEntry.base === entry.base && committedEntry.data === entry.data,
      'state-machine-safety',
      () =>
        `${node.id} applies #${entry.data} [${entry.base},${entry.end})@${entry.term}, committed is #${committedEntry?.data}`,
    )
  }
}

/** Applies a batch of entries to the state, skipping those that were already applied. */
export function applyEntries(app: AppState, batch: Committed<number>): void {
  let end = app.position
  for (const entry of batch.entries) {
    if (entry.end <= end) continue
    app.hash = extendHash(app.hash, entry)
    end = entry.end
  }
  app.position = Math.max(app.position, batch.to)
}

/** After applying entries, a node's state equals that of every other node at the same position. */
export function stateIsTheSame(ledger: Ledger, node: SimNode, app: AppState): void {
  const point = ledger.committedAt(app.position)
  assertInvariant(
    point !== undefined && point.hash === app.hash,
    'state-machine-safety',
    () => `${node.id} is in another state than others at ${app.position}`,
  )
}

/** An entry acknowledged to a client is committed, and is the one that the client proposed. */
export function acknowledgedIsKept(ledger: Ledger, node: SimNode, proposal: PendingProposal): void {
  const entry = ledger.committedAt(proposal.end)?.entry
  assertInvariant(
    entry?.data === proposal.payload,
    'acknowledged-kept',
    () => `${node.id} acknowledges #${proposal.payload} at ${proposal.end}, committed there is #${entry?.data}`,
  )
}

/** A read position covers everything that was acknowledged when the read was requested. */
export function linearizableRead(node: SimNode, position: Position, minPosition: Position): void {
  assertInvariant(
    position >= minPosition,
    'linearizable-read',
    () => `${node.id} serves a read at ${position}, but ${minPosition} was acknowledged before the read began`,
  )
}

/** A leader and a follower that are both quiescent have the same log, all of it committed. */
export function quiescentIsCaughtUp(node: SimNode, leader: SimNode): void {
  assertInvariant(
    node.writtenEnd === leader.writtenEnd && node.commit === leader.commit,
    'quiescent-is-level',
    () => `${node.id} is quiescent at ${node.commit} of ${node.writtenEnd}, its leader at ${leader.commit}`,
  )
}
