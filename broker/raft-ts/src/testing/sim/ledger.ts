/**
 * The global history of a group: the leader of each term, all votes, every entry that was ever in a log, and the
 * committed log.
 *
 * Invariant: `committedEnd` only grows; a committed entry is recorded once and never replaced.
 * The checks under `invariants/` compare the nodes' actions with this history and extend it.
 */
import type { ConfState } from '../../core/conf-change.ts'
import type { Entry } from '../../core/entry.ts'
import type { NodeId, Position, Term } from '../../core/ids.ts'

/** An entry that has been in some log, and the term of the entry before it. */
export interface KnownEntry {
  readonly entry: Entry<number>
  readonly prevTerm: Term
}

/** A point in the committed log between two entries: the entry that ends there, and a hash of the log up to there. */
export interface CommittedPoint {
  readonly entry: Entry<number> | null
  readonly term: Term
  readonly hash: number
}

/** The position up to which the leader of `term` has committed the log. */
export interface CommitRecord {
  readonly term: Term
  readonly end: Position
}

/** The global state of one run, which no single node can see. */
export class Ledger {
  readonly leaders: Map<Term, NodeId> = new Map()
  readonly commits: CommitRecord[] = []
  /** Terms in which a node has campaigned. */
  readonly campaigns: Set<Term> = new Set()
  /** The configurations, each with the end of the config entry that created it, in log order. */
  readonly configs: { readonly end: Position; readonly confState: ConfState }[] = []
  committedEnd: Position = 0
  readonly #entries: Map<Position, KnownEntry[]> = new Map()
  readonly #committed: Map<Position, CommittedPoint> = new Map([[0, { entry: null, term: 0, hash: 0 }]])
  readonly #votes: Map<string, NodeId> = new Map()
  readonly #payloads: Set<number> = new Set()

  /** The entry with this end and term, if it was ever in a log. */
  findEntry(end: Position, term: Term): KnownEntry | undefined {
    return this.#entries.get(end)?.find((known) => known.entry.term === term)
  }

  recordEntry(entry: Entry<number>, prevTerm: Term): void {
    const list = this.#entries.get(entry.end)
    if (list === undefined) this.#entries.set(entry.end, [{ entry, prevTerm }])
    else list.push({ entry, prevTerm })
  }

  committedAt(position: Position): CommittedPoint | undefined {
    return this.#committed.get(position)
  }

  /** The newest committed point. */
  get committedPoint(): CommittedPoint {
    return this.#committed.get(this.committedEnd)!
  }

  /** Extends the committed log. Returns false if the payload was already committed at an earlier position. */
  commit(entry: Entry<number>): boolean {
    const hash = extendHash(this.committedPoint.hash, entry)
    this.#committed.set(entry.end, { entry, term: entry.term, hash })
    this.committedEnd = entry.end
    if (entry.data === null) return true
    if (this.#payloads.has(entry.data)) return false
    this.#payloads.add(entry.data)
    return true
  }

  /** Whether a proposal has been committed anywhere in the log. */
  isCommitted(payload: number): boolean {
    return this.#payloads.has(payload)
  }

  /** The candidate that `voter` voted for in `term`, if the vote was ever sent. */
  voteOf(voter: NodeId, term: Term): NodeId | undefined {
    return this.#votes.get(`${voter}@${term}`)
  }

  recordVote(voter: NodeId, term: Term, candidate: NodeId): void {
    this.#votes.set(`${voter}@${term}`, candidate)
  }

  /** The highest position that a leader of a term below `term` has committed. */
  committedBefore(term: Term): Position {
    const { commits } = this
    for (let i = commits.length - 1; i >= 0; i--) if (commits[i]!.term < term) return commits[i]!.end
    return 0
  }
}

/** Extends the hash of an application's state with one more applied entry. */
export function extendHash(previousHash: number, entry: Entry<number>): number {
  let hash = Math.imul(previousHash ^ entry.base, 0x01000193)
  hash = Math.imul(hash ^ entry.end, 0x01000193)
  hash = Math.imul(hash ^ entry.term, 0x01000193)
  return Math.imul(hash ^ (entry.data ?? -1), 0x01000193)
}
