/**
 * Decides which batches from another replica may overwrite a corrupt range. No I/O.
 *
 * An offset and a leader epoch identify a batch in every replica (Raft's log matching property). The other replica may
 * have a different, uncommitted batch at the same offset, so a copy is used only if its epoch is shown to be the
 * original's. There are three proofs:
 * - The log has recorded the epoch of that offset outside the batch.
 * - The corrupt batch's header has the same epoch, and enough of the header is intact to trust that field. No epoch is
 *   negative, so its sign bit is ignored if the batch before it allows the copy's epoch.
 * - The copies fill the range, and the last one has the epoch that the next intact batch implies.
 *
 * Replicas compact independently, so copies must also have exactly the size of the batches that they replace.
 */
import { baseOffsetOf, lastOffsetOf, leaderEpochOf, RECORD_BATCH_OVERHEAD_BYTES } from '@stratalog/proto/records'
import { findBatchFault, nextBatch } from '@stratalog/proto/segment-files'
import type { CorruptRange } from './corrupt-range.ts'
import { startsEpoch } from './segment-walk.ts'

/** The bytes of a batch header that hold the CRC. */
const CRC_START = 17
const CRC_END = 21
const EPOCH_SIGN_BIT = 1 << 31

export interface Replacement {
  /** Whole batches, to be written at the start of the range. */
  readonly batches: Buffer
  /** The part of the range that they do not cover; null if there is none. */
  readonly rest: CorruptRange | null
}

/**
 * Returns the usable prefix of `copies`; null if none of them is usable.
 * @param mayBeCompacted whether copies may differ in size from the originals.
 */
export function selectReplacement(range: CorruptRange, copies: Buffer, mayBeCompacted: boolean): Replacement | null {
  const batches = verifiedBatches(range, copies)
  const [first] = batches
  const last = batches.at(-1)
  if (first === undefined || last === undefined) return null
  const all = replacementWith(range, copies, batches)
  const areEpochsRecorded = batches.every((batch) => range.epochAt(baseOffsetOf(batch, 0)) !== null)
  if (all !== null && areEpochsRecorded && (all.rest === null || !mayBeCompacted)) return all
  if (all?.rest === null && leaderEpochOf(last, 0) === range.lastEpoch && hasValidEpochs(range, batches)) return all
  return matchesHeader(range, first) ? replacementWith(range, copies, [first]) : null
}

/** The leading copies that are intact, continue the log, and have the recorded epochs. */
function verifiedBatches(range: CorruptRange, copies: Buffer): Buffer[] {
  const batches: Buffer[] = []
  const endByte = Math.min(copies.length, range.endPosition - range.position)
  let { offset } = range
  for (let at = 0; at < endByte;) {
    const header = nextBatch(copies, at, endByte - at)
    if (header === null || typeof header === 'string') break
    if (findBatchFault(copies, at, header.sizeBytes, offset, 0) !== null) break
    const epoch = leaderEpochOf(copies, at)
    if (epoch !== (range.epochAt(offset) ?? epoch)) break
    batches.push(copies.subarray(at, at + header.sizeBytes))
    offset = header.lastOffset + 1
    at += header.sizeBytes
  }
  return batches
}

/** Returns null if the batches use up the range's bytes but not its offsets, or the reverse. */
function replacementWith(range: CorruptRange, copies: Buffer, batches: readonly Buffer[]): Replacement | null {
  const last = batches.at(-1)!
  const sizeBytes = batches.reduce((sum, { length }) => sum + length, 0)
  const position = range.position + sizeBytes
  const offset = lastOffsetOf(last, 0) + 1
  const bytes = copies.subarray(0, sizeBytes)
  if (position === range.endPosition)
    return offset === (range.endOffset ?? offset) ? { batches: bytes, rest: null } : null
  if (range.endOffset !== null && offset >= range.endOffset) return null
  const previousEpoch = leaderEpochOf(last, 0)
  return { batches: bytes, rest: { ...range, position, offset, header: Buffer.alloc(0), previousEpoch } }
}

/** Whether the epoch changes only at leader changes, and only upwards. The CRC does not cover a copy's epoch. */
function hasValidEpochs({ previousEpoch }: CorruptRange, batches: readonly Buffer[]): boolean {
  let previous = previousEpoch
  for (const batch of batches) {
    const epoch = leaderEpochOf(batch, 0)
    if (previous !== null && (startsEpoch(batch) ? epoch <= previous : epoch !== previous)) return false
    previous = epoch
  }
  return true
}

/** Whether the corrupt header has the copy's epoch, and either its CRC or all the header fields that the CRC covers. */
function matchesHeader(range: CorruptRange, copy: Buffer): boolean {
  const { header } = range
  if (header.length < RECORD_BATCH_OVERHEAD_BYTES) return false
  const differingBits = leaderEpochOf(header, 0) ^ leaderEpochOf(copy, 0)
  if (differingBits !== 0 && (differingBits !== EPOCH_SIGN_BIT || !hasValidEpochs(range, [copy]))) return false
  const areEqual = (start: number, end: number): boolean => header.compare(copy, start, end, start, end) === 0
  return areEqual(CRC_START, CRC_END) || areEqual(CRC_END, RECORD_BATCH_OVERHEAD_BYTES)
}
