/** Checks by content that a source still has the records that a replay has written, before the replay adds others. */
import { mapConcurrently, type TopicPartition, topicPartitionKey } from '@stratalog/proto'
import { compareLog } from '../ancestry/compare-log.ts'
import { sourceLog } from '../ancestry/source-log.ts'
import { decodeTrail, type Trail } from '../ancestry/trail.ts'
import { logDiverged } from '../errors.ts'
import { plannedPartitions, type ReplayManifest } from '../manifest.ts'
import type { ReplaySource } from '../source.ts'
import type { ExportTotals } from './summary.ts'
import type { SplitResult } from './thread-messages.ts'

/** A range of a partition that was read without interruption, or whose parts are known to come from the same log. */
export interface CopiedRange extends TopicPartition {
  readonly topicId: string
  readonly trail: Trail
}

/** Returns the finished splits in the manifest's order, except those that an earlier release has finished. */
export function copiedSplits({ splits }: ReplayManifest, results: readonly SplitResult[]): CopiedRange[] {
  const trails = new Map(results.map(({ splitId, trail }) => [splitId, trail]))
  return splits.flatMap((split) => copiedRange(split, trails.get(split.id)))
}

/** Returns what the earlier runs of an export, and the finished splits of this one, have read of its partitions. */
export function copiedRanges(
  earlier: ExportTotals | undefined,
  manifest: ReplayManifest,
  results: readonly SplitResult[],
): CopiedRange[] {
  const exported = (earlier?.partitions ?? []).flatMap((each) => copiedRange(each, each.trail))
  return [...inPartitions(exported, plannedPartitions(manifest)), ...copiedSplits(manifest, results)]
}

export function inPartitions(ranges: readonly CopiedRange[], partitions: readonly TopicPartition[]): CopiedRange[] {
  const keys = new Set(partitions.map(keyOf))
  return ranges.filter((range) => keys.has(keyOf(range)))
}

/** Errors: OFFSET_OUT_OF_RANGE with the reason `rewritten`; those of the source. */
export async function checkAncestry(
  source: ReplaySource,
  ranges: readonly CopiedRange[],
  signal: AbortSignal | undefined,
): Promise<void> {
  if (ranges.length === 0) return
  const partitions = [...new Map(ranges.map(({ trail: _, ...each }) => [keyOf(each), each])).values()]
  const bounds = await source.bounds(partitions, { signal })
  const boundsByKey = new Map(partitions.map((each, index) => [keyOf(each), bounds[index]!]))
  await mapConcurrently(ranges, async ({ trail, ...partition }) => {
    const {
      logStartOffset: startOffset,
      visibleEnd,
      stableEnd: endOffset = visibleEnd,
    } = boundsByKey.get(keyOf(partition))!
    const { differsAt } = await compareLog(sourceLog(source, { ...partition, startOffset, endOffset }, signal), trail)
    if (differsAt !== null) throw logDiverged(partition, differsAt)
  })
}

function copiedRange({ topic, topicId, partition }: Omit<CopiedRange, 'trail'>, text: unknown): CopiedRange[] {
  const trail = decodeTrail(text)
  return trail === null ? [] : [{ topic, topicId, partition, trail }]
}

function keyOf({ topic, partition }: TopicPartition): string {
  return topicPartitionKey(topic, partition)
}
