/** Reads the schema registry from a data directory, if the broker has a replica of the registry's partition. */
import { isStratalogError, SCHEMAS_TOPIC } from '@stratalog/proto'
import { wholeSplit } from '../manifest.ts'
import { readSplit } from '../read-split.ts'
import { type SourceSchemas, storedSchemas } from '../schemas/source-schemas.ts'
import type { ReplaySource, SourceCallOptions } from '../source.ts'

/** Returns the committed schemas; null without a replica. Errors: those of reading the partition. */
export async function directorySchemas(
  source: ReplaySource,
  { signal }: SourceCallOptions,
): Promise<SourceSchemas | null> {
  const found = await source.topic(SCHEMAS_TOPIC).catch((error: unknown) => {
    if (isStratalogError(error, 'UNKNOWN_TOPIC_OR_PARTITION')) return null
    throw error
  })
  if (found === null) return null
  const { decodeEntry, RegistryState } = await import('@stratalog/registry/state')
  const [bounds] = await source.bounds([{ topic: SCHEMAS_TOPIC, partition: 0 }])
  const { logStartOffset: startOffset, visibleEnd: endOffset } = bounds!
  const split = wholeSplit({ topic: SCHEMAS_TOPIC, topicId: found.topicId, partition: 0, startOffset, endOffset })
  const state = new RegistryState()
  for await (const batch of readSplit(source, split, { signal })) {
    for (const { key, value } of batch) state.apply(decodeEntry(key, value))
  }
  return storedSchemas(state)
}
