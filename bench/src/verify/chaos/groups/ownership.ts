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
  endReason: 'open' | 'revoked' | 'lost'
  untilMs: number
  firstProcessedOffset: number | null
  lastProcessedOffset: number | null
  firstProcessedMs: number | null
  /** When the last record was processed; equals `sinceMs` until a record is processed. */
  lastProgressMs: number
  /** The first GAPS_MAX intervals of at least GAP_MS_MIN in which no record was processed. */
  readonly gaps: (readonly [fromMs: number, toMs: number])[]
  /** First and last offset whose commit was acknowledged. */
  firstCommitted: number | null
  lastCommitted: number | null
  /** Whether a commit was rejected because the member was no longer in the group. */
  wasFenced: boolean
}

/** Shorter gaps are not kept. */
const GAP_MS_MIN = 1000
const GAPS_MAX = 1000

export type ReportViolation = (kind: MemberViolation, text: string) => void

/** The violations that can be detected from the events of a single process. */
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
        for (const ownership of this.#current.values()) if (ownership.endReason === 'open') ownership.wasFenced = true
    }
  }

  #begin(partition: number, atMs: number, memberEpoch: number): void {
    if (this.#current.get(partition)?.endReason === 'open') {
      this.#report('assigned-twice', `${this.#source} was assigned partition ${partition} at ${atMs} while owning it`)
    }
    const ownership: Ownership = {
      partition,
      source: this.#source,
      sinceMs: atMs,
      memberEpoch,
      endReason: 'open',
      untilMs: Number.POSITIVE_INFINITY,
      firstProcessedOffset: null,
      lastProcessedOffset: null,
      firstProcessedMs: null,
      lastProgressMs: atMs,
      gaps: [],
      firstCommitted: null,
      lastCommitted: null,
      wasFenced: false,
    }
    this.#current.set(partition, ownership)
    this.ownerships.push(ownership)
  }

  #end(partition: number, end: 'revoked' | 'lost', atMs: number): void {
    const ownership = this.#current.get(partition)
    if (ownership === undefined || ownership.endReason !== 'open') return
    ownership.endReason = end
    ownership.untilMs = atMs
    recordGap(ownership, atMs)
  }

  #onProcessed(partition: number, offset: number, atMs: number): void {
    const ownership = this.#current.get(partition)
    if (ownership === undefined || ownership.endReason === 'revoked') {
      const when = ownership === undefined ? 'before its assignment' : 'after its revocation'
      this.#report('not-owned', `${this.#source} processed ${partition}@${offset} at ${atMs}, ${when}`)
      return
    }
    if (ownership.endReason === 'lost') return
    const { lastProcessedOffset } = ownership
    if (lastProcessedOffset !== null && offset <= lastProcessedOffset) {
      this.#report(
        'not-in-order',
        `${this.#source} processed ${partition}@${offset} at ${atMs}, after ${lastProcessedOffset}`,
      )
    }
    ownership.firstProcessedOffset ??= offset
    ownership.lastProcessedOffset = offset
    ownership.firstProcessedMs ??= atMs
    recordGap(ownership, atMs)
    ownership.lastProgressMs = atMs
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
export function closeOwnership(ownership: Ownership, atMs: number): void {
  if (ownership.endReason !== 'open') return
  ownership.untilMs = atMs
  recordGap(ownership, atMs)
}

function recordGap(ownership: Ownership, atMs: number): void {
  const { lastProgressMs, gaps } = ownership
  if (atMs - lastProgressMs >= GAP_MS_MIN && gaps.length < GAPS_MAX) gaps.push([lastProgressMs, atMs])
}
