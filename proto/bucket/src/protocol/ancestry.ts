/**
 * Compares a history with a replica's log by content. Offsets, leader epochs and stamps prove nothing, because they
 * repeat after data directories were restored from snapshots.
 *
 * A comparison covers one block. Its CRC is in the manifest, so the block is usually not downloaded.
 */
import {
  baseOffsetOf,
  crc32c,
  decodeBatch,
  iterateBatches,
  lastOffsetOf,
  leaderEpochOf,
  readBatchHeader,
} from '@stratalog/proto/records'
import type { HistoryAccess } from '../format/history-search.ts'
import { walkObjects } from '../format/history-walk.ts'
import type { Manifest, ObjectEntry, Pointer } from '../format/manifest.ts'
import { encodeManifest, sha256Of } from '../format/manifest-codec.ts'
import { blockEndOffset, blockIndexAt } from '../format/verified-reads.ts'
import type { LeaderLog } from './leader-log.ts'

/** The log of a replica in any role. */
export type ComparedLog = Pick<
  LeaderLog,
  'localStartOffset' | 'deletedEnd' | 'cleanedEnd' | 'decidedEnd' | 'pointer' | 'epochAt' | 'read'
>

/** `unknown`: the log no longer has the records. */
export type Comparison = 'same' | 'different' | 'unknown'

/** Whether this is the very manifest that the pointer was made for. */
export function isManifestOf(pointer: Pointer | null, manifest: Manifest | null): boolean {
  return manifest !== null && pointer?.stamp === manifest.stamp && pointer.sha256 === sha256Of(encodeManifest(manifest))
}

/**
 * Compares the block of an object that has the offset `endOffset - 1`, as far as it lies below `endOffset` and the log
 * still has it. Errors: the store's and the log's.
 */
export async function compareBlock(
  access: HistoryAccess,
  manifest: Manifest,
  object: ObjectEntry,
  log: ComparedLog,
  endOffset: number,
): Promise<Comparison> {
  const index = blockIndexAt(object, endOffset - 1)
  const [blockStart, blockBytes, , , blockCrc] = object.blocks[index]!
  const startOffset = Math.max(blockStart, log.localStartOffset, log.deletedEnd, manifest.startOffset)
  if (startOffset >= endOffset) return 'unknown'
  const { batches } = await readLog(log, startOffset, endOffset, blockBytes)
  if (crc32c(Buffer.concat(batches)) === blockCrc) return 'same'
  // Deletions and compaction may have removed records from either side, so only those that both have must be equal.
  const stored = batchesIn(await access.loadBlock(object, index)).filter(
    (batch) => lastOffsetOf(batch, 0) >= startOffset && baseOffsetOf(batch, 0) < endOffset,
  )
  const last = stored.at(-1)
  if (last === undefined) return 'unknown'
  const localByOffset = new Map(batches.map((batch) => [baseOffsetOf(batch, 0), batch]))
  for (const batch of stored.slice(0, -1)) {
    const local = localByOffset.get(baseOffsetOf(batch, 0))
    if (local !== undefined && !(await isSameBatch(access, batch, local))) return 'different'
  }
  const offset = Math.min(lastOffsetOf(last, 0), endOffset - 1)
  const [local] = (await readLog(log, offset, Math.max(endOffset, log.decidedEnd), 0)).batches
  if (local !== undefined && baseOffsetOf(local, 0) <= offset)
    return (await isSameBatch(access, last, local)) ? 'same' : 'different'
  const mayBeCompacted = manifest.mirror !== undefined || offset < log.cleanedEnd
  const isGone = offset < log.deletedEnd || (mayBeCompacted && log.epochAt(offset) === leaderEpochOf(last, 0))
  return isGone ? 'unknown' : 'different'
}

/** Whether the log has only control batches and aborted records from `startOffset` up to exactly `endOffset`. */
export async function hasNoRecords(log: ComparedLog, startOffset: number, endOffset: number): Promise<boolean> {
  const from = Math.max(startOffset, log.localStartOffset, log.deletedEnd)
  if (from >= endOffset) return true
  if (endOffset > log.decidedEnd) return false
  const { batches, nextOffset } = await readLog(log, from, endOffset, 0)
  return batches.length === 0 && nextOffset >= endOffset
}

/**
 * Returns an offset up to which the history differs from the log below `endOffset`; null if it does not. It compares one
 * block of each object. Errors: the store's and the log's.
 * @param onObject called for each object that has records of that part of the log.
 */
export async function findDifference(
  access: HistoryAccess,
  manifest: Manifest,
  log: ComparedLog,
  endOffset: number,
  onObject: (object: ObjectEntry) => Promise<void>,
): Promise<number | null> {
  const fromOffset = Math.max(log.localStartOffset, log.deletedEnd)
  for await (const object of walkObjects(manifest, access.loadPage, { fromOffset, endOffset })) {
    await onObject(object)
    const blockEnd = Math.min(blockEndOffset(object, blockIndexAt(object, endOffset - 1)), log.decidedEnd)
    if ((await compareBlock(access, manifest, object, log, blockEnd)) === 'different') return blockEnd
  }
  const recordsEnd = manifest.entries.at(-1)?.endOffset ?? manifest.startOffset
  return (await hasNoRecords(log, recordsEnd, endOffset)) ? null : endOffset
}

/**
 * Whether a manifest has the records that the replica has removed from its disk on the word of its pointer. Beyond the
 * pointer's end, the manifest may contradict the log. Errors: the store's and the log's.
 */
export async function hasRemovedRecords(access: HistoryAccess, manifest: Manifest, log: ComparedLog): Promise<boolean> {
  const { pointer, localStartOffset } = log
  if (manifest.endOffset < localStartOffset) return false
  if (pointer === null || isManifestOf(pointer, manifest)) return true
  const endOffset = Math.min(pointer.endOffset, log.decidedEnd)
  let comparison: Comparison = 'unknown'
  for await (const object of walkObjects(manifest, access.loadPage, { fromOffset: localStartOffset, endOffset })) {
    comparison = await compareBlock(access, manifest, object, log, Math.min(endOffset, nextBlockEnd(object, log)))
    break
  }
  if (comparison === 'same') return true
  const { lastBlock } = pointer
  if (lastBlock === undefined || lastBlock.startOffset < manifest.startOffset) return comparison === 'unknown'
  return (await crcOfRange(access, manifest, lastBlock.startOffset, pointer.endOffset)) === lastBlock.crc
}

/** The end of the block that has the first offset on the replica's disk. */
function nextBlockEnd(object: ObjectEntry, { localStartOffset }: ComparedLog): number {
  return blockEndOffset(object, blockIndexAt(object, localStartOffset))
}

/** The CRC of the batches in a range, wherever the history now has the boundaries of its blocks. */
async function crcOfRange(
  access: HistoryAccess,
  manifest: Manifest,
  fromOffset: number,
  endOffset: number,
): Promise<number> {
  const batches: Buffer[] = []
  for await (const object of walkObjects(manifest, access.loadPage, { fromOffset, endOffset })) {
    for (let index = blockIndexAt(object, fromOffset); index <= blockIndexAt(object, endOffset - 1); index++)
      batches.push(...batchesIn(await access.loadBlock(object, index)))
  }
  const isInRange = (batch: Buffer): boolean =>
    baseOffsetOf(batch, 0) >= fromOffset && lastOffsetOf(batch, 0) < endOffset
  return crc32c(Buffer.concat(batches.filter(isInRange)))
}

/** Whether two batches have the same offsets and epoch, and agree on the records that both have. */
async function isSameBatch(access: HistoryAccess, stored: Buffer, local: Buffer): Promise<boolean> {
  if (stored.equals(local)) return true
  if (positionOf(stored) !== positionOf(local)) return false
  const [left, right] = [await recordCrcs(access, stored), await recordCrcs(access, local)]
  return [...left].every(([offset, crcs]) => (right.get(offset) ?? crcs) === crcs)
}

async function recordCrcs({ guardDecoding }: HistoryAccess, batch: Buffer): Promise<Map<number, string>> {
  const decode = async (): Promise<Map<number, string>> => {
    const crcs = new Map<number, string>()
    for (const { offset, timestamp, key, value } of await decodeBatch(batch))
      crcs.set(offset, `${timestamp} ${key && crc32c(key)} ${value && crc32c(value)}`)
    return crcs
  }
  return await (guardDecoding?.(readBatchHeader(batch, 0), decode) ?? decode())
}

/** Reads until it has more than `bytesMax`, or meets a batch that crosses `endOffset`. */
async function readLog(
  log: ComparedLog,
  startOffset: number,
  endOffset: number,
  bytesMax: number,
): Promise<{ readonly batches: Buffer[]; readonly nextOffset: number }> {
  const chunks: Buffer[] = []
  let nextOffset = startOffset
  while (nextOffset < endOffset && chunks.reduce((sum, { length }) => sum + length, 0) <= bytesMax) {
    const read = await log.read(nextOffset, endOffset)
    if (read.nextOffset <= nextOffset) break
    chunks.push(...read.chunks)
    nextOffset = read.nextOffset
  }
  return { batches: chunks.flatMap(batchesIn), nextOffset }
}

export function batchesIn(bytes: Buffer): Buffer[] {
  return Array.from(iterateBatches(bytes), ({ position, header }) =>
    bytes.subarray(position, position + header.sizeBytes),
  )
}

function positionOf(batch: Buffer): string {
  return `${baseOffsetOf(batch, 0)} ${lastOffsetOf(batch, 0)} ${leaderEpochOf(batch, 0)}`
}
