/**
 * The metadata schema of release 0.1.0. It rejects any log record or key-value row that does not match exactly.
 *
 * Do not change this schema. If a test fails here, the broker has written a newer format before the cluster's feature
 * level allows that format.
 */
import * as v from '@badrap/valita'
import { encodeMetadataRecord } from '../metadata/metadata-codec.ts'
import type { MetadataRecord } from '../metadata/metadata-records.ts'
import type { StoreOperation } from '../storage/key-value-store.ts'

const text = v.string()
const count = v.number()
const replica = v.object({ brokerId: count, generation: count })
const replicas = v.array(replica)
const partition = v.object({
  partition: count,
  replicas,
  target: replicas.nullable(),
  moved: v.boolean(),
  retiredGeneration: count,
  lineage: v.object({ partition: count, offset: count }).nullable(),
  fork: v.object({ topicId: text, partition: count, endOffset: count }).nullable(),
})
const partitions = v.array(partition)
const configs = v.record(text)
const partitionId = { topicId: text, partition: count }
const result = v.record(v.union(text, v.number(), v.boolean()))
const brokerFields = {
  brokerId: count,
  host: text,
  port: count,
  rack: text,
  peerHost: text,
  peerPort: count,
  directoryId: text,
  run: text,
  formerRuns: v.array(text),
  storageLost: v.boolean(),
}

const record = v.union(
  v.object({ type: v.literal('cluster-founded'), clusterId: text, controllers: replicas, featureLevel: v.literal(1) }),
  v.object({ type: v.literal('controllers-changed'), controllers: replicas }),
  v.object({ type: v.literal('topic-created'), name: text, topicId: text, partitions, configs }),
  v.object({ type: v.literal('topic-deleted'), topicId: text }),
  v.object({ type: v.literal('topic-config-changed'), topicId: text, set: configs, unset: v.array(text) }),
  v.object({ type: v.literal('partitions-added'), topicId: text, partitions }),
  v.object({ type: v.literal('producer-ids-allocated'), nextProducerId: count }),
  v.object({ type: v.literal('broker-registered'), ...brokerFields }),
  v.object({ type: v.literal('broker-drained'), brokerId: count, drained: v.boolean() }),
  v.object({ type: v.literal('broker-decommissioned'), brokerId: count, decommissioning: v.boolean() }),
  v.object({ type: v.literal('broker-removed'), brokerId: count }),
  v.object({ type: v.literal('partition-reassigned'), ...partitionId, target: replicas }),
  v.object({ type: v.literal('reassignment-completed'), ...partitionId }),
  v.object({ type: v.literal('reassignment-cancelled'), ...partitionId }),
  v.object({ type: v.literal('replica-renewed'), ...partitionId, brokerId: count, generation: count }),
  v.object({ type: v.literal('command-executed'), commandId: text, result }),
)

const rowSchemas: ReadonlyArray<readonly [prefix: string, schema: v.Type<unknown>]> = [
  ['meta/applied', v.object({ metadataOffset: count })],
  ['meta/cluster', v.object({ clusterId: text, featureLevel: v.literal(1), controllers: replicas })],
  ['meta/producer-ids', v.object({ nextProducerId: count })],
  ['meta/topic/', v.object({ name: text, topicId: text, partitions, configs })],
  [
    'meta/broker/',
    v.object({ ...brokerFields, metadataGeneration: count, isDrained: v.boolean(), isDecommissioning: v.boolean() }),
  ],
  ['meta/removed/', v.object({ brokerId: count, metadataGeneration: count, directoryIds: v.array(text) })],
  ['meta/command/', v.object({ serial: count, commandId: text, result })],
]

/** Throws if release 0.1.0 could not read the records or rows of a metadata change. */
export function assertReadableByFirstRelease(
  records: readonly MetadataRecord[],
  operations: readonly StoreOperation[],
): void {
  for (const each of records) {
    check(`the record ${each.type}`, record, encodeMetadataRecord(each).toString('utf8', 1))
  }
  for (const operation of operations) {
    if (operation.kind !== 'put') continue
    const schema = rowSchemas.find(([prefix]) => operation.key.startsWith(prefix))?.[1]
    if (schema === undefined || operation.value[0] !== 2) {
      throw new Error(`release 0.1.0 does not know the row ${operation.key}`)
    }
    check(`the row ${operation.key}`, schema, operation.value.toString('utf8', 1))
  }
}

function check(what: string, schema: v.Type<unknown>, json: string): void {
  const parsed = schema.try(JSON.parse(json))
  if (!parsed.ok) throw new Error(`release 0.1.0 cannot read ${what}: ${parsed.message}`)
}
