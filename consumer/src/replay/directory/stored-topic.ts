/** Reads a topic's partition count and settings from the replica of the metadata log that every data directory has. */
import { join } from 'node:path'
import { decodeBatchSync } from '@stratalog/proto/records'
import type { SourceSettings } from '../source.ts'
import { listSegments } from './partition-files.ts'
import { withFile } from './segment-handle.ts'
import { scanSegment } from './segment-scan.ts'

export interface StoredTopic extends SourceSettings {
  readonly partitionCount: number
}

/** The fields of the broker's metadata records that matter here. */
interface MetadataRecord {
  readonly type: string
  readonly topicId?: string
  readonly partitions?: readonly { readonly partition: number }[]
  readonly configs?: Record<string, string>
  readonly set?: Record<string, string>
  readonly unset?: readonly string[]
  readonly intent?: { readonly settings: Record<string, string> | null }
}

const DEFAULTS_PREFIX = 'topic.defaults.'
const SCAN = { position: 0, expectedOffset: null, endOffset: Infinity, chunkBytes: 1 << 20, minEpoch: null }

/** Returns null if the log does not have the topic, as in a copy of only the partitions' directories. */
export async function readStoredTopic(dataDirectory: string, topicId: string): Promise<StoredTopic | null> {
  const configs: Record<string, string> = {}
  const dynamicSettings: Record<string, string> = {}
  let startupSettings: Record<string, string> = {}
  let partitionCount = 0
  const apply = (record: MetadataRecord): void => {
    if (record.topicId !== undefined && record.topicId !== topicId) return
    const settings = record.topicId === undefined ? dynamicSettings : configs
    Object.assign(settings, record.configs, record.set)
    for (const key of record.unset ?? []) delete settings[key]
    startupSettings = record.intent?.settings ?? startupSettings
    if (record.type === 'topic-created' || record.type === 'partitions-added')
      partitionCount = record.partitions!.at(-1)!.partition + 1
  }
  for (const segment of await listSegments(join(dataDirectory, 'metadata', '__cluster_metadata-0'))) {
    await withFile(segment, async (file) => {
      for await (const step of scanSegment(file, { ...SCAN, epochAt: () => null })) {
        if (step.kind !== 'batches') return
        for (const { position } of step.batches.filter(({ header }) => !header.control)) {
          decodeBatchSync(step.bytes, position).forEach(({ value }) => {
            // A version byte precedes the JSON.
            if (value?.includes(topicId) || value?.includes(DEFAULTS_PREFIX))
              apply(JSON.parse(value.toString('utf8', 1)))
          })
        }
      }
    })
  }
  const defaults = Object.entries({ ...startupSettings, ...dynamicSettings })
    .filter(([key]) => key.startsWith(DEFAULTS_PREFIX))
    .map(([key, value]) => [key.slice(DEFAULTS_PREFIX.length), value])
  return partitionCount === 0 ? null : { partitionCount, configs, inheritedConfigs: Object.fromEntries(defaults) }
}
