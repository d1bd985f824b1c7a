/**
 * Accumulates the runs of an export that is appended to. The totals have a fixed size per partition, so the checkpoint
 * does not grow with the number of runs.
 */
import { topicPartitionKey } from '@stratalog/proto'
import { decodeTrail, encodeTrail, joinTrails } from '../ancestry/trail.ts'
import { plannedPartitions, type ReplayTopic } from '../manifest.ts'
import type { CopiedRange } from './check-ancestry.ts'
import { describeLosses, type ExportPartition, type ExportTotals, type ReplaySummary } from './summary.ts'

const LISTED_LOSS_COUNT_MAX = 100

/** The totals before an export's first run. */
export function emptyTotals(from: string, startedAtMs: number): ExportTotals {
  const counts = { runCount: 0, recordCount: 0, fileCount: 0, fileBytes: 0, lossCount: 0 }
  return { from, startedAtMs, ...counts, isComplete: true, losses: [], partitions: [] }
}

/**
 * @param planned the topics of the run's manifest.
 * @param copied the run's finished splits, in offset order.
 */
export function addRun(
  totals: ExportTotals,
  run: ReplaySummary,
  planned: readonly ReplayTopic[] = [],
  copied: readonly CopiedRange[] = [],
): ExportTotals {
  const ranges = plannedPartitions({ topics: planned })
  const stableEnds = new Map(ranges.map((each) => [topicPartitionKey(each.topic, each.partition), each.stableEnd]))
  const partitions = partitionsByKey(totals)
  const trails = new Map([...partitions].map(([key, { trail }]) => [key, decodeTrail(trail)]))
  for (const { topic, partition, trail } of copied) {
    const key = topicPartitionKey(topic, partition)
    trails.set(key, joinTrails(trails.get(key) ?? null, trail))
  }
  const topicIds = new Map(run.topics.map(({ topic, topicId }) => [topic, topicId]))
  const controlStarts = new Map(
    run.gaps
      .filter(({ cause }) => cause === 'control')
      .map((gap) => [`${topicPartitionKey(gap.topic, gap.partition)}@${gap.endOffset}`, gap.startOffset]),
  )
  for (const { topic, partition, startOffset, endOffset, recordCount } of run.partitions) {
    const key = topicPartitionKey(topic, partition)
    const before = partitions.get(key)
    let visibleEnd = endOffset
    while (controlStarts.has(`${key}@${visibleEnd}`)) visibleEnd = controlStarts.get(`${key}@${visibleEnd}`)!
    const stableEnd = Math.max(before?.stableEnd ?? 0, stableEnds.get(key) ?? 0)
    const trail = trails.get(key) ?? null
    partitions.set(key, {
      topic,
      topicId: topicIds.get(topic)!,
      partition,
      startOffset: before?.startOffset ?? startOffset,
      endOffset,
      visibleEnd: visibleEnd === startOffset ? (before?.visibleEnd ?? startOffset) : visibleEnd,
      ...(stableEnd > endOffset && { stableEnd }),
      ...(trail !== null && { trail: encodeTrail(trail) }),
      recordCount: (before?.recordCount ?? 0) + recordCount,
    })
  }
  const losses = describeLosses(run)
  return {
    ...totals,
    runCount: totals.runCount + 1,
    recordCount: totals.recordCount + run.recordCount,
    fileCount: totals.fileCount + run.files.length,
    fileBytes: totals.fileBytes + run.fileBytes,
    isComplete: totals.isComplete && run.isComplete,
    lossCount: totals.lossCount + losses.length,
    losses: [...totals.losses, ...losses].slice(0, LISTED_LOSS_COUNT_MAX),
    partitions: [...partitions.values()],
  }
}

/** The keys are those of `topicPartitionKey`. */
export function partitionsByKey({ partitions }: ExportTotals): Map<string, ExportPartition> {
  return new Map(partitions.map((each) => [topicPartitionKey(each.topic, each.partition), each]))
}

/** Validates totals that were read from a checkpoint. */
export function isExportTotals(value: unknown): value is ExportTotals {
  const { from, startedAtMs, runCount, recordCount, fileCount, fileBytes, lossCount, losses, partitions } = (value ??
    {}) as ExportTotals
  return (
    typeof from === 'string' &&
    [startedAtMs, runCount, recordCount, fileCount, fileBytes, lossCount].every(Number.isSafeInteger) &&
    Array.isArray(losses) &&
    Array.isArray(partitions) &&
    partitions.every(isExportPartition)
  )
}

function isExportPartition(value: unknown): boolean {
  const {
    topic,
    topicId,
    partition,
    startOffset,
    endOffset,
    visibleEnd,
    stableEnd = 0,
    recordCount,
  } = (value ?? {}) as ExportPartition
  return (
    typeof topic === 'string' &&
    typeof topicId === 'string' &&
    [partition, startOffset, endOffset, visibleEnd, stableEnd, recordCount].every(Number.isSafeInteger)
  )
}
