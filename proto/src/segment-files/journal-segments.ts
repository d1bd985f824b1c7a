/**
 * Assigns a log's journal entries to its segments. An entry has only a position, and a token may outlast a roll, so the
 * segment follows from the base offset of the entry's first batch.
 */
import type { IndexedEntry } from './journal-index.ts'

/** A segment that has entries in the journal. */
export interface JournaledSegment {
  readonly baseOffset: number
  /** The size of its `.log` file; null if the file is missing. */
  readonly fileBytes: number | null
  /** Never empty; in ascending order of position. */
  readonly entries: readonly IndexedEntry[]
}

/**
 * Returns the segments to which the entries apply, ascending. Omits the sealed ones, which are synced and may since
 * have been compacted or deleted.
 * @param entries those with the token of the log's checkpoint.
 * @param scanBaseOffset the base offset of that checkpoint's scan segment.
 * @param fileSizes the sizes of the log's `.log` files by base offset, read after the entries. Those below the scan
 * segment are not needed.
 */
export function resolveJournalEntries(
  entries: readonly IndexedEntry[],
  scanBaseOffset: number,
  fileSizes: ReadonlyMap<number, number>,
): JournaledSegment[] {
  const baseOffsets = [
    scanBaseOffset,
    // An empty file may be left from a failed roll. If it is a segment, the journal has its first entry.
    ...[...fileSizes].filter(([, sizeBytes]) => sizeBytes > 0).map(([baseOffset]) => baseOffset),
    ...entries.filter(({ position }) => position === 0).map(({ baseOffset }) => baseOffset),
  ].sort((left, right) => left - right)
  const byBaseOffset = new Map<number, IndexedEntry[]>()
  for (const entry of entries) {
    if (entry.baseOffset < scanBaseOffset) continue
    const baseOffset = baseOffsets.findLast((base) => base <= entry.baseOffset)!
    const known = byBaseOffset.get(baseOffset)
    if (mayBeMisplaced(entry, known?.at(-1), fileSizes.get(baseOffset) ?? 0)) continue
    if (known === undefined) byBaseOffset.set(baseOffset, [entry])
    else known.push(entry)
  }
  return Array.from(byBaseOffset, ([baseOffset, entries]) => {
    return { baseOffset, fileBytes: fileSizes.get(baseOffset) ?? null, entries }
  })
}

/** The position in their segment after the last of these entries. */
export function journaledEndOf(entries: readonly IndexedEntry[]): number {
  const last = entries.at(-1)
  return last === undefined ? 0 : last.position + last.sizeBytes
}

/** A lost frame may have begun a segment that has no file. Its other entries must not overwrite the one before it. */
function mayBeMisplaced(entry: IndexedEntry, previous: IndexedEntry | undefined, fileBytes: number): boolean {
  const previousEnd = previous === undefined ? 0 : previous.position + previous.sizeBytes
  return entry.followsLostFrame && entry.position !== previousEnd && entry.position < Math.max(previousEnd, fileBytes)
}
