/**
 * Reads the content of a compacted replica from its segment files: the last record of every key, and the numbers of
 * records, batches and bytes. Works on the files of stopped brokers.
 */
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { verifySegment } from '@stratalog/broker'
import { type BatchHeader, decodeBatch, iterateBatches } from '@stratalog/proto/records'

export interface LastRecord {
  readonly offset: number
  readonly value: string | null
}

export interface CompactedReplica {
  readonly lastRecords: ReadonlyMap<string, LastRecord>
  readonly recordCount: number
  /**
   * Offset range and epoch of every batch, in order. Adjacent empty batches of one epoch count as one, so that the list
   * is the same on all replicas.
   */
  readonly batches: readonly string[]
  readonly emptyBatchCount: number
  readonly segmentCount: number
  readonly sizeBytes: number
  readonly endOffset: number
  /** Problems that `stratalog segment verify` reports. */
  readonly problems: readonly string[]
}

export async function readCompactedReplica(directory: string): Promise<CompactedReplica> {
  const lastRecords = new Map<string, LastRecord>()
  const batches: BatchSpan[] = []
  let [recordCount, emptyBatchCount, sizeBytes, endOffset] = [0, 0, 0, 0]
  const names = (await readdir(directory)).filter((name) => name.endsWith('.log')).sort()
  for (const name of names) {
    const bytes = await readFile(join(directory, name))
    sizeBytes += bytes.length
    for (const { position, header } of iterateBatches(bytes)) {
      addBatch(batches, header)
      endOffset = header.lastOffset + 1
      if (header.control) continue
      recordCount += header.recordCount
      if (header.recordCount === 0) emptyBatchCount++
      for (const { key, value, offset } of await decodeBatch(bytes, position)) {
        lastRecords.set(key?.toString() ?? '', { offset, value: value?.toString() ?? null })
      }
    }
  }
  const { problems } = await verifySegment(directory)
  return {
    lastRecords,
    recordCount,
    batches: batches.map(({ from, to, epoch }) => `${from}..${to}@${epoch}`),
    emptyBatchCount,
    segmentCount: names.length,
    sizeBytes,
    endOffset,
    problems: problems.map(({ path, position, reason }) => `${path} at byte ${position}: ${reason}`),
  }
}

interface BatchSpan {
  readonly from: number
  to: number
  readonly epoch: number
  readonly isEmpty: boolean
}

/**
 * Appends a batch to the list. Adjacent empty batches of one epoch are merged, because compaction merges them at a
 * different time on each replica.
 */
function addBatch(
  batches: BatchSpan[],
  { baseOffset, lastOffset, leaderEpoch, recordCount, control }: BatchHeader,
): void {
  const last = batches.at(-1)
  const isEmpty = recordCount === 0 && !control
  if (isEmpty && last?.isEmpty === true && last.epoch === leaderEpoch) last.to = lastOffset
  else batches.push({ from: baseOffset, to: lastOffset, epoch: leaderEpoch, isEmpty })
}
