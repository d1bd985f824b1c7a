/** Converts requests for keys to and from the protobuf messages that gRPC clients and peers use. */

import { bufferOf, type KeyIndexStatus, stratalog } from '@stratalog/proto'
import type { PeerRequestType } from '../../peer/peer-requests.ts'
import { invalidField } from '../invalid-field.ts'
import { DURABILITY, durabilityOf, toLogRecord, toPlainRecord } from '../plain-records/record-messages.ts'
import { protobufCodec } from '../protobuf-codec.ts'
import { HISTORY_RECORDS_MAX, type KeyRequest, type KeyResponse } from './key-request.ts'

const v1 = stratalog.v1

/** Errors: INVALID_REQUEST. */
export function keyRequestOf(operation: Partial<stratalog.v1.KeyOperation>): KeyRequest {
  const { get, history, append, leaderEpoch, topicId, partition } = operation
  const message = get ?? history ?? append
  if (!message) throw invalidField('request', 'an operation must have one of get, history and append')
  const target = {
    topic: message.topic,
    key: bufferOf(message.key),
    leaderEpoch: leaderEpoch ?? undefined,
    topicId: topicId?.length ? bufferOf(topicId).toString('hex') : undefined,
    partition: partition ?? undefined,
  }
  if (get) return { kind: 'get', ...target }
  if (history) {
    const { fromVersion, maxRecords } = history
    return { kind: 'history', ...target, fromVersion, countMax: maxRecords || HISTORY_RECORDS_MAX }
  }
  const { records, ifVersion, ifPresent, producer } = append!
  const condition = ifVersion ?? (ifPresent === null ? null : ifPresent ? 'present' : 'absent')
  return { kind: 'append', ...target, records, condition, producer }
}

function operationMessage(request: KeyRequest): stratalog.v1.KeyOperation.$Properties {
  const { topic, key } = request
  if (request.kind === 'get') return { get: { topic, key } }
  if (request.kind === 'history')
    return { history: { topic, key, fromVersion: request.fromVersion, maxRecords: request.countMax } }
  const { records, condition, producer } = request
  const conditionField =
    typeof condition === 'string' ? { ifPresent: condition === 'present' } : { ifVersion: condition }
  const topicId = Buffer.from(request.topicId ?? '', 'hex')
  return { topicId, append: { topic, key, records: [...records], producer, ...conditionField } }
}

export function responseMessage(response: KeyResponse): stratalog.v1.KeyResponse.$Properties {
  const { partition, records, version, nextVersion, completeFrom, written } = response
  return {
    partition,
    records: records.map(toPlainRecord),
    version: version === 'absent' ? null : version,
    nextVersion,
    completeFrom: completeFrom || null,
    baseOffset: written?.baseOffset ?? null,
    durability: written && DURABILITY[written.durability],
    duplicate: written?.duplicate || null,
  }
}

function responseOf(message: stratalog.v1.KeyResponse): KeyResponse {
  const { partition, records, version, nextVersion, completeFrom, baseOffset, duplicate } = message
  const durability = durabilityOf(message.durability)
  const written = durability && { baseOffset, durability, duplicate }
  return {
    partition,
    records: records.map(toLogRecord),
    version: version ?? 'absent',
    nextVersion,
    completeFrom,
    written,
  }
}

/** Forwards an authorized request to its leader. */
export const KEY_OPERATION: PeerRequestType<KeyRequest, KeyResponse> = {
  kind: 'key-operation',
  timeoutMs: 35_000,
  request: protobufCodec(v1.KeyOperation, operationMessage, keyRequestOf),
  response: protobufCodec(v1.KeyResponse, responseMessage, responseOf),
}

/** Returns the indexes of the partitions that a broker leads, for a topic id. */
export const KEY_INDEX_STATUS: PeerRequestType<string, readonly KeyIndexStatus[]> = {
  kind: 'key-index-status',
  timeoutMs: 3000,
  request: { encode: (topicId) => Buffer.from(topicId), decode: (bytes) => bytes.toString() },
  response: protobufCodec(
    v1.DescribeKeyIndexResponse,
    (partitions) => ({ partitions: [...partitions] }),
    (message) => message.partitions as KeyIndexStatus[],
  ),
}
