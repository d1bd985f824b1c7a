/**
 * Derives partition ownership from the events of one member process. An `Ownership` covers one partition from its
 * assignment until the member no longer owns it, and records the offsets processed and committed in that time.
 */
import type { MemberEvent } from './group-event.ts'

export interface Ownership {
  readonly partition: number
  /** The name of the member process's history file. */
  readonly source: string
  readonly sinceMs: number
  /** The member's epoch at the assignment. A later owner never has a lower one. */
  readonly memberEpoch: number
  /** How the ownership ended. `open` means that it lasted until the process exited or the run ended. */
  end: 'open' | 'revoked' | 'lost'
  untilMs: number
  firstProcessedOffset: number | null
  lastProcessedOffset: number | null
  firstProcessedMs: number | null
  /** When the last record was processed; `sinceMs` before there is one. */
  lastProgressMs: number
  /** The first GAPS_MAX intervals of at least GAP_MS_MIN in which no record was processed. */
  readonly gaps: (readonly [fromMs: number, toMs: number])[]
  /** First and last offset whose commit was acknowledged. */
  firstCommitted: number | null
  lastCommitted: number | null
  /** A commit was refused because the member was no longer in the group. */
  wasFenced: boolean
}

/** Shorter gaps are not kept. */
const GAP_MS_MIN = 1000
const GAPS_MAX = 1000

export type ReportViolation = (kind: MemberViolation, text: string) => void

/** Violations that the events of one process show. */
export type MemberViolation = 'not-owned' | 'not-in-order' | 'commit-went-back' | 'assigned-twice'

export class OwnershipTracker {
  readonly ownerships: Ownership[] = []
  readonly #source: string
  readonly #report: ReportViolation
  readonly #current = new Map<number, Ownership>()

  constructor(source: string, report: ReportViolation) {
    this.#source = source
    this.#report = report
  }

  add(event: MemberEvent): void {
    switch (event.kind) {
      case 'joined':
        return
      case 'assigned':
        for (const partition of event.partitions) this.#begin(partition, event.at, event.memberEpoch)
        return
      case 'revoked':
      case 'lost':
        for (const partition of event.partitions) this.#end(partition, event.kind, event.at)
        return
      case 'processed':
        if (event.isLate !== true) this.#onProcessed(event.partition, event.offset, event.at)
        return
      case 'committed':
        for (const [partition, offset] of event.offsets) this.#onCommitted(partition, offset)
        return
      case 'fenced':
        for (const ownership of this.#current.values()) if (ownership.end === 'open') ownership.wasFenced = true
    }
  }

  #begin(partition: number, at: number, memberEpoch: number): void {
    if (this.#current.get(partition)?.end === 'open') {
      this.#report('assigned-twice', `${this.#source} was assigned partition ${partition} at ${at} while owning it`)
    }
    const ownership: Ownership = {
      partition,
      source: this.#source,
      sinceMs: at,
      memberEpoch,
      end: 'open',
      untilMs: Number.POSITIVE_INFINITY,
      firstProcessedOffset: null,
      lastProcessedOffset: null,
      firstProcessedMs: null,
      lastProgressMs: at,
      gaps: [],
      firstCommitted: null,
      lastCommitted: null,
      wasFenced: false,
    }
    this.#current.set(partition, ownership)
    this.ownerships.push(ownership)
  }

  #end(partition: number, end: 'revoked' | 'lost', at: number): void {
    const ownership = this.#current.get(partition)
    if (ownership === undefined || ownership.end !== 'open') return
    ownership.end = end
    ownership.untilMs = at
    recordGap(ownership, at)
  }

  #onProcessed(partition: number, offset: number, at: number): void {
    const ownership = this.#current.get(partition)
    if (ownership === undefined || ownership.end === 'revoked') {
      const when = ownership === undefined ? 'before its assignment' : 'after its revocation'
      this.#report('not-owned', `${this.#source} processed ${partition}@${offset} at ${at}, ${when}`)
      return
    }
    if (ownership.end === 'lost') return
    const { lastProcessedOffset } = ownership
    if (lastProcessedOffset !== null && offset <= lastProcessedOffset) {
      this.#report(
        'not-in-order',
        `${this.#source} processed ${partition}@${offset} at ${at}, after ${lastProcessedOffset}`,
      )
    }
    ownership.firstProcessedOffset ??= offset
    ownership.lastProcessedOffset = offset
    ownership.firstProcessedMs ??= at
    recordGap(ownership, at)
    ownership.lastProgressMs = at
  }

  #onCommitted(partition: number, offset: number): void {
    const ownership = this.#current.get(partition)
    if (ownership === undefined) return
    if (ownership.lastCommitted !== null && offset < ownership.lastCommitted) {
      const text = `${this.#source} committed ${offset} of partition ${partition} after ${ownership.lastCommitted}`
      this.#report('commit-went-back', text)
    }
    ownership.firstCommitted ??= offset
    ownership.lastCommitted = offset
  }
}

/** Ends an ownership that is still open when its process exits or the run ends. */
export function closeOwnership(ownership: Ownership, at: number): void {
  if (ownership.end !== 'open') return
  ownership.untilMs = at
  recordGap(ownership, at)
}

function recordGap(ownership: Ownership, at: number): void {
  const { lastProgressMs, gaps } = ownership
  if (at - lastProgressMs >= GAP_MS_MIN && gaps.length < GAPS_MAX) gaps.push([lastProgressMs, at])
}
