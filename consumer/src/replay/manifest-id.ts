/** Derives the id of a replay manifest (the plan of which offsets a replay reads) from the manifest's content. */
import { createHash } from 'node:crypto'
import type { ReplayManifest } from './manifest.ts'

/** Hashes the manifest's offset ranges and splits (units of work) to 32 hexadecimal digits; see `ReplayManifest.id`. */
export function manifestId({ topics, splits }: Pick<ReplayManifest, 'topics' | 'splits'>): string {
  const ranges = topics.map(({ topic, topicId, partitions }) => [
    topic,
    topicId,
    partitions.map(({ partition, startOffset, endOffset }) => [partition, startOffset, endOffset]),
  ])
  const content = JSON.stringify([ranges, splits.map(({ id, topicId }) => [id, topicId])])
  return createHash('sha256').update(content).digest('hex').slice(0, 32)
}
