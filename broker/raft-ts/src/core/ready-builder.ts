/**
 * Builds the next Ready from a node's state, and applies finished writes to the state. As in etcd/raft, a Ready is a
 * batch of work for the application: state to persist, messages to send and committed entries to apply.
 * Invariant: persist requests finish in the order of their Readys; out-of-order reports are refused.
 * Invariant: a finished write confirms the log up to (term, end) only if this node's term has not changed since the
 * request. After a term change, another write in flight may truncate and replace those entries. Every term change
 * causes a new request, which confirms the entries again.
 */
import type { Entry } from './entry.ts'
import { NO_NODE, type NodeId, type Position, type Term } from './ids.ts'
import type { Message } from './messages.ts'
import { maybeAutoLeave } from './proposals.ts'
import type { Raft } from './raft.ts'
import type { Attestation, Committed, PersistRequest, Ready, Role, SoftState } from './ready.ts'
import { maybeEndRecovery } from './recovery.ts'
import { flushAppends } from './replication.ts'
import { ACCEPTED, type ReportResult } from './results.ts'
import { step } from './step.ts'
import type { HardState } from './storage.ts'

/** The shared value for every empty list in a Ready. */
const EMPTY_LIST: readonly never[] = Object.freeze([])

/** Builds Readys. It remembers the state that earlier Readys reported, so that each Ready contains only changes. */
export class ReadyBuilder<D> {
  readonly #raft: Raft<D>
  #role: Role
  #leaderId: NodeId
  /** The term of the last soft state in a Ready. */
  #softTerm: Term
  /** The term of the last hard state in a Ready. */
  #term: Term
  #vote: NodeId
  /** The commit position at the time of the last persist request, even if that request had no hard state. */
  #commit: Position
  /** The commit position of the last hard state in a Ready. */
  #storedCommit: Position
  /** Term in which `leaderReady` was announced. */
  #readyTerm: Term = 0
  /** Persist requests that have not finished, oldest first. */
  #outstanding: PersistRequest<D>[] = []

  constructor(raft: Raft<D>) {
    this.#raft = raft
    this.#role = raft.role
    this.#leaderId = raft.leaderId
    this.#softTerm = raft.term
    this.#term = raft.term
    this.#vote = raft.vote
    this.#commit = raft.log.committed
    this.#storedCommit = raft.log.committed
  }

  hasReady(): boolean {
    const raft = this.#raft
    return (
      raft.messages.length > 0 ||
      raft.afterPersist.length > 0 ||
      raft.sendsPending ||
      raft.log.unstable.hasNewEntries() ||
      raft.log.unstable.hasNewSnapshot() ||
      raft.term !== this.#term ||
      raft.vote !== this.#vote ||
      (raft.options.persistCommit && raft.log.committed !== this.#commit) ||
      raft.log.applicableEnd(raft.options.applyBeforePersisted) > raft.log.applying ||
      raft.readStates.length > 0 ||
      raft.role !== this.#role ||
      raft.leaderId !== this.#leaderId ||
      raft.term !== this.#softTerm ||
      this.#leaderIsNewlyReady()
    )
  }

  ready(): Ready<D> {
    const raft = this.#raft
    if (raft.sendsPending) flushAppends(raft)
    raft.readRoundOpen = false
    const softState = this.#takeSoftState()
    const readStates = raft.readStates.length > 0 ? raft.readStates : EMPTY_LIST
    if (readStates.length > 0) raft.readStates = []
    const persist = this.#takePersist()
    const messages = raft.messages.length > 0 ? raft.messages : EMPTY_LIST
    if (messages.length > 0) raft.messages = []
    const committed = this.#takeCommitted()
    let leaderReady: Position | null = null
    if (this.#leaderIsNewlyReady()) {
      this.#readyTerm = raft.term
      leaderReady = raft.log.committed
    }
    return { softState, persist, messages, committed, readStates, leaderReady }
  }

  /** Handles a finished write: sends the messages that waited for it, and marks its entries as durable. */
  persisted(request: PersistRequest<D>): ReportResult {
    const raft = this.#raft
    if (this.#outstanding[0] !== request) {
      const isOutstanding = this.#outstanding.includes(request)
      const detail = isOutstanding
        ? 'persist requests finish in the order of their Readys'
        : 'no such request is outstanding'
      return { kind: 'refused', detail }
    }
    this.#outstanding.shift()
    this.#deliver(request.responses)
    markStored(raft, request)
    return ACCEPTED
  }

  /** Removes the oldest persist request without sending its messages, because the caller delivers them itself. */
  release(): void {
    this.#outstanding.shift()
  }

  #deliver(responses: readonly Message<D>[]): void {
    const raft = this.#raft
    for (const response of responses) {
      if (response.to === raft.id) step(raft, response)
      else raft.send(response)
    }
  }

  #leaderIsNewlyReady(): boolean {
    const raft = this.#raft
    return raft.role === 'leader' && this.#readyTerm !== raft.term && raft.committedInOwnTerm()
  }

  #takeSoftState(): SoftState | null {
    const raft = this.#raft
    if (raft.role === this.#role && raft.leaderId === this.#leaderId && raft.term === this.#softTerm) return null
    this.#role = raft.role
    this.#leaderId = raft.leaderId
    this.#softTerm = raft.term
    return { role: raft.role, leaderId: raft.leaderId === NO_NODE ? null : raft.leaderId, term: raft.term }
  }

  #takePersist(): PersistRequest<D> | null {
    const raft = this.#raft
    const { log } = raft
    const voted = raft.term !== this.#term || raft.vote !== this.#vote
    const commitMoved = log.committed !== this.#commit
    const snapshot = log.takeSnapshot()
    const { entries, truncateTo } = log.takeEntries()
    const responses = raft.afterPersist.length > 0 ? raft.afterPersist : EMPTY_LIST
    const mustSync = voted || entries.length > 0 || snapshot !== null
    const mustWrite = mustSync || (commitMoved && raft.options.persistCommit)
    if (!mustWrite && responses.length === 0) return null
    if (responses.length > 0) raft.afterPersist = []
    if (!mustWrite && this.#outstanding.length === 0) {
      // Everything that these messages depend on is durable already.
      this.#deliver(responses)
      return null
    }
    let hardState: HardState | null = null
    if (
      voted ||
      (commitMoved && (raft.options.persistCommit || snapshot !== null)) ||
      this.#mustStoreCommitWith(entries)
    ) {
      hardState = { term: raft.term, vote: raft.vote === NO_NODE ? null : raft.vote, commit: log.committed }
      this.#term = raft.term
      this.#vote = raft.vote
      this.#storedCommit = log.committed
    }
    this.#commit = log.committed
    const request: PersistRequest<D> = {
      hardState,
      truncateTo,
      entries,
      snapshot,
      mustSync,
      attestation: attestationOf(raft),
      responses,
    }
    this.#outstanding.push(request)
    return request
  }

  /**
   * Whether the commit position must be stored with these entries, because they contain a membership change and the
   * stored commit position is outdated.
   *
   * A change is proposed only after the previous change has committed, and a node that acknowledges the new change must
   * remember that commit. Otherwise, after a restart, it could act on a configuration that is two changes old, whose
   * majorities need not overlap with the current ones.
   */
  #mustStoreCommitWith(entries: readonly Entry<D>[]): boolean {
    const { log } = this.#raft
    if (log.configEntries.length === 0 || log.committed === this.#storedCommit) return false
    return entries.some(({ kind }) => kind === 'config')
  }

  #takeCommitted(): Committed<D> | null {
    const { log, options } = this.#raft
    const from = log.applying
    const limit = log.applicableEnd(options.applyBeforePersisted)
    if (limit <= from) return null
    if (options.committed === 'positions') {
      const entries = log.configEntries.length === 0 ? EMPTY_LIST : log.committedConfigEntries(limit)
      log.acceptApplying(limit, EMPTY_LIST)
      return { from, to: limit, entries }
    }
    const entries = log.nextCommitted(limit)
    if (entries === null) return null
    const to = entries[entries.length - 1]!.end
    log.acceptApplying(to, entries)
    return { from, to, entries }
  }
}

/** Returns the end of the log that the next persist request makes durable. */
function attestationOf<D>(raft: Raft<D>): Attestation {
  const { log } = raft
  // Cover all unstable entries, because a change of term may have invalidated an earlier confirmation.
  if (log.unstable.empty) return { nodeTerm: raft.term, end: 0, term: 0 }
  return { nodeTerm: raft.term, end: log.lastEnd(), term: log.lastTerm() }
}

/** Marks the entries and the snapshot of a finished write as durable. */
export function markStored<D>(raft: Raft<D>, request: PersistRequest<D>): void {
  const { nodeTerm, end, term } = request.attestation
  if (term > 0) {
    if (nodeTerm < raft.term) {
      if (raft.tracing) raft.trace({ kind: 'attestation-ignored', end, why: 'older-term' })
    } else {
      const why = raft.log.unstable.stableTo(end, term)
      if (why !== 'stable' && raft.tracing) raft.trace({ kind: 'attestation-ignored', end, why })
      if (raft.recovery !== null) maybeEndRecovery(raft)
    }
  }
  if (request.snapshot !== null) {
    // A snapshot is committed state: it is valid in any term, and the application has it already.
    raft.log.unstable.stableSnapshotTo(request.snapshot.position)
    markApplied(raft, request.snapshot.position)
  }
}

/** Records that the application has applied the log up to `position`. */
export function markApplied<D>(raft: Raft<D>, position: Position): ReportResult {
  if (position > raft.log.committed) {
    return { kind: 'refused', detail: `applied ${position}, but only ${raft.log.committed} is committed` }
  }
  raft.log.appliedTo(position)
  maybeAutoLeave(raft)
  return ACCEPTED
}
