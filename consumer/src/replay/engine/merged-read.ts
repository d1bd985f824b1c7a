/**
 * Reads all partitions at once, in this thread, and delivers their records in one order: each partition by offset, and
 * among the partitions' next records the oldest first. A key with records in several partitions thus keeps its order.
 *
 * Invariant: the order depends only on the plan, and a split is finished before any later record is delivered.
 */
import { throwIfAborted } from '@stratalog/client'
import { topicPartitionKey } from '@stratalog/proto'
import { encodeTrail } from '../ancestry/trail.ts'
import type { ReplayGap } from '../gap.ts'
import type { ReplaySplit } from '../manifest.ts'
import { PREFETCH_BYTES } from '../read-options.ts'
import { readSplit } from '../read-split.ts'
import { NO_DECODER } from '../schemas/decoded-part.ts'
import { ReplayDecoder } from '../schemas/replay-decoder.ts'
import { SchemaLoader } from '../schemas/schema-loader.ts'
import type { MergedRecord, MergingSink } from '../sinks/sink.ts'
import type { ReplaySource, SourceChunk } from '../source.ts'
import type { JournalEntry } from './journal.ts'
import type { ProgressMeter } from './progress.ts'
import { createRateLimit, RateLimiter } from './rate-limiter.ts'
import { namesFields, toReplayFilter, type WhereFindings } from './record-filter.ts'
import type { ReplayOptions, ResolvedReplayOptions } from './replay-options.ts'
import { markLosses } from './split-worker.ts'
import type { SplitResult } from './thread-messages.ts'

/** The partitions share this many bytes of batches that have been read but not delivered. */
const BUFFER_BYTES = 128 * 1024 * 1024
const SLICE_BYTES_MAX = 16 * 1024 * 1024
const DELIVERY_MAX = { recordCount: 8192, bytes: 1024 * 1024 }

/** Yields a partition's records by batch, and the result of each split after its records. */
type PartitionReader = AsyncGenerator<MergedRecord[] | SplitResult, void, undefined>

interface Cursor {
  readonly key: string
  /** Decides between equal timestamps. */
  readonly rank: number
  readonly reader: PartitionReader
  /** In reverse order. */
  records: MergedRecord[]
}

export interface MergedRun {
  readonly options: ReplayOptions
  readonly resolved: ResolvedReplayOptions
  readonly meter: ProgressMeter
  /** Those of the last finished split. */
  readonly positions: JournalEntry['positions']
  finish(entry: JournalEntry): void
}

/** @param splits the unfinished ones, in the order of the manifest. */
export async function readMerged(splits: readonly ReplaySplit[], sink: MergingSink, run: MergedRun): Promise<void> {
  const positions = { ...run.positions }
  const splitsByKey = Map.groupBy(splits, ({ topic, partition }) => topicPartitionKey(topic, partition))
  const readPartition = partitionReaders(run, splitsByKey.size, sink.tracksKeys)
  /** The cursor with the next record is last. */
  const queue: Cursor[] = []
  let pending: MergedRecord[] = []
  let pendingBytes = 0
  const deliver = async (): Promise<void> => {
    const records = pending
    pending = []
    pendingBytes = 0
    await sink.merged(records)
  }
  const refill = async (cursor: Cursor): Promise<void> => {
    while (cursor.records.length === 0) {
      const { value } = await cursor.reader.next()
      if (value === undefined) return
      if (Array.isArray(value)) {
        cursor.records = value.filter(({ record }) => record.offset >= (positions[cursor.key] ?? 0)).reverse()
        continue
      }
      await deliver()
      const sinkState = await sink.splitDone?.(splitsByKey.get(cursor.key)!.find(({ id }) => id === value.splitId)!)
      run.finish({ ...value, sinkState, positions: { ...positions } })
    }
    enqueue(queue, cursor)
  }
  for (const [rank, [key, partitionSplits]] of [...splitsByKey].entries())
    await refill({ key, rank, reader: readPartition(partitionSplits), records: [] })
  for (let cursor = queue.pop(); cursor !== undefined; cursor = queue.pop()) {
    const next = cursor.records.pop()!
    positions[cursor.key] = next.record.offset + 1
    pendingBytes += next.record.value?.length ?? 0
    if (pending.push(next) >= DELIVERY_MAX.recordCount || pendingBytes >= DELIVERY_MAX.bytes) await deliver()
    if (cursor.records.length > 0) enqueue(queue, cursor)
    else await refill(cursor)
  }
}

function enqueue(queue: Cursor[], cursor: Cursor): void {
  const { timestamp } = cursor.records.at(-1)!.record
  let [low, high] = [0, queue.length]
  while (low < high) {
    const middle = (low + high) >> 1
    const other = queue[middle]!
    if ((other.records.at(-1)!.record.timestamp - timestamp || other.rank - cursor.rank) > 0) low = middle + 1
    else high = middle
  }
  queue.splice(low, 0, cursor)
}

function partitionReaders(
  { options, resolved, meter }: MergedRun,
  partitionCount: number,
  tracksKeys: boolean,
): (splits: readonly ReplaySplit[]) => PartitionReader {
  const { filter = {}, signal, decode = true } = options
  const { readPolicy, bytesPerSecondMax } = resolved
  const sliceBytes = Math.max(PREFETCH_BYTES.min, Math.min(SLICE_BYTES_MAX, BUFFER_BYTES / partitionCount))
  const source = inSlices(options.source, sliceBytes)
  const prefetchBytes = Math.min(readPolicy.prefetchBytes, sliceBytes)
  const limiter = bytesPerSecondMax === null ? null : new RateLimiter(createRateLimit(bytesPerSecondMax))
  const loader = new SchemaLoader(options.source, options.schemaRegistry, signal)
  const { where, whereAny, headers, ...selection } = filter
  if (tracksKeys) delete selection.fromTimestampMs
  return async function* (splits) {
    const decoder = new ReplayDecoder(loader, namesFields(filter))
    const findings: WhereFindings = { absentFields: undefined }
    const keyFilter = toReplayFilter(selection, undefined, decode ? decoder : NO_DECODER)
    const matches = toReplayFilter({ where, whereAny, headers }, findings, decode ? decoder : NO_DECODER)?.where
    for (const split of splits) {
      const gaps: ReplayGap[] = []
      const onGap = (gap: ReplayGap): void => void gaps.push(gap)
      const { fromTimestampMs = -Infinity, ...end } = split.period ?? {}
      const startMs = Math.max(fromTimestampMs, filter.fromTimestampMs ?? -Infinity)
      const reader = readSplit(source, tracksKeys ? { ...split, period: end } : split, {
        ...readPolicy,
        prefetchBytes,
        filter: keyFilter,
        signal,
        onGap,
      })
      let excludedCount = 0
      const counts = () => {
        const { recordCount, filteredCount, missingCount, bytes: readBytes } = reader.stats
        const filtered = { recordCount: recordCount - excludedCount, filteredCount: filteredCount + excludedCount }
        return { ...filtered, rejectedCount: 0, missingCount, readBytes }
      }
      decoder.beginSplit(split)
      for await (const batch of reader) {
        const records: MergedRecord[] = []
        await decoder.forEach(batch, (record) => {
          const isExcluded = record.timestamp < startMs || matches?.(record) === false
          if (isExcluded) excludedCount++
          records.push({ record, split, isExcluded })
        })
        await limiter?.pace(batch.sizeBytes, signal)
        throwIfAborted(signal)
        meter.recordProgress(split.id, counts(), reader.stats.position)
        yield records
      }
      yield {
        splitId: split.id,
        ...counts(),
        gaps,
        file: null,
        rejects: null,
        misfits: markLosses(decoder.misfits, filter, false),
        absentWhereFields: findings.absentFields,
        incomparableWhereFields: findings.incomparableFields,
        trail: encodeTrail(reader.trail),
      }
    }
  }
}

/** Ends each read after `sliceBytes`, so that a partition holds no stream or file while it waits for its turn. */
function inSlices(source: ReplaySource, sliceBytes: number): ReplaySource {
  return {
    ...source,
    async *read(split, options) {
      for (let { fromOffset } = options, bytes = sliceBytes; bytes >= sliceBytes && fromOffset < split.endOffset;) {
        const chunks: SourceChunk[] = []
        bytes = 0
        for await (const chunk of source.read(split, { ...options, fromOffset })) {
          chunks.push(chunk)
          bytes += chunk.bytes.length
          if (bytes >= sliceBytes && chunk.nextOffset > fromOffset) break
        }
        fromOffset = chunks.at(-1)?.nextOffset ?? fromOffset
        yield* chunks
      }
    },
  }
}
