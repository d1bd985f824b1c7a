/**
 * Invariants of logs: their content, and what a node may claim about its own log (Raft §5.3). A *promise* is a
 * follower's response to an append, on which the leader relies.
 */
import type { Entry } from '../../../core/entry.ts'
import type { Message } from '../../../core/messages.ts'
import type { PersistRequest } from '../../../core/ready.ts'
import type { Ledger } from '../ledger.ts'
import type { SimNode } from '../sim-node.ts'
import { assertInvariant } from '../violation.ts'

/**
 * Two logs that have an entry with the same end and term are identical up to that entry. By induction, it suffices to
 * check that such entries are equal and are preceded by the same term.
 */
export function logMatching(ledger: Ledger, node: SimNode, entries: readonly Entry<number>[]): void {
  if (entries.length === 0) return
  const termAtBase = node.disk.written.termAt(entries[0]!.base)
  let prevTerm = typeof termAtBase === 'number' ? termAtBase : -1
  for (const entry of entries) {
    const recorded = ledger.findEntry(entry.end, entry.term)
    if (recorded === undefined) {
      assertInvariant(
        entry.term >= prevTerm,
        'log-matching',
        () => `${node.id}: term ${entry.term} follows ${prevTerm}`,
      )
      ledger.recordEntry(entry, prevTerm)
    } else {
      assertInvariant(
        sameEntry(recorded.entry, entry) && recorded.prevTerm === prevTerm,
        'log-matching',
        () =>
          `${node.id} has ${formatEntry(entry)} after term ${prevTerm}, elsewhere ${formatEntry(recorded.entry)}@${recorded.prevTerm}`,
      )
    }
    prevTerm = entry.term
  }
}

/** A node replaces nothing that it knows to be committed. */
export function committedIsKept(node: SimNode, request: PersistRequest<number>): void {
  const { truncateTo, snapshot, entries } = request
  if (truncateTo !== null) {
    assertInvariant(
      truncateTo >= node.commit,
      'committed-immutable',
      () => `${node.id} truncates to ${truncateTo} below its commit ${node.commit}`,
    )
  }
  if (entries.length > 0) {
    const base = entries[0]!.base
    const end = truncateTo ?? (snapshot === null ? node.writtenEnd : snapshot.position)
    assertInvariant(
      base === end,
      'flushed-within-written',
      () => `${node.id} appends at ${base} to a log that ends at ${end}`,
    )
  }
  if (snapshot !== null) {
    assertInvariant(
      snapshot.position >= node.commit,
      'committed-immutable',
      () => `${node.id} restores a snapshot at ${snapshot.position} below its commit ${node.commit}`,
    )
  }
}

/** A snapshot matches the committed log at its position, in term and state. */
export function snapshotIsCommitted(ledger: Ledger, node: SimNode, request: PersistRequest<number>): void {
  const { snapshot } = request
  if (snapshot === null) return
  const point = ledger.committedAt(snapshot.position)
  assertInvariant(
    point !== undefined && point.term === snapshot.term && (snapshot.data === null || snapshot.data === point.hash),
    'state-machine-safety',
    () => `${node.id} restores ${snapshot.position}@${snapshot.term}, committed there is term ${point?.term}`,
  )
}

/** A node sends no term and acknowledges no entry that its disk could lose. */
export function sentStateIsDurable(
  ledger: Ledger,
  node: SimNode,
  message: Message<number>,
  leader: SimNode | undefined,
): void {
  const { durable } = node.disk
  if (message.type === 'append-accepted' || message.type === 'append-rejected') {
    const term = durable.hardState?.term ?? 0
    assertInvariant(
      term >= message.term,
      'promise-durable',
      () => `${node.id} responds in term ${message.term}, its disk has ${term}`,
    )
  }
  if (message.type !== 'append-accepted') return
  const { end } = message
  assertInvariant(
    durable.endPosition() >= end,
    'promise-durable',
    () => `${node.id} accepts up to ${end}, its disk ends at ${durable.endPosition()}`,
  )
  if (leader === undefined || !leader.up || !leader.isLeader || leader.term !== message.term) return
  const localTerm = durable.termAt(end)
  const leaderTerm = leader.disk.written.termAt(end)
  if (typeof localTerm !== 'number' || typeof leaderTerm !== 'number') return
  assertInvariant(
    localTerm === leaderTerm,
    'promise-durable',
    () => `${node.id} accepts up to ${end}, where its disk has term ${localTerm} and its leader term ${leaderTerm}`,
  )
  assertInvariant(
    ledger.committedAt(end) !== undefined || durable.boundaryAtOrBelow(end) === end,
    'promise-durable',
    () => `${node.id} accepts up to ${end}, within an entry`,
  )
}

/** Records the highest position that the node has acknowledged to the leader of the message's term. */
export function recordAppendAck(node: SimNode, message: Message<number>): void {
  if (message.type !== 'append-accepted') return
  const { term, end } = message
  const { highestAck } = node
  node.highestAck = { term, end: highestAck.term === term ? Math.max(highestAck.end, end) : end }
}

/**
 * A node that ends its recovery has every entry that it acknowledged to the current leader. It also has every committed
 * entry that it acknowledged to an earlier leader. Uncommitted entries of earlier terms are not checked, although a
 * message in flight may still commit them.
 */
export function ackedEntriesAreRecovered(ledger: Ledger, node: SimNode): void {
  const { term, end } = node.highestAck
  const expected = term === node.term ? end : Math.min(end, ledger.committedEnd)
  const durableEnd = node.disk.durable.endPosition()
  assertInvariant(
    durableEnd >= expected,
    'promise-durable',
    () => `${node.id} counts as recovered with ${durableEnd} of ${expected}`,
  )
}

/** For each peer, match <= next <= the end of the leader's log. */
export function progressConsistent(node: SimNode): void {
  const { progress, endPosition } = node.raw!.status()
  for (const { id, match, next } of progress) {
    assertInvariant(
      match <= next && next <= endPosition,
      'progress-consistent',
      () => `${node.id} has ${id} at match ${match}, next ${next}, of ${endPosition}`,
    )
  }
}

/** Entries that a node considers durable are durable: flushed <= written, with the same terms. */
export function flushedWithinWritten(node: SimNode): void {
  const { persistedPosition, endPosition } = node.raw!.status()
  const { durable, written } = node.disk
  assertInvariant(
    persistedPosition <= endPosition && persistedPosition <= durable.endPosition(),
    'flushed-within-written',
    () =>
      `${node.id} considers ${persistedPosition} of ${endPosition} durable, its disk ends at ${durable.endPosition()}`,
  )
  // Nothing of the log counts as durable while a snapshot that replaces it is being written.
  if (persistedPosition < Math.max(durable.startPosition(), written.startPosition())) return
  const flushed = durable.termAt(persistedPosition)
  const expected = written.termAt(persistedPosition)
  assertInvariant(
    flushed === expected,
    'flushed-within-written',
    () => `${node.id} considers ${persistedPosition}@${expected} durable, its disk has term ${flushed} there`,
  )
}

/** An append with more than one entry does not exceed the configured message size. */
export function appendSizeIsBounded(node: SimNode, message: Message<number>, maxBytes: number): void {
  if (message.type !== 'append' || message.entries.length < 2) return
  let bytes = 0
  for (const entry of message.entries) bytes += entry.bytes
  assertInvariant(
    bytes <= maxBytes,
    'bounded-window',
    () => `${node.id} sends ${bytes} bytes in ${message.entries.length} entries, at most ${maxBytes} are allowed`,
  )
}

function sameEntry(a: Entry<number>, b: Entry<number>): boolean {
  return a === b || (a.base === b.base && a.kind === b.kind && a.data === b.data && a.bytes === b.bytes)
}

function formatEntry(entry: Entry<number>): string {
  return `${entry.kind} [${entry.base},${entry.end})@${entry.term} #${entry.data}`
}
