/**
 * Encodes the metadata log's records, and the rows of the stored metadata image, as a version byte and UTF-8 JSON.
 *
 * JSON is used because records are few and people read them when debugging. The version byte is needed because records
 * are kept indefinitely. A reader rejects unknown content, because skipping it would lose information.
 */

import * as v from '@badrap/valita'
import type { BrokerProfile } from '../config/shared-settings.ts'
import { MetadataError } from './metadata-error.ts'
import type { TopicImage } from './metadata-image.ts'
import type {
  ClusterIntent,
  CommandResult,
  MetadataRecord,
  PartitionRecord,
  PartitionRecovery,
  Sites,
} from './metadata-records.ts'
import { securityRecordSchema } from './security-schema.ts'
import { topicOriginSchema } from './topic-origin.ts'

/** The only version that any release has written. */
const METADATA_VERSION = 2

/** The schema of an integer from `min` to `max`, both inclusive. */
export function wholeNumber(min: number, max: number = Number.MAX_SAFE_INTEGER): v.Type<number> {
  return v.number().assert((value) => Number.isSafeInteger(value) && value >= min && value <= max, 'out of range')
}

/** The schema of an array with at least `countMin` items. */
export function list<Item>(item: v.Type<Item>, countMin = 0): v.Type<readonly Item[]> {
  return v
    .array(item)
    .map((items): readonly Item[] => items)
    .assert((items) => items.length >= countMin, 'too few')
}

const text = v.string()
const count = wholeNumber(0)
const topicId = text.assert((value) => /^[0-9a-f]{32}$/.test(value), 'not a topic id')
const stringMap = v.record(text)
const origin = topicOriginSchema.optional()
const brokerId = wholeNumber(0, 0xffff)
const port = wholeNumber(0, 0xffff)
/** The brokers to which dynamic settings apply: one broker id, or all. */
export const settingsScopeSchema: v.Type<number | 'all'> = v.union(brokerId, v.literal('all'))
const partitionFields = { topicId, partition: count }

export const replicaSchema: v.Type<PartitionRecord['replicas'][number]> = v.object({
  brokerId,
  generation: wholeNumber(0, 0x7fff),
})
const replicas = list(replicaSchema, 1)

const recovery: v.Type<PartitionRecovery> = v.object({
  replica: replicaSchema,
  sourceGeneration: count.nullable(),
  endOffset: count,
  leaderEpoch: wholeNumber(0, 2 ** 31 - 1),
  isPending: v.boolean(),
})

const intentFields = {
  replicationFactor: count.optional(),
  placement: v.union(v.literal('spread'), v.literal('manual')).optional(),
}

export const clusterIntentSchema: v.Type<ClusterIntent> = v.object({
  controllerCount: wholeNumber(1),
  spreadsControllers: v.boolean(),
  settings: stringMap.nullable(),
})

export const profileSchema: v.Type<BrokerProfile> = v.object({
  settings: stringMap,
  controllerIds: list(brokerId),
  disk: text,
  bucket: text,
  foundsAlone: v.boolean().optional(),
})

/** The stored format has the fields `lineage` and `fork`, which are always null. */
const partitions: v.Type<readonly PartitionRecord[]> = list(
  v
    .object({
      partition: count,
      replicas,
      target: replicas.nullable(),
      standbys: replicas.optional(),
      approvedBrokerIds: list(brokerId).optional(),
      moved: v.boolean(),
      retiredGeneration: wholeNumber(-1),
      wantedReplicaCount: count.optional(),
      recovery: recovery.optional(),
      ...intentFields,
      lineage: v.null(),
      fork: v.null(),
    })
    .map(({ lineage: _, fork: __, ...partition }) => partition),
)

function storedPartitions(records: readonly PartitionRecord[]): readonly object[] {
  return records.map((partition) => ({ ...partition, lineage: null, fork: null }))
}

/** A topic as stored in a row and sent between brokers. */
export const topicSchema: v.Type<TopicImage> = v
  .object({ name: text, topicId: text, partitions, configs: stringMap, originalName: text.optional(), origin })
  .map(({ configs, ...topic }) => ({ ...topic, configs: new Map(Object.entries(configs)) }))

/** Converts a topic to the form that {@link topicSchema} reads. */
export function topicRow({ name, topicId, partitions, configs, originalName, origin }: TopicImage): object {
  return {
    name,
    topicId,
    partitions: storedPartitions(partitions),
    configs: Object.fromEntries(configs),
    originalName,
    origin,
  }
}

export const sitesSchema: v.Type<Sites> = v.object({
  active: text.nullable(),
  switch: v
    .object({ to: text, phase: v.union(v.literal('copying'), v.literal('moving'), v.literal('controllers')) })
    .nullable(),
})

/** The result of a command. */
export const resultSchema: v.Type<CommandResult> = v.record(v.union(text, v.number(), v.boolean()))

const recordSchema: v.Type<MetadataRecord> = v.union(
  v.object({
    type: v.literal('cluster-founded'),
    clusterId: text.assert((value) => value !== ''),
    controllers: replicas,
    featureLevel: count,
  }),
  v.object({ type: v.literal('feature-level-raised'), featureLevel: count }),
  v.object({ type: v.literal('controllers-changed'), controllers: replicas }),
  v.object({ type: v.literal('topic-created'), name: text, topicId, partitions, configs: stringMap, origin }),
  v.object({ type: v.literal('topic-deleted'), topicId }),
  v.object({ type: v.literal('topic-retained'), topicId, deletedAtMs: count, expiresAtMs: count }),
  v.object({ type: v.literal('retained-replicas-reclaimed'), topicId, brokerId }),
  v.object({ type: v.literal('topic-undeleted'), topicId, name: text, partitions }),
  v.object({ type: v.literal('topic-config-changed'), topicId, set: stringMap, unset: list(text) }),
  v.object({ type: v.literal('partitions-added'), topicId, partitions }),
  v.object({ type: v.literal('producer-ids-allocated'), nextProducerId: count }),
  v.object({
    type: v.literal('broker-registered'),
    brokerId,
    host: text,
    port,
    rack: text,
    site: text.optional(),
    peerHost: text,
    peerPort: port,
    directoryId: text,
    run: text,
    formerRuns: list(text),
    storageLost: v.boolean(),
  }),
  v.object({ type: v.literal('broker-host-named'), brokerId, hostName: text }),
  v.object({ type: v.literal('broker-configured'), brokerId, profile: profileSchema }),
  v.object({ type: v.literal('cluster-intent-changed'), intent: clusterIntentSchema }),
  v.object({ type: v.literal('intent-changed'), topicId, partitionIds: list(count), intent: v.object(intentFields) }),
  v.object({ type: v.literal('broker-drained'), brokerId, drained: v.boolean() }),
  v.object({ type: v.literal('broker-decommissioned'), brokerId, decommissioning: v.boolean() }),
  v.object({ type: v.literal('broker-removed'), brokerId }),
  v.object({ type: v.literal('partition-reassigned'), ...partitionFields, target: replicas }),
  v.object({ type: v.literal('sites-changed'), sites: sitesSchema }),
  v.object({ type: v.literal('standbys-changed'), ...partitionFields, standbys: list(replicaSchema) }),
  v.object({ type: v.literal('promotion-approved'), ...partitionFields }),
  v.object({ type: v.literal('reassignment-completed'), ...partitionFields, isInterim: v.boolean().optional() }),
  v.object({ type: v.literal('reassignment-cancelled'), ...partitionFields }),
  v.object({ type: v.literal('replica-renewed'), ...partitionFields, brokerId, generation: wholeNumber(0, 0x7fff) }),
  v.object({ type: v.literal('broker-fenced'), brokerId, controllerCount: count }),
  v.object({ type: v.literal('partition-recovered'), ...partitionFields, recovery }),
  v.object({ type: v.literal('recovery-completed') }),
  v.object({ type: v.literal('replica-count-accepted'), topicId }),
  v.object({ type: v.literal('balancing-requested') }),
  v.object({ type: v.literal('balancing-completed') }),
  v.object({ type: v.literal('balancing-paused'), paused: v.boolean() }),
  v.object({ type: v.literal('balancing-excluded'), ...partitionFields }),
  v.object({
    type: v.literal('broker-settings-changed'),
    broker: settingsScopeSchema,
    set: stringMap,
    unset: list(text),
  }),
  securityRecordSchema,
  v.object({ type: v.literal('command-executed'), commandId: text, result: resultSchema }),
)

export function encodeMetadataRecord(record: MetadataRecord): Buffer {
  return encodeVersioned(
    'partitions' in record ? { ...record, partitions: storedPartitions(record.partitions) } : record,
  )
}

/**
 * Decodes a record of the metadata log. Errors: MetadataError.
 * @param where the record's location, for the error message.
 */
export function decodeMetadataRecord(bytes: Buffer, where: string): MetadataRecord {
  return decodeVersioned(bytes, recordSchema, where)
}

/** Encodes any value with this release's version byte. */
export function encodeVersioned(value: unknown): Buffer {
  return Buffer.concat([Buffer.of(METADATA_VERSION), Buffer.from(JSON.stringify(value))])
}

/** Reads what {@link encodeVersioned} wrote. Errors: MetadataError. */
export function decodeVersioned<Value>(bytes: Buffer, schema: v.Type<Value>, where: string): Value {
  const version = bytes[0] ?? 0
  if (version !== METADATA_VERSION) {
    const code = version > METADATA_VERSION ? 'METADATA_TOO_NEW' : 'METADATA_CORRUPT'
    throw new MetadataError(code, `${where} has version ${version}; this release reads version ${METADATA_VERSION}`)
  }
  let value: unknown
  try {
    value = JSON.parse(bytes.toString('utf8', 1))
  } catch (cause) {
    throw new MetadataError('METADATA_CORRUPT', `${where} is not JSON`, { cause })
  }
  const parsed = schema.try(value)
  if (parsed.ok) return parsed.value
  const issue = parsed.issues[0]
  if (issue?.path.length === 1 && issue.path[0] === 'type') {
    throw new MetadataError('METADATA_TOO_NEW', `${where} is of a type that this release does not know`)
  }
  throw new MetadataError('METADATA_CORRUPT', `${where} is invalid: ${parsed.message}`)
}
