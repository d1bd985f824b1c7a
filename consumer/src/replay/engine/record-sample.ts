/** Reads a sample of a replay's records, across many splits (offset ranges of partitions). */
import { topicPartitionKey } from '@stratalog/proto'
import type { LogRecord } from '@stratalog/proto/records'
import { plannedPartitions, type ReplayManifest, type ReplaySplit, wholeSplit } from '../manifest.ts'
import type { ReadSplitOptions } from '../read-options.ts'
import { readSplit } from '../read-split.ts'
import type { ReplayDecoder } from '../schemas/replay-decoder.ts'
import type { ReplaySource } from '../source.ts'

const SPLIT_COUNT_MAX = 64
const RECORD_COUNT_MAX = 131_072
/** Maximum bytes of values in the sample. */
const BYTES_MAX = 32 * 1024 * 1024
/** The number of offsets that are sampled at the end of a partition. */
const END_OFFSET_COUNT = 16
/** The number of offsets of a partition that are sampled if the replay itself has no values. */
const NEARBY_OFFSET_COUNT = 1024
const PREFETCH_BYTES = 256 * 1024

export interface SampleSource {
  readonly source: ReplaySource
  readonly manifest: ReplayManifest
  /** Null if records are not decoded. */
  readonly decoder: ReplayDecoder | null
  readonly readOptions: Omit<ReadSplitOptions, 'fromOffset' | 'onGap'>
  /** Whether the sample is all records, because a smaller one has proved wrong. */
  readonly isExhaustive?: boolean
}

/** Receives a record that is not a tombstone, and may decode it. */
export type SampleVisitor = (record: LogRecord, value: Buffer, topic: string) => void

/**
 * Samples the first records of the splits. If they have no value that passes the filter, samples the records that are
 * nearest to the replay's ranges instead, without the filter.
 * @returns the source of the sample; null if no value was found.
 */
export async function sampleRecords<From extends SampleSource>(from: From, visit: SampleVisitor): Promise<From | null> {
  let hasValues = false
  const visitValue: SampleVisitor = (record, value, topic) => {
    visit(record, value, topic)
    hasValues = true
  }
  await sampleStarts(from, visitValue)
  if (hasValues) return from
  const nearby = {
    ...from,
    manifest: { ...from.manifest, splits: await nearbySplits(from) },
    // These records are not exported, so their loss must not fail the replay.
    readOptions: { skipCorrupt: true, onDeleted: 'skip', signal: from.readOptions.signal },
  }
  await sampleStarts(nearby, visitValue)
  return hasValues ? nearby : null
}

async function nearbySplits({ source, manifest, readOptions: { signal } }: SampleSource): Promise<ReplaySplit[]> {
  const ranges = plannedPartitions(manifest)
  if (ranges.length === 0) return []
  const bounds = await source.bounds(ranges, { signal })
  return ranges.flatMap((range, index) => {
    const { logStartOffset, visibleEnd } = bounds[index]!
    const startOffset = Math.max(logStartOffset, Math.min(range.endOffset, visibleEnd) - NEARBY_OFFSET_COUNT)
    const endOffset = Math.min(visibleEnd, startOffset + NEARBY_OFFSET_COUNT)
    return startOffset < endOffset ? [wholeSplit({ ...range, startOffset, endOffset })] : []
  })
}

/** Samples the first records of the splits. */
async function sampleStarts(from: SampleSource, visit: SampleVisitor): Promise<void> {
  const splits = from.isExhaustive ? from.manifest.splits : spreadEvenly(from.manifest.splits)
  const seen = { recordCount: 0, bytes: 0 }
  for (const [index, split] of splits.entries()) {
    // The limits are cumulative, so budget that a small split leaves unused goes to the following splits.
    const recordCountLimit = Math.ceil((RECORD_COUNT_MAX * (index + 1)) / splits.length)
    const bytesLimit = Math.ceil((BYTES_MAX * (index + 1)) / splits.length)
    const isEnough = (): boolean =>
      !from.isExhaustive && (seen.recordCount >= recordCountLimit || seen.bytes >= bytesLimit)
    await readUntil(from, split, split.startOffset, isEnough, (record) => {
      if (isEnough()) return
      if (record.value !== null) visit(record, record.value, split.topic)
      seen.recordCount++
      seen.bytes += record.value?.length ?? 0
    })
  }
}

/** Samples the last records of the partitions, which tend to have the latest schemas. */
export async function sampleEnds(from: SampleSource, visit: SampleVisitor): Promise<void> {
  const lastSplits = new Map<string, ReplaySplit>()
  for (const split of from.manifest.splits) {
    const key = topicPartitionKey(split.topic, split.partition)
    if (split.endOffset > (lastSplits.get(key)?.endOffset ?? -1)) lastSplits.set(key, split)
  }
  for (const split of spreadEvenly([...lastSplits.values()])) {
    const fromOffset = Math.max(split.startOffset, split.endOffset - END_OFFSET_COUNT)
    const visitRecord = (record: LogRecord): void => {
      if (record.value !== null) visit(record, record.value, split.topic)
    }
    await readUntil(from, split, fromOffset, () => false, visitRecord)
  }
}

async function readUntil(
  { source, decoder, readOptions }: SampleSource,
  split: ReplaySplit,
  fromOffset: number,
  isEnough: () => boolean,
  visit: (record: LogRecord) => void,
): Promise<void> {
  decoder?.beginSplit(split)
  for await (const batch of readSplit(source, split, { ...readOptions, fromOffset, prefetchBytes: PREFETCH_BYTES })) {
    if (decoder === null) batch.forEach(visit)
    else await decoder.forEach(batch, visit)
    if (isEnough()) return
  }
}

function spreadEvenly(splits: readonly ReplaySplit[]): readonly ReplaySplit[] {
  if (splits.length <= SPLIT_COUNT_MAX) return splits
  return Array.from(
    { length: SPLIT_COUNT_MAX },
    (_, index) => splits[Math.floor((index * splits.length) / SPLIT_COUNT_MAX)]!,
  )
}
