/**
 * The topic that stores the schema registry, in one partition. The controller creates it for the first change of the
 * registry; clients cannot create, change, write or delete it.
 */
import { OFFSETS_TOPIC_CONFIGS } from './offsets-topic.ts'

export { SCHEMAS_TOPIC } from '@stratalog/proto'

/**
 * Segments roll daily, so that compaction soon removes the text of permanently deleted schemas. Tombstones must outlast
 * a load of the registry, whatever the brokers' default is.
 */
export const SCHEMAS_TOPIC_CONFIGS: Readonly<Record<string, string>> = {
  ...OFFSETS_TOPIC_CONFIGS,
  'cleanup.policy': 'compact',
  'segment.ms': String(24 * 3_600_000),
  'delete.retention.ms': String(24 * 3_600_000),
}
