/** Derives the id of a replay manifest (the plan of which offsets a replay reads) from the manifest's content. */
import { createHash } from 'node:crypto'
import type { ReplayManifest, ReplaySplit } from './manifest.ts'

/** Hashes the manifest's offset ranges and splits (units of work) to 32 hexadecimal digits; see `ReplayManifest.id`. */
export function manifestId({ topics, splits }: Pick<ReplayManifest, 'topics' | 'splits'>): string {
  const ranges = topics.map(({ topic, topicId, partitions }) => [
    topic,
    topicId,
    partitions.map(({ partition, startOffset, endOffset }) => [partition, startOffset, endOffset]),
  ])
  const content = JSON.stringify([ranges, splits.map(boundsOf)])
  return createHash('sha256').update(content).digest('hex').slice(0, 32)
}

/** The start of the period is omitted, so that a start such as `7d` ago gives the same id until it selects other offsets. */
function boundsOf({ id, topicId, period }: ReplaySplit): unknown[] {
  return period?.toTimestampMs === undefined ? [id, topicId] : [id, topicId, period.toTimestampMs]
}
