/** Joins the parts of an append's plan, and checks that a given plan continues an export. */
import { type TopicPartition, topicPartitionKey } from '@stratalog/proto'
import { plannedPartitions, type ReplayManifest, type ReplayPartition, type ReplayTopic } from '../manifest.ts'
import { manifestId } from '../manifest-id.ts'
import { cannotAppend, checkTopics } from './append-errors.ts'
import type { ExistingExport } from './existing-export.ts'
import { partitionsByKey } from './export-totals.ts'

export type PlanPart = Pick<ReplayManifest, 'topics' | 'splits'>

/** Extends a manifest backwards. Precondition: in each partition, every part ends where the next one starts. */
export function prependParts(parts: readonly PlanPart[], manifest: ReplayManifest): ReplayManifest {
  const all = [...parts, manifest]
  const byName = new Map<string, { topic: ReplayTopic; ranges: Map<number, ReplayPartition> }>()
  for (const topic of all.flatMap((part) => part.topics)) {
    const ranges = byName.get(topic.topic)?.ranges ?? new Map<number, ReplayPartition>()
    for (const range of topic.partitions) ranges.set(range.partition, joinRanges(ranges.get(range.partition), range))
    byName.set(topic.topic, { topic, ranges })
  }
  const topics = [...byName.values()]
    .map(({ topic, ranges }) => ({
      ...topic,
      partitions: [...ranges.values()].sort((a, b) => a.partition - b.partition),
    }))
    .sort((a, b) => (a.topic < b.topic ? -1 : 1))
  // The sort is stable, so each partition's splits stay in offset order.
  const splits = all.flatMap((part) => part.splits).sort(comparePartitions)
  return { ...manifest, id: manifestId({ topics, splits }), topics, splits }
}

/** Errors: CHECKPOINT_MISMATCH if running the manifest would duplicate or omit records; those of `checkTopics`. */
export function checkContinuesExport(existing: ExistingExport, manifest: ReplayManifest): void {
  checkTopics(existing, manifest.topics)
  const hint = 'Create the plan for this directory again, or append without a plan.'
  const exported = partitionsByKey(existing.finished)
  const interrupted = existing.interrupted?.manifest
  const starts = startsOf(manifest)
  for (const [key, start] of starts) {
    const { endOffset: end = start.startOffset, stableEnd = end } = exported.get(key) ?? {}
    if (start.startOffset >= end && start.startOffset <= stableEnd) continue
    const reason = `the plan starts at offset ${start.startOffset} of ${start.topic}-${start.partition}, but the export ends at ${end}`
    throw cannotAppend(existing, reason, hint)
  }
  if (interrupted === undefined) return
  const splitIds = new Set(manifest.splits.map(({ id }) => id))
  const isIncluded =
    interrupted.splits.every(({ id }) => splitIds.has(id)) &&
    [...startsOf(interrupted)].every(([key, { startOffset }]) => starts.get(key)?.startOffset === startOffset)
  if (!isIncluded) throw cannotAppend(existing, 'its last run was interrupted, and the plan does not include it', hint)
}

function startsOf(part: PlanPart): Map<string, TopicPartition & { readonly startOffset: number }> {
  return new Map(plannedPartitions(part).map((each) => [topicPartitionKey(each.topic, each.partition), each]))
}

function joinRanges(first: ReplayPartition | undefined, second: ReplayPartition): ReplayPartition {
  if (first === undefined) return second
  const lastEpoch = first.leaderEpochs.at(-1)?.leaderEpoch
  return {
    ...second,
    startOffset: first.startOffset,
    leaderEpochs: [...first.leaderEpochs, ...second.leaderEpochs.filter((each) => each.leaderEpoch !== lastEpoch)],
    bytes: first.bytes + second.bytes,
  }
}

function comparePartitions(a: TopicPartition, b: TopicPartition): number {
  if (a.topic === b.topic) return a.partition - b.partition
  return a.topic < b.topic ? -1 : 1
}
