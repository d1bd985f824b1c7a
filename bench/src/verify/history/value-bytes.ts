/**
 * Encodes the values of test records. A value holds its name, which is the identifier (producer, partition, sequence),
 * and filler bytes that are derived from the name.
 *
 * ```
 *  0      4          8           12         20        24
 *  | 'SLV1' | producer | partition | sequence | length | filler ...
 * ```
 * Numbers are big endian. The name and the length determine every byte. A reader can therefore detect a changed byte, a
 * record of another partition, and a record that no producer of the run has sent.
 */
import { invariant } from '@stratalog/proto'

export const VALUE_BYTES_MIN = 24
const MAGIC = 0x534c5631

export interface ValueId {
  readonly producer: number
  readonly partition: number
  readonly sequence: number
}

/** @param lengthBytes at least {@link VALUE_BYTES_MIN} */
export function encodeValue(name: ValueId, lengthBytes: number): Buffer {
  invariant(lengthBytes >= VALUE_BYTES_MIN, () => `${lengthBytes} bytes are too few for a value`)
  const bytes = Buffer.allocUnsafe(lengthBytes)
  bytes.writeUInt32BE(MAGIC, 0)
  bytes.writeUInt32BE(name.producer, 4)
  bytes.writeUInt32BE(name.partition, 8)
  bytes.writeBigUInt64BE(BigInt(name.sequence), 12)
  bytes.writeUInt32BE(lengthBytes, 20)
  fill(bytes, seedOf(name))
  return bytes
}

/** Returns the value's producer, partition and sequence, or a description of its defect. */
export function decodeValue(bytes: Uint8Array | null): ValueId | string {
  if (bytes === null) return 'no value'
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  if (buffer.length < VALUE_BYTES_MIN || buffer.readUInt32BE(0) !== MAGIC) return 'not a value of this run'
  const name = {
    producer: buffer.readUInt32BE(4),
    partition: buffer.readUInt32BE(8),
    sequence: Number(buffer.readBigUInt64BE(12)),
  }
  if (buffer.readUInt32BE(20) !== buffer.length) {
    return `${buffer.length} bytes, but its header specifies ${buffer.readUInt32BE(20)}`
  }
  if (!buffer.equals(encodeValue(name, buffer.length))) {
    return `bytes of value ${name.producer}/${name.sequence} have changed`
  }
  return name
}

/** Hashes a name to the filler's seed. The multipliers are odd, so a change in any one field changes the seed. */
function seedOf({ producer, partition, sequence }: ValueId): number {
  const high = Math.floor(sequence / 2 ** 32)
  const writerHash = Math.imul(producer + 1, 0x9e3779b1) ^ Math.imul(partition + 1, 0x85ebca6b)
  return (writerHash ^ Math.imul(sequence, 0xc2b2ae35) ^ Math.imul(high, 0x27d4eb2f)) >>> 0
}

/** Fills the bytes after the header using xorshift32. */
function fill(bytes: Buffer, seed: number): void {
  let state = seed || 1
  for (let at = VALUE_BYTES_MIN; at < bytes.length; at++) {
    state ^= state << 13
    state ^= state >>> 17
    state ^= state << 5
    bytes[at] = state & 0xff
  }
}
