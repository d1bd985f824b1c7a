/**
 * A model of what readers of one tiered partition must see: its committed batches, without control batches and aborted
 * transactions, from the first record that was neither deleted nor may have expired.
 */
import type { GroupLedger } from '../group-ledger.ts'
import type { BatchInfo } from '../log-image.ts'
import { START_MS } from '../sim-clock.ts'
import type { TieringSimOptions } from './tiering-options.ts'

interface ModelBatch {
  readonly batch: BatchInfo
  /** The size of the log up to the end of this batch. */
  readonly cumulativeBytes: number
  state: 'visible' | 'hidden' | 'undecided'
}

type Retention = Pick<TieringSimOptions, 'retentionMs' | 'retentionBytes'>

export class CommittedHistory {
  /** Records below this offset may be gone, because their deletion was requested. */
  deletableEnd = 0
  /** The most bytes that a replica has had beyond the ledger. Retention by size counts them. */
  uncommittedBytesMax = 0
  readonly #ledger: GroupLedger
  readonly #retention: Retention
  readonly #batches: ModelBatch[] = []
  /** The batches of undecided transactions, by producer, oldest transaction first. */
  readonly #undecided = new Map<number | null, ModelBatch[]>()
  /** The index of the first batch that must be kept. */
  #keptIndex = 0
  #pendingChecks: { readonly endOffset: number; readonly check: () => void }[] = []

  constructor(ledger: GroupLedger, retention: Retention) {
    this.#ledger = ledger
    this.#retention = retention
  }

  /** The exclusive end of the batches that are known to be committed and decided. */
  get decidedEnd(): number {
    const [oldest] = this.#undecided.values()
    return oldest?.[0]?.batch.base ?? this.#batches.at(-1)?.batch.end ?? 0
  }

  /** Adds the ledger's new batches, and runs the checks that waited for them. */
  update(): void {
    for (const batch of this.#ledger.batches.slice(this.#batches.length)) this.#add(batch)
    const { decidedEnd } = this
    const due = this.#pendingChecks.filter(({ endOffset }) => endOffset <= decidedEnd)
    this.#pendingChecks = this.#pendingChecks.filter(({ endOffset }) => endOffset > decidedEnd)
    for (const { check } of due) check()
  }

  /** Runs a check as soon as the model reaches `endOffset`. A leader can be ahead of the ledger. */
  whenDecided(endOffset: number, check: () => void): void {
    this.#pendingChecks.push({ endOffset, check })
    this.update()
  }

  /** The visible batches that overlap the range. */
  visibleBatches(startOffset: number, endOffset: number): BatchInfo[] {
    if (startOffset >= endOffset) return []
    return this.#batches
      .filter(({ batch, state }) => state === 'visible' && batch.end > startOffset && batch.base < endOffset)
      .map(({ batch }) => batch)
  }

  /** The batches below a decided offset, as a fork inherits them: without transactions, and hidden ones as control batches. */
  decidedBatches(endOffset: number): BatchInfo[] {
    return this.#batches
      .filter(({ batch }) => batch.base < endOffset)
      .map(({ batch, state }) => ({ ...batch, isControl: state === 'hidden', isTransactional: false, outcome: null }))
  }

  /** Describes the first difference from the visible batches of the range; null if there is none. */
  differenceOf(found: readonly BatchInfo[], startOffset: number, endOffset: number): string | null {
    const expected = this.visibleBatches(startOffset, endOffset)
    for (let index = 0; index < Math.max(found.length, expected.length); index++) {
      const [left, right] = [found[index], expected[index]]
      // A batch whose first records were deleted is served without them, and so has another CRC.
      const hasSameContent = left?.crc === right?.crc || (left !== undefined && left.base < this.deletableEnd)
      const isSame = hasSameContent && left?.base === right?.base && left?.epoch === right?.epoch
      if (!isSame) return `${describe(left)} instead of ${describe(right)}`
    }
    return null
  }

  /** The offset of the first record that must still be readable at the virtual time `nowMs`; Infinity if none must. */
  firstKeptOffset(nowMs: number): number {
    for (; this.#keptIndex < this.#batches.length; this.#keptIndex++) {
      const oldest = this.#batches[this.#keptIndex]!
      if (!this.#mayBeGone(oldest, nowMs)) return Math.max(oldest.batch.base, this.deletableEnd)
    }
    return Number.POSITIVE_INFINITY
  }

  #mayBeGone({ batch, cumulativeBytes, state }: ModelBatch, nowMs: number): boolean {
    const { retentionMs, retentionBytes } = this.#retention
    if (state === 'hidden' || batch.end <= this.deletableEnd) return true
    if (retentionMs >= 0 && START_MS + nowMs - batch.maxTimestamp > retentionMs) return true
    const laterBytes = this.#batches.at(-1)!.cumulativeBytes + this.uncommittedBytesMax - cumulativeBytes
    return retentionBytes >= 0 && laterBytes >= retentionBytes
  }

  #add(batch: BatchInfo): void {
    const { isControl, isTransactional, outcome, producerId, sizeBytes } = batch
    const added: ModelBatch = {
      batch,
      cumulativeBytes: (this.#batches.at(-1)?.cumulativeBytes ?? 0) + sizeBytes,
      state: isControl ? 'hidden' : isTransactional ? 'undecided' : 'visible',
    }
    this.#batches.push(added)
    const transaction = this.#undecided.get(producerId) ?? []
    if (added.state === 'undecided') this.#undecided.set(producerId, [...transaction, added])
    if (outcome === null) return
    for (const each of transaction) each.state = outcome === 'commit' ? 'visible' : 'hidden'
    this.#undecided.delete(producerId)
  }
}

function describe(batch: BatchInfo | undefined): string {
  return batch === undefined ? 'no batch' : `[${batch.base},${batch.end}) epoch ${batch.epoch} crc ${batch.crc}`
}
