/** Fuzz targets for the records of the replicated state machines, and for their rows in the key-value store. */
import type { FuzzTarget } from '@stratalog/proto/fuzzing'
import { decodeRecord, encodeRecord } from '../../coordinator/consumer-groups/record-codec.ts'
import { GroupRecordError } from '../../coordinator/consumer-groups/record-error.ts'
import { decodeRow, encodeRow } from '../../coordinator/group-host/group-rows.ts'
import {
  decodeTransactionRecord,
  encodeTransactionRecord,
  TransactionRecordError,
} from '../../coordinator/transactions/transaction-codec.ts'
import { decodeMetadataRecord, encodeMetadataRecord } from '../../metadata/metadata-codec.ts'
import { MetadataError } from '../../metadata/metadata-error.ts'
import { type MetadataRecord, newPartition } from '../../metadata/metadata-records.ts'
import { StoreError } from '../../storage/key-value-store.ts'
import { sealValue, unsealValue } from '../../storage/level-store.ts'

const TOPIC_ID = 'ab'.repeat(16)

const METADATA_RECORDS: readonly MetadataRecord[] = [
  {
    type: 'topic-created',
    name: 'orders',
    topicId: TOPIC_ID,
    partitions: [newPartition(0, [1, 2]), newPartition(1, [2, 1])],
    configs: { 'retention.ms': '1000' },
  },
  { type: 'topic-config-changed', topicId: TOPIC_ID, set: { a: 'b' }, unset: ['c'] },
  { type: 'topic-retained', topicId: TOPIC_ID, deletedAtMs: 1_000, expiresAtMs: 2_000 },
  { type: 'retained-replicas-reclaimed', topicId: TOPIC_ID, brokerId: 1 },
  { type: 'topic-undeleted', topicId: TOPIC_ID, name: 'restored', partitions: [newPartition(0, [1, 2])] },
  { type: 'broker-fenced', brokerId: 2, controllerCount: 3 },
  {
    type: 'partition-recovered',
    topicId: TOPIC_ID,
    partition: 0,
    recovery: {
      replica: { brokerId: 1, generation: 1 },
      sourceGeneration: 0,
      endOffset: 7,
      leaderEpoch: 9,
      isPending: true,
    },
  },
  { type: 'producer-ids-allocated', nextProducerId: 1_000 },
  { type: 'broker-host-named', brokerId: 1, hostName: 'node-a' },
  {
    type: 'broker-configured',
    brokerId: 1,
    profile: { settings: { a: '1' }, controllerIds: [1], disk: '/d', bucket: 's3://b' },
  },
  { type: 'cluster-intent-changed', intent: { controllerCount: 3, spreadsControllers: true, settings: { a: '1' } } },
  {
    type: 'intent-changed',
    topicId: 'a'.repeat(32),
    partitionIds: [0],
    intent: { replicationFactor: 3, placement: 'manual' },
  },
  { type: 'sites-changed', sites: { active: 'A', switch: { to: 'B', phase: 'copying' } } },
  { type: 'standbys-changed', topicId: 'a'.repeat(32), partition: 0, standbys: [{ brokerId: 4, generation: 1 }] },
  { type: 'broker-drained', brokerId: 1, drained: true },
  { type: 'command-executed', commandId: 'c1', result: { topicId: TOPIC_ID } },
]

const metadataRecords: FuzzTarget = {
  name: 'state/metadata-record',
  samples: () => METADATA_RECORDS.map(encodeMetadataRecord),
  parse: (input) => decodeMetadataRecord(input, 'a record'),
  isRefusal: (error) => error instanceof MetadataError,
}

const groupRecords: FuzzTarget = {
  name: 'state/group-record',
  samples: () => {
    const group = { groupId: 'g' }
    const value = { offset: 5, leaderEpoch: 1, metadata: 'm', committedAtMs: 7 }
    const records = [
      encodeRecord({ type: 'offset', ...group, topicId: TOPIC_ID, partition: 3, value }),
      encodeRecord({
        type: 'target',
        ...group,
        memberId: 'm',
        value: { partitions: new Map([[TOPIC_ID, [0, 1, 5]]]) },
      }),
      encodeRecord({ type: 'checkpoint-begin', checkpointId: 3 }),
    ]
    return records.map(({ key, value: bytes }) => encodeRow({ key, value: bytes ?? Buffer.alloc(0) }))
  },
  parse: (input) => {
    if (input.length < 4 || input.readUInt32BE(0) > input.length - 4) return
    const { key, value } = decodeRow(input)
    decodeRecord(key, value.length === 0 ? null : value)
  },
  isRefusal: (error) => error instanceof GroupRecordError,
  repair: (input) => {
    if (input.length >= 4) input.writeUInt32BE(input.readUInt32BE(0) % (input.length - 3), 0)
    return input
  },
}

const producerKey = encodeTransactionRecord({ type: 'producer', producerId: 5, value: null }).key

const transactionRecords: FuzzTarget = {
  name: 'state/transaction-record',
  samples: () => {
    const participants = [{ kind: 'partition', topicId: TOPIC_ID, partition: 3 } as const]
    const aliasFields = { alias: { producerId: 5, producerEpoch: 2, sequences: { a: 7 } }, renewedFrom: null }
    const registration = { transactionalId: 'ledger', firstEpoch: 2, joined: participants, ...aliasFields }
    const value = {
      principal: 'User:ann',
      timeoutMs: 10_000,
      producerEpoch: 8,
      committedEpoch: 7,
      abandonedEpoch: null,
      commits: [{ producerEpoch: 7, decidedAtMs: 5, participants }],
      successorId: null,
      registration,
    }
    return [encodeTransactionRecord({ type: 'producer', producerId: 5, value }).value!]
  },
  parse: (input) => decodeTransactionRecord(producerKey, input),
  isRefusal: (error) => error instanceof TransactionRecordError,
}

const storedValues: FuzzTarget = {
  name: 'state/stored-value',
  samples: () => [sealValue('key', Buffer.from('{"version":1}'))],
  parse: (input) => unsealValue('store', 'key', input),
  isRefusal: (error) => error instanceof StoreError && error.code === 'STORE_VALUE_CORRUPT',
}

export const recordTargets: readonly FuzzTarget[] = [metadataRecords, groupRecords, transactionRecords, storedValues]
