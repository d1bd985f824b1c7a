/** The transaction state that readers of a log need: the last stable offset and the aborted transactions. */
import { type Offset, toOffset } from '@stratalog/proto'
import type { AbortedTransaction } from '@stratalog/proto/records'
import type { StoredTransaction } from '@stratalog/proto/segment-files'
import type { LogCore } from './log-core.ts'
import type { OpenTransaction } from './log-transactions.ts'
import { rebuildAbortedIndex } from './rebuild-aborted-index.ts'
import { CorruptionHandler } from './repair/corruption-handler.ts'
import type { Segment } from './segment.ts'

const NONE: readonly never[] = []

export class TransactionReads {
  readonly #core: LogCore

  constructor(core: LogCore) {
    this.#core = core
  }

  /** The open transactions, oldest first. */
  get open(): Iterable<OpenTransaction> {
    return this.#core.transactions?.open ?? NONE
  }

  openOf(producerId: number): OpenTransaction | null {
    return this.#core.transactions?.openOf(producerId) ?? null
  }

  /** Whether any transaction is open, or could be reopened by a truncation. */
  get hasUndecided(): boolean {
    return this.#core.transactions?.hasUndecided ?? false
  }

  /** See LogTransactions.openAt. */
  openAt(startOffset: number): readonly StoredTransaction[] {
    return this.#core.transactions?.openAt(startOffset) ?? []
  }

  get openCount(): number {
    return this.#core.transactions?.openCount ?? 0
  }

  /** The offset below which all transactions have ended, considering only the log below `endOffset`. */
  lastStableOffset(endOffset: Offset): Offset {
    const { transactions, localStartOffset } = this.#core
    if (transactions === null) return endOffset
    return toOffset(Math.max(Math.min(localStartOffset, endOffset), transactions.lastStableOffset(endOffset)))
  }

  /** Records that Raft has committed the log below `endOffset`, so that it can no longer be truncated. */
  markCommitted(endOffset: Offset): void {
    const core = this.#core
    core.committedEnd = endOffset
    core.transactions?.dropEndedBelow(Math.min(endOffset, core.writtenEndOffset))
  }

  /**
   * The aborted transactions that overlap `[from, end)`, ordered by first offset. The range must lie below the last
   * stable offset. Fails with the same errors as `PartitionLog.read`.
   */
  abortedTransactions(from: Offset, end: Offset): Promise<readonly AbortedTransaction[]> {
    return this.#core.searchSegments(() => this.#findAborted(from, end))
  }

  async #findAborted(from: Offset, end: Offset): Promise<readonly AbortedTransaction[]> {
    const { segments, transactions } = this.#core
    const found = new Map<number, AbortedTransaction>()
    // These come first, because they may move to a segment's index while the indexes are searched.
    for (const each of transactions?.recentlyAborted() ?? NONE) {
      if (each.lastOffset >= from && each.firstOffset < end) found.set(each.lastOffset, each)
    }
    // Search all later segments too, because an abort marker may be in a later segment than the records it aborts.
    for (const segment of segments.slice(Math.max(0, this.#core.segmentIndexAt(from)))) {
      if ((segment.abortedIndex?.abortedFrom ?? Number.POSITIVE_INFINITY) >= end) continue
      for (const each of await this.#abortedIn(segment, from, end)) found.set(each.lastOffset, each)
    }
    if (found.size === 0) return NONE
    return [...found.values()].sort((left, right) => left.firstOffset - right.firstOffset)
  }

  /** Looks up a segment's index, which is rebuilt first if it cannot be verified. */
  async #abortedIn(segment: Segment, from: Offset, end: Offset): Promise<readonly AbortedTransaction[]> {
    const core = this.#core
    const index = segment.abortedIndex!
    let handler: CorruptionHandler | null = null
    for (;;) {
      const found = await index.between(from, end)
      if (found !== null) return found
      // Readers notice that the segment was deleted or replaced, and read again.
      if (!(await core.containsSegment(segment))) return NONE
      const corruption = await rebuildAbortedIndex(core, segment, index)
      if (corruption === null) continue
      handler ??= new CorruptionHandler(core)
      await handler.handle(corruption)
    }
  }
}
