/** Sends plain (unbatched) records to their partition leaders, which build the batches. Nothing is retried. */
import { types } from 'node:util'
import {
  fromErrorDetail,
  isStratalogError,
  ProduceService,
  partitionForKey,
  StratalogError,
  stratalog,
  unitHint,
} from '@stratalog/proto'
import { durabilityName } from '../admin/admin-messages.ts'
import { checkRequest } from '../admin/admin-option-names.ts'
import type { CallOptions, PlainAck, PlainProduce, PlainRecord } from '../admin/admin-types.ts'
import { type BrokerAddress, formatAddress } from '../connection/address.ts'
import type { RpcCaller } from './rpc-caller.ts'

const { Acks } = stratalog.v1

/** The records for one partition, by their indexes in the request. */
interface PartitionRecords {
  readonly broker: BrokerAddress
  readonly partition: number
  readonly indexes: number[]
}

/**
 * Sends the records, and returns one acknowledgement for each, in the order of the request.
 *
 * Rejects if the topic's metadata cannot be fetched, or with the first call's error if the calls to all leaders fail.
 * If only some calls fail, their errors are in the acknowledgements.
 */
export async function producePlain(
  client: RpcCaller,
  request: PlainProduce,
  options: CallOptions,
): Promise<PlainAck[]> {
  const { topic, records } = request
  const requestAcks = request.acks === 'leader' ? Acks.ACKS_LEADER : Acks.ACKS_ALL
  checkRequest('produceRecords', request)
  for (const record of records) checkRecord(topic, record)
  const messages = records.map(toRecord)
  const acks = new Array<PlainAck>(records.length)
  const parts = await groupByPartition(client, request, options)
  const errors = await Promise.all(
    parts.map(async ({ broker, partition, indexes }) => {
      const message = {
        topic,
        partition,
        acks: requestAcks,
        records: indexes.map((index) => messages[index]!),
      }
      let callError: StratalogError | null = null
      try {
        const response = await client.call(ProduceService.produceRecords, message, { ...options, broker })
        for (const [position, ack] of response.acks.entries()) acks[indexes[position]!] = toAck(topic, ack)
      } catch (error) {
        if (!isStratalogError(error)) throw error
        callError = error
        const failed: PlainAck = { partition, error, offset: null, timestamp: 0, durability: 'memory' }
        for (const index of indexes) acks[index] = failed
      }
      if (indexes.some((index) => acks[index]!.error !== null)) await client.metadata.refresh([topic]).catch(() => {})
      return callError
    }),
  )
  const [first = null] = errors
  if (first !== null && errors.every((error) => error !== null)) throw first
  return acks
}

/**
 * Validates a record. An undefined value is rejected, because a tombstone must be an explicit null.
 * Errors: INVALID_RECORD, INVALID_TIMESTAMP, INVALID_CONFIG.
 */
function checkRecord(topic: string, record: PlainRecord): void {
  checkRequest('a record of produceRecords', record)
  for (const header of record.headers ?? []) checkRequest('a header of produceRecords', header)
  const hint = unitHint(record.timestamp ?? 0)
  if (hint !== null)
    throw new StratalogError('INVALID_TIMESTAMP', `timestamp ${record.timestamp} is not in ms`, { topic, hint })
  if (record.value !== undefined) return
  const text = `a record for topic ${topic} has no value; a tombstone is \`value: null\``
  throw new StratalogError('INVALID_RECORD', text, { topic, metadata: { field: 'value' } })
}

async function groupByPartition(
  client: RpcCaller,
  request: PlainProduce,
  options: CallOptions,
): Promise<PartitionRecords[]> {
  const { topic, partition, records } = request
  const { partitions } = await client.metadata.topic(topic, options)
  const keylessPartition = Math.floor(Math.random() * partitions.length)
  const parts = new Map<string, PartitionRecords>()
  for (const [index, { key }] of records.entries()) {
    const partitionIndex =
      partition ?? (key === null || key === undefined ? keylessPartition : partitionForKey(key, partitions.length))
    const broker = await client.metadata.leader(topic, partitionIndex, options)
    const name = `${formatAddress(broker)} ${partitionIndex}`
    const part = parts.get(name) ?? { broker, partition: partitionIndex, indexes: [] }
    part.indexes.push(index)
    parts.set(name, part)
  }
  return [...parts.values()]
}

function toRecord({ key, value, headers = [], timestamp = 0 }: PlainRecord): stratalog.v1.Record.$Properties {
  const headerMessages = headers.map((header) => ({ key: header.key, value: toBytes(header.value, 'header') }))
  return {
    key: toBytes(key ?? null, 'key'),
    value: toBytes(value, 'value'),
    headers: headerMessages,
    timestampMs: timestamp,
  }
}

/** Errors: INVALID_RECORD, because protobufjs would turn any other value into arbitrary bytes. */
function toBytes(value: Uint8Array | string | null, field: string): Uint8Array | null {
  if (typeof value === 'string') return Buffer.from(value)
  if (value === null || value === undefined || types.isUint8Array(value)) return value
  const text = `the ${field} of a record is of type ${typeof value}; a string, a Uint8Array or null is needed`
  throw new StratalogError('INVALID_RECORD', text, { metadata: { field } })
}

function toAck(topic: string, ack: stratalog.v1.RecordAck): PlainAck {
  return {
    partition: ack.partition,
    error: ack.error ? fromErrorDetail(ack.error, { topic }) : null,
    offset: ack.error || ack.offset < 0 ? null : ack.offset,
    timestamp: ack.timestampMs,
    durability: durabilityName(ack.durability),
  }
}
