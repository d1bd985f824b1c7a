/**
 * Added partitions move keys. A key's last record in its old partition stays there, and looks current once the new
 * partition has lost the key's records, through compaction of a tombstone or through retention. The log does not show
 * which keys this concerns.
 */
import type { Client } from '@stratalog/client'
import type { SourceSchemas } from './replay/schemas/source-schemas.ts'

/** Completes a sentence about a topic with such keys, from which records were removed. */
export const MOVED_KEYS_TEXT =
  'keys have moved to other partitions or changed their schema, and records were removed, so deleted keys and old values may be current again'

/** Whether partitions were added to the topic. Errors: those of a metadata request. */
export async function hasMovedKeys({ metadata }: Client, topic: string, signal?: AbortSignal): Promise<boolean> {
  await metadata.refresh([topic], { signal })
  return (await metadata.topic(topic, { signal })).configs['keys.moved'] === 'true'
}

/** Whether a key may have several encodings. Compaction compares bytes, so a tombstone removes only one of them. */
export async function hasKeySchemaVersions(
  schemas: SourceSchemas | null | undefined,
  topic: string,
  signal?: AbortSignal,
): Promise<boolean> {
  return new Set(await schemas?.idsOf?.(`${topic}-key`, signal)).size > 1
}
