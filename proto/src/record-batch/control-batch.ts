/**
 * Encodes and decodes the control batches that Raft writes to a partition's log. Consumers never see them. Transaction
 * markers are in transaction-marker.ts.
 *
 * A control batch holds one record, with its type in the key. Stratalog writes Kafka's LEADER_CHANGE and KRAFT_VOTERS,
 * which Kafka's DumpLogSegments prints. The extra data for Raft's joint consensus is in tagged fields, which other
 * readers skip. RECORDS_DELETED is Stratalog's own: it notifies a partition's replicas that the oldest records are
 * deleted. Batches are built without offset and leader epoch, which the log assigns.
 * Source: Kafka LeaderChangeMessage.json, VotersRecord.json; docs/log-format.md "Control records".
 */
import { ControlRecordType } from './control-record-type.ts'
import { CorruptMessageError } from './corrupt-message-error.ts'
import { readInt64, writeInt64 } from './int64.ts'
import type { LogRecord } from './record.ts'
import { RecordBatchBuilder } from './record-batch-builder.ts'
import { VarintReader, writeUnsignedVarint } from './varint.ts'

/** An optional field, identified by its tag. Readers that do not know the tag skip the field. */
interface TaggedField {
  readonly tag: number
  readonly bytes: Uint8Array
}

/**
 * The subset of Kafka's "flexible version" encoding that control records need. A string or array of length N stores
 * N + 1 as its length. Source: KIP-482.
 */
class FlexibleWriter {
  readonly #parts: Uint8Array[] = []

  int16(value: number): void {
    const part = Buffer.allocUnsafe(2)
    part.writeInt16BE(value)
    this.#parts.push(part)
  }

  int32(value: number): void {
    const part = Buffer.allocUnsafe(4)
    part.writeInt32BE(value)
    this.#parts.push(part)
  }

  int64(value: number): void {
    const part = Buffer.allocUnsafe(8)
    writeInt64(part, 0, value)
    this.#parts.push(part)
  }

  unsignedVarint(value: number): void {
    const part = Buffer.allocUnsafe(5)
    this.#parts.push(part.subarray(0, writeUnsignedVarint(part, 0, value)))
  }

  bytes(value: Uint8Array): void {
    this.#parts.push(value)
  }

  /** @param fields in ascending order of tag. */
  taggedFields(fields: readonly TaggedField[]): void {
    this.unsignedVarint(fields.length)
    for (const { tag, bytes } of fields) {
      this.unsignedVarint(tag)
      this.unsignedVarint(bytes.length)
      this.bytes(bytes)
    }
  }

  finish(): Buffer {
    return Buffer.concat(this.#parts)
  }
}

/** Reads fields in order. Its methods throw CORRUPT_MESSAGE for a field that runs past the end of the buffer. */
class FlexibleReader {
  readonly #reader: VarintReader

  constructor(buffer: Buffer) {
    this.#reader = new VarintReader(buffer, 0, buffer.length)
  }

  int16(): number {
    return this.bytes(2).readInt16BE()
  }

  int32(): number {
    return this.bytes(4).readInt32BE()
  }

  int64(fieldName: string): number {
    return readInt64(this.bytes(8), 0, fieldName)
  }

  /** Reads `length` bytes, and returns a view of the buffer instead of a copy. */
  bytes(length: number): Buffer {
    const { buffer, position, end } = this.#reader
    if (length > end - position) throw new CorruptMessageError('control record is truncated', position)
    this.#reader.position = position + length
    return buffer.subarray(position, position + length)
  }

  compactString(): string {
    const length = this.#reader.readUnsignedVarint() - 1
    if (length < 0) throw new CorruptMessageError('string is null', this.#reader.position)
    return this.bytes(length).toString('utf8')
  }

  /** Reads an array. Rejects a count above the remaining bytes, because every element takes at least one byte. */
  array<Element>(readElement: () => Element): Element[] {
    const count = this.#reader.readUnsignedVarint() - 1
    this.#checkCount(count)
    const elements: Element[] = []
    for (let index = 0; index < count; index++) elements.push(readElement())
    return elements
  }

  taggedFields(): TaggedField[] {
    const count = this.#reader.readUnsignedVarint()
    this.#checkCount(count)
    const fields: TaggedField[] = []
    for (let index = 0; index < count; index++) {
      const tag = this.#reader.readUnsignedVarint()
      fields.push({ tag, bytes: this.bytes(this.#reader.readUnsignedVarint()) })
    }
    return fields
  }

  expectEnd(): void {
    const { position, end } = this.#reader
    if (position !== end) throw new CorruptMessageError(`${end - position} bytes after the control record`, position)
  }

  #checkCount(count: number): void {
    const { position, end } = this.#reader
    if (count < 0 || count > end - position) throw new CorruptMessageError(`${count} elements`, position)
  }
}

/** The first entry of a leader's term. */
export interface LeaderChange {
  /** The leader's broker id: a non-negative int32. */
  readonly leaderId: number
  readonly voterIds: readonly number[]
  /** The voters that granted their vote to the leader; may be empty. */
  readonly grantingVoterIds?: readonly number[]
}

/** The voter set that applies from this entry on. During joint consensus, `outgoingVoterIds` applies as well. */
export interface Voters {
  readonly voterIds: readonly number[]
  /** The previous voters; not empty only in joint consensus. */
  readonly outgoingVoterIds?: readonly number[]
  readonly learnerIds?: readonly number[]
  /** Outgoing voters that become learners when joint consensus ends. */
  readonly nextLearnerIds?: readonly number[]
  /** Whether the leader ends joint consensus by itself. Default false. */
  readonly autoLeave?: boolean
  /** Opaque bytes from the proposer, returned unchanged. Default none. */
  readonly context?: Uint8Array | null
}

/** A control record that, once it is committed, deletes the oldest records of the partition. */
export interface RecordsDeleted {
  /** First remaining offset. */
  readonly beforeOffset: number
  /** The base offset of the batch that contains `beforeOffset`. Earlier batches are no longer needed. */
  readonly batchOffset: number
}

/** A decoded control record. Other types are identified only by their number. */
export type ControlRecord =
  | ({ readonly kind: 'leader-change' } & Required<LeaderChange>)
  | ({ readonly kind: 'voters' } & Required<Voters>)
  | ({ readonly kind: 'records-deleted' } & RecordsDeleted)
  | { readonly kind: 'other'; readonly type: number }

const KEY_VERSION = 0
const VALUE_VERSION = 0
/** Stratalog's tagged fields of VotersRecord, far above the numbers that Kafka assigns. */
const Tag = {
  outgoingVoters: 10_000,
  learners: 10_001,
  nextLearners: 10_002,
  autoLeave: 10_003,
  context: 10_004,
} as const
const DIRECTORY_ID_BYTES = 16

/** @param change.timestamp ms since the epoch. */
export function encodeLeaderChange(change: LeaderChange & { readonly timestamp: number }): Buffer {
  const value = new FlexibleWriter()
  value.int16(VALUE_VERSION)
  value.int32(change.leaderId)
  writeIds(value, change.voterIds)
  writeIds(value, change.grantingVoterIds ?? [])
  value.taggedFields([])
  return controlBatch(ControlRecordType.leaderChange, value.finish(), change.timestamp)
}

/** @param voters.timestamp ms since the epoch. */
export function encodeVoters(voters: Voters & { readonly timestamp: number }): Buffer {
  const value = new FlexibleWriter()
  value.int16(VALUE_VERSION)
  value.unsignedVarint(voters.voterIds.length + 1)
  for (const voterId of voters.voterIds) writeVoter(value, voterId)
  value.taggedFields(voterTags(voters))
  return controlBatch(ControlRecordType.kraftVoters, value.finish(), voters.timestamp)
}

/** @param deletion.timestamp ms since the epoch. */
export function encodeRecordsDeleted(deletion: RecordsDeleted & { readonly timestamp: number }): Buffer {
  const value = new FlexibleWriter()
  value.int16(VALUE_VERSION)
  value.int64(deletion.beforeOffset)
  value.int64(deletion.batchOffset)
  value.taggedFields([])
  return controlBatch(ControlRecordType.recordsDeleted, value.finish(), deletion.timestamp)
}

/** Errors: CORRUPT_MESSAGE. */
export function decodeControlRecord(record: Pick<LogRecord, 'key' | 'value'>): ControlRecord {
  const { key, value } = record
  if (key === null || key.length < 4) throw new CorruptMessageError('control record has no type', 0)
  const keyVersion = key.readInt16BE(0)
  if (keyVersion < 0) throw new CorruptMessageError(`control record key version is ${keyVersion}`, 0)
  const type = key.readInt16BE(2)
  const read = READERS.get(type)
  if (read === undefined) return { kind: 'other', type }
  if (value === null) throw new CorruptMessageError('control record has no value', 0)
  const reader = new FlexibleReader(value)
  const decoded = read(reader, reader.int16())
  reader.expectEnd()
  return decoded
}

const READERS: ReadonlyMap<number, (reader: FlexibleReader, version: number) => ControlRecord> = new Map([
  [ControlRecordType.leaderChange, readLeaderChange],
  [ControlRecordType.kraftVoters, readVoters],
  [ControlRecordType.recordsDeleted, readRecordsDeleted],
])

function controlBatch(type: number, value: Buffer, timestamp: number): Buffer {
  const key = Buffer.alloc(4)
  key.writeInt16BE(KEY_VERSION, 0)
  key.writeInt16BE(type, 2)
  const builder = new RecordBatchBuilder({ initialBytes: 128 + value.length })
  builder.append({ key, value, timestamp })
  return builder.buildSync({ control: true })
}

/** Writes a voter's id. Kafka's other voter fields (directory id, endpoints and versions) are left empty. */
function writeVoter(writer: FlexibleWriter, voterId: number): void {
  writer.int32(voterId)
  writer.bytes(Buffer.alloc(DIRECTORY_ID_BYTES))
  writer.unsignedVarint(1)
  writer.int16(0)
  writer.int16(0)
  writer.taggedFields([])
  writer.taggedFields([])
}

function readVoter(reader: FlexibleReader): number {
  const voterId = reader.int32()
  reader.bytes(DIRECTORY_ID_BYTES)
  reader.array(() => {
    reader.compactString()
    reader.compactString()
    reader.int16()
    reader.taggedFields()
  })
  reader.int16()
  reader.int16()
  reader.taggedFields()
  reader.taggedFields()
  return voterId
}

function voterTags(voters: Voters): TaggedField[] {
  const { outgoingVoterIds = [], learnerIds = [], nextLearnerIds = [], autoLeave = false, context = null } = voters
  const fields: TaggedField[] = []
  if (outgoingVoterIds.length > 0) fields.push({ tag: Tag.outgoingVoters, bytes: encodeIds(outgoingVoterIds) })
  if (learnerIds.length > 0) fields.push({ tag: Tag.learners, bytes: encodeIds(learnerIds) })
  if (nextLearnerIds.length > 0) fields.push({ tag: Tag.nextLearners, bytes: encodeIds(nextLearnerIds) })
  if (autoLeave) fields.push({ tag: Tag.autoLeave, bytes: Buffer.from([1]) })
  if (context !== null) fields.push({ tag: Tag.context, bytes: context })
  return fields
}

function readVoters(reader: FlexibleReader, version: number): ControlRecord {
  if (version !== 0) throw new CorruptMessageError(`voters record version is ${version}`, 0)
  const voterIds = reader.array(() => readVoter(reader))
  const fields = new Map(reader.taggedFields().map(({ tag, bytes }) => [tag, bytes]))
  return {
    kind: 'voters',
    voterIds,
    outgoingVoterIds: decodeIds(fields.get(Tag.outgoingVoters)),
    learnerIds: decodeIds(fields.get(Tag.learners)),
    nextLearnerIds: decodeIds(fields.get(Tag.nextLearners)),
    autoLeave: fields.get(Tag.autoLeave)?.[0] === 1,
    context: fields.get(Tag.context) ?? null,
  }
}

function readRecordsDeleted(reader: FlexibleReader, version: number): ControlRecord {
  if (version !== 0) throw new CorruptMessageError(`deletion record version is ${version}`, 0)
  const beforeOffset = reader.int64('before offset')
  const batchOffset = reader.int64('batch offset')
  if (batchOffset < 0 || batchOffset > beforeOffset) {
    throw new CorruptMessageError(
      `batch offset ${batchOffset} is not between 0 and the deletion offset ${beforeOffset}`,
      0,
    )
  }
  reader.taggedFields()
  return { kind: 'records-deleted', beforeOffset, batchOffset }
}

/** Reads a LEADER_CHANGE record. Version 1 adds the voters' directory ids, which are skipped. */
function readLeaderChange(reader: FlexibleReader, version: number): ControlRecord {
  if (version !== 0 && version !== 1) throw new CorruptMessageError(`leader change version is ${version}`, 0)
  const readId = (): number => {
    const id = reader.int32()
    if (version === 1) reader.bytes(DIRECTORY_ID_BYTES)
    reader.taggedFields()
    return id
  }
  const leaderId = reader.int32()
  const voterIds = reader.array(readId)
  const grantingVoterIds = reader.array(readId)
  reader.taggedFields()
  return { kind: 'leader-change', leaderId, voterIds, grantingVoterIds }
}

function writeIds(writer: FlexibleWriter, ids: readonly number[]): void {
  writer.unsignedVarint(ids.length + 1)
  for (const id of ids) {
    writer.int32(id)
    writer.taggedFields([])
  }
}

function encodeIds(ids: readonly number[]): Buffer {
  const writer = new FlexibleWriter()
  for (const id of ids) writer.int32(id)
  return writer.finish()
}

function decodeIds(bytes: Uint8Array | undefined): number[] {
  if (bytes === undefined) return []
  if (bytes.length % 4 !== 0)
    throw new CorruptMessageError(`voter id list has ${bytes.length} bytes, not a multiple of 4`, 0)
  const reader = new FlexibleReader(Buffer.from(bytes))
  return Array.from({ length: bytes.length / 4 }, () => reader.int32())
}
