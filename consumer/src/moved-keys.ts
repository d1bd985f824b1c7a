/**
 * Added partitions move keys. A key's last record in its old partition stays there, and looks current once the new
 * partition has lost the key's records, through compaction of a tombstone or through retention. The log does not show
 * which keys this concerns.
 */
import type { Client } from '@stratalog/client'
import { partitionForKey } from '@stratalog/proto'
import { decodeBatchSync } from '@stratalog/proto/records'
import { wholeSplit } from './replay/manifest.ts'
import type { SourceSchemas } from './replay/schemas/source-schemas.ts'
import type { ReplaySource } from './replay/source.ts'

/** Completes a sentence about a topic with such keys, from which records were removed. */
export const MOVED_KEYS_TEXT =
  'keys have moved to other partitions or changed their schema, and records were removed, so deleted keys and old values may be current again'

/** Whether partitions were added to the topic. Errors: those of a metadata request. */
export async function hasMovedKeys({ metadata }: Client, topic: string, signal?: AbortSignal): Promise<boolean> {
  await metadata.refresh([topic], { signal })
  return (await metadata.topic(topic, { signal })).configs['keys.moved'] === 'true'
}

/**
 * Like {@link hasMovedKeys}, for any source. Below feature level 6 there is no `keys.moved`, so the records decide: a
 * topic has grown if it has misplaced keys, but none in its last partition, where they would show another partitioner.
 * Errors: the source's.
 * @param configs the topic's effective settings, as far as the source knows them.
 */
export async function hasMovedKeysIn(
  source: ReplaySource,
  topic: string,
  configs: Readonly<Record<string, string>>,
  signal?: AbortSignal,
): Promise<boolean> {
  if (configs['keys.moved'] !== undefined) return configs['keys.moved'] === 'true'
  const { topicId, partitions } = await source.topic(topic, { signal })
  const count = Math.max(...partitions) + 1
  if (count < 2) return false
  for (const partition of partitions.toSorted((a, b) => b - a)) {
    const [bounds] = await source.bounds([{ topic, partition }], { signal })
    const range = { topic, topicId, partition, startOffset: bounds!.logStartOffset, endOffset: bounds!.visibleEnd }
    if (range.startOffset >= range.endOffset) continue
    const options = { fromOffset: range.startOffset, skipCorrupt: true, prefetchBytes: 1024 * 1024, signal }
    for await (const { bytes, batches } of source.read(wholeSplit(range), options))
      for (const { position } of batches)
        for (const { key } of decodeBatchSync(bytes, position))
          if (key !== null && partitionForKey(key, count) !== partition) return partition < count - 1
  }
  return false
}

/** Whether each key of a topic with these settings has a current value. */
export function hasCurrentValues(configs: Readonly<Record<string, string>>): boolean {
  return configs['cleanup.policy']?.includes('compact') || configs['table.mode'] === 'upsert'
}

/** Whether a key may have several encodings. Compaction compares bytes, so a tombstone removes only one of them. */
export async function hasKeySchemaVersions(
  schemas: SourceSchemas | null | undefined,
  topic: string,
  signal?: AbortSignal,
): Promise<boolean> {
  return new Set(await schemas?.idsOf?.(`${topic}-key`, signal)).size > 1
}
