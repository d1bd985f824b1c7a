/**
 * Added partitions move keys. A key's last record in its old partition stays there, and looks current once the new
 * partition has lost the key's records, through compaction of a tombstone or through retention. The log does not show
 * which keys this concerns.
 */
import type { Client } from '@stratalog/client'

/** Completes a sentence about a topic with such keys, from which records were removed. */
export const MOVED_KEYS_TEXT =
  'keys have moved to other partitions, and records were removed, so deleted keys and old values may be current again'

/** Whether partitions were added to the topic. Errors: those of a metadata request. */
export async function hasMovedKeys({ metadata }: Client, topic: string, signal?: AbortSignal): Promise<boolean> {
  await metadata.refresh([topic], { signal })
  return (await metadata.topic(topic, { signal })).configs['keys.moved'] === 'true'
}
