/** Encodes stored records of `__consumer_offsets` as Kafka's group coordinator writes them. */
import { type Draft, KafkaWriter, type MessageType } from '@stratalog/kafka'
import { GroupMetadataKey, GroupMetadataValue, OffsetCommitKey, OffsetCommitValue } from '@stratalog/kafka/records'
import { type ClassicValue, NO_BYTES } from '../../coordinator/classic-groups/classic-value.ts'
import { isConversion } from '../../coordinator/classic-groups/conversions.ts'
import type { CoordinatorRecord } from '../../coordinator/consumer-groups/group-records.ts'
import { kafkaOffsetOf } from '../../coordinator/consumer-groups/kafka-offsets.ts'
import type { EncodedRecord } from '../../coordinator/consumer-groups/record-codec.ts'

/** Record types, which are stored in the first two bytes of a key. */
const OFFSET_COMMIT_TYPE = 1
const GROUP_METADATA_TYPE = 2
/** The last version without tagged fields, which every lag monitor can read. */
const VALUE_VERSION = 3

/** A tombstone that changes nothing, because the empty group id never has members. */
export const NO_OP_RECORD: EncodedRecord = { key: groupKey(''), value: null }

/**
 * Converts a stored record to Kafka's format. Offsets that an open transaction has staged are not converted, because
 * the transaction rewrites them as ordinary offsets when it commits.
 *
 * @param topic for an offset commit, the name of the topic that it is for; null if that is unknown.
 * @param timestampMs the timestamp of the stored record.
 * @returns null for records that Kafka clients do not receive.
 */
export function kafkaRecordOf(
  record: CoordinatorRecord,
  topic: string | null,
  timestampMs: number,
): EncodedRecord | null {
  if (record.type === 'offset' && topic !== null) return offsetRecord(record, topic)
  if (record.type !== 'group') return null
  const { groupId, value } = record
  // A group that leaves the classic protocol gets a tombstone at that conversion, but not at later rebalances, because
  // some lag monitors forget a group's offsets at each tombstone.
  if (value === null || isConversion(value)) return { key: groupKey(groupId), value: null }
  return value.classic === undefined ? null : { key: groupKey(groupId), value: groupValue(value.classic, timestampMs) }
}

/**
 * Formats a client's host in Java's notation, as Kafka does.
 * @param address host and port.
 */
export function hostOf(address: string): string {
  return `/${address.replace(/:\d+$/, '')}`
}

function offsetRecord(record: Extract<CoordinatorRecord, { type: 'offset' }>, topic: string): EncodedRecord {
  const { groupId: group, partition, value } = record
  const key = encode(OFFSET_COMMIT_TYPE, OffsetCommitKey, 0, { group, topic, partition })
  if (value === null) return { key, value: null }
  const { leaderEpoch, metadata, committedAtMs: commitTimestamp } = value
  const commit = { offset: kafkaOffsetOf(value), leaderEpoch, metadata, commitTimestamp }
  return { key, value: encode(VALUE_VERSION, OffsetCommitValue, VALUE_VERSION, commit) }
}

function groupKey(group: string): Buffer {
  return encode(GROUP_METADATA_TYPE, GroupMetadataKey, 0, { group })
}

function groupValue(
  { protocolType, generation, protocol, leaderId, members }: ClassicValue,
  timestampMs: number,
): Buffer {
  return encode(VALUE_VERSION, GroupMetadataValue, VALUE_VERSION, {
    protocolType,
    generation,
    protocol,
    leader: leaderId,
    currentStateTimestamp: timestampMs,
    members: members.map((member) => ({
      memberId: member.memberId,
      groupInstanceId: member.instanceId,
      clientId: member.clientId,
      clientHost: hostOf(member.address),
      rebalanceTimeout: member.rebalanceTimeoutMs,
      sessionTimeout: member.sessionTimeoutMs,
      subscription: member.protocols.find(({ name }) => name === protocol)?.metadata ?? NO_BYTES,
      assignment: member.assignment,
    })),
  })
}

/** Encodes a message after a two-byte prefix, which is the record type for a key and the version for a value. */
function encode<Message>(prefix: number, type: MessageType<Message>, version: number, message: Draft<Message>): Buffer {
  const writer = new KafkaWriter()
  writer.int16(prefix)
  type.write(writer, version, message)
  return Buffer.concat(writer.finish())
}
