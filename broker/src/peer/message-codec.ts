/**
 * Encodes and decodes the Raft messages in a frame between brokers. The messages' fields go into the frame's header,
 * and their batches and snapshots go into its payload.
 *
 * ```
 *  header   [ append A: 300 bytes ][ heartbeat B ][ append C: 4,000 bytes ] ...
 *  payload  [ A's batches ........ ][ C's batches .......................... ] ...
 * ```
 * The payload is not copied on either side. Decoding checks that numbers are in range, and that the batches of an
 * append are complete, match their CRC and are contiguous from `prev`, the position at which the append starts. A
 * failed check throws {@link MalformedFrame}.
 */
import { InvariantError, invariant, type stratalog } from '@stratalog/proto'
import { baseOffsetOf, hasCurrentMagic, lastOffsetOf, sizeOf, verifyBatchCrc } from '@stratalog/proto/records'
import type { AppendMessage, Entry, Message } from 'raft-ts'
import { entriesIn } from '../replication/entry-codec.ts'
import { assertWellFormed, MalformedFrame } from './malformed-frame.ts'
import { messageOf, type RaftFields } from './message-fields.ts'
import { fieldsOf } from './message-fields-writer.ts'
import { GroupKeyReader, GroupKeyWriter } from './raft-group-key.ts'

export interface EncodedMessages {
  readonly fields: stratalog.v1.RaftMessage.$Properties[]
  /** The messages' own Buffers, not copies. They must not change until they are sent. */
  readonly payload: Buffer[]
}

/**
 * Encodes the messages of one frame. The `data` of every entry in an append must be its record batch, with the offsets
 * and leader epoch already set.
 */
export function encodeMessages(messages: readonly Message<Buffer>[]): EncodedMessages {
  const groups = new GroupKeyWriter()
  const payload: Buffer[] = []
  const fields = messages.map((message) => {
    const each = fieldsOf(message)
    groups.write(message.group, each)
    each.payloadBytes = pushPayload(message, payload)
    return each
  })
  return { fields, payload }
}

/** Decodes the messages of one frame. Their Buffers are views of `payload`. Errors: MalformedFrame. */
export function decodeMessages(fields: readonly RaftFields[], payload: Buffer): Message<Buffer>[] {
  const groups = new GroupKeyReader()
  let position = 0
  const messages = fields.map((each) => {
    const group = groups.read(each.topicId ?? NO_BYTES, each.partition ?? 0)
    assertWellFormed(group !== null, 'a message specifies no group')
    const end = position + (each.payloadBytes ?? 0)
    assertWellFormed(end <= payload.length, 'messages claim more payload than there is')
    const bytes = payload.subarray(position, end)
    position = end
    return messageOf(each, group, bytes, entriesOf)
  })
  assertWellFormed(
    position === payload.length,
    () => `${payload.length - position} bytes of payload belong to no message`,
  )
  return messages
}

/**
 * Whether a message is sent on the peer connection for bulk data. All appends are, even those without entries, so that
 * they cannot overtake each other.
 */
export function isBulk({ type }: Message<Buffer>): boolean {
  return type === 'append' || type === 'snapshot' || type === 'forward-proposal'
}

/** The bytes that a message adds to a send queue: the exact size of its payload plus an estimate for its fields. */
export function messageSizeBytes(message: Message<Buffer>): number {
  switch (message.type) {
    case 'append': {
      let bytes = FIELDS_BYTES
      for (const entry of message.entries) bytes += entry.data?.length ?? 0
      return bytes
    }
    case 'forward-proposal':
      return FIELDS_BYTES + (message.data?.length ?? 0)
    case 'snapshot':
      return FIELDS_BYTES + (Buffer.isBuffer(message.snapshot.data) ? message.snapshot.data.length : 0)
    default:
      return FIELDS_BYTES
  }
}

const NO_BYTES: Uint8Array = new Uint8Array(0)
/** The usual size of a message's fields. */
const FIELDS_BYTES = 48

function pushPayload(message: Message<Buffer>, payload: Buffer[]): number {
  switch (message.type) {
    case 'append': {
      let bytes = 0
      for (const entry of message.entries) {
        const batch = batchOf(entry)
        payload.push(batch)
        bytes += batch.length
      }
      return bytes
    }
    case 'forward-proposal':
      return pushData(message.data, payload)
    case 'snapshot':
      return pushData(message.snapshot.data, payload)
    default:
      return 0
  }
}

function pushData(data: unknown, payload: Buffer[]): number {
  if (data === null) return 0
  invariant(Buffer.isBuffer(data), 'the data of a message must be bytes')
  if (data.length > 0) payload.push(data)
  return data.length
}

/**
 * Returns the entry's batch. Asserts that the batch matches the entry, because the receiver would reject a mismatch.
 */
function batchOf(entry: Entry<Buffer>): Buffer {
  const batch = entry.data
  invariant(batch !== null, () => `entry ${entry.base}..${entry.end} of kind ${entry.kind} is sent without its batch`)
  invariant(batch.length === sizeOf(batch, 0), 'the data of an entry must be one whole batch')
  invariant(
    baseOffsetOf(batch, 0) === entry.base && lastOffsetOf(batch, 0) + 1 === entry.end,
    () => `the batch of entry ${entry.base}..${entry.end} covers other offsets`,
  )
  return batch
}

/** Decodes the entries of an append message, and checks their offsets and epochs against its `prev` and terms. */
function entriesOf(append: Pick<AppendMessage<Buffer>, 'prev' | 'prevTerm' | 'term'>, bytes: Buffer): Entry<Buffer>[] {
  let end = append.prev
  let term = append.prevTerm
  assertWellFormed(term <= append.term, 'the previous term exceeds the term of the message')
  try {
    const entries = entriesIn(bytes)
    for (const entry of entries) {
      if (entry.base !== end) throw new MalformedFrame(`a batch begins at ${entry.base} instead of ${end}`)
      if (entry.term < term || entry.term > append.term || entry.term === 0)
        throw new MalformedFrame(`a batch of epoch ${entry.term} follows ${term} in a message of term ${append.term}`)
      if (!hasCurrentMagic(entry.data!, 0)) throw new MalformedFrame(`the batch at ${end} has another magic than 2`)
      if (!verifyBatchCrc(entry.data!, 0, entry.data!.length))
        throw new MalformedFrame(`the batch at ${end} does not match its CRC`)
      end = entry.end
      term = entry.term
    }
    return entries
  } catch (error) {
    if (error instanceof InvariantError || error instanceof MalformedFrame) throw error
    throw new MalformedFrame(error instanceof Error ? error.message : String(error), { cause: error })
  }
}
