/**
 * Finds out which broker opened a peer connection, by reading the broker id from the first frame (the hello).
 *
 * A frame begins with two big-endian uint32 values: the length of the rest of the frame, and the length of the header.
 * The header is a protobuf PeerFrame. Its field 1 is a PeerHello, in which field 4 is the broker id (proto/schema,
 * peer.proto). Only those two fields are decoded, to keep the proxy's dependencies minimal.
 */

const PREFIX_BYTES = 8
const HELLO_FIELD = 1
const BROKER_ID_FIELD = 4
const FRAME_BYTES_MAX = 64 * 1024

/** Returns the broker id, `more` if the frame is incomplete, or `unknown` if it is not a hello. */
export function helloBrokerId(bytes: Buffer): number | 'more' | 'unknown' {
  if (bytes.length < PREFIX_BYTES) return 'more'
  const frameBytes = bytes.readUInt32BE(0)
  const headerBytes = bytes.readUInt32BE(4)
  if (frameBytes > FRAME_BYTES_MAX || headerBytes > frameBytes) return 'unknown'
  if (bytes.length < PREFIX_BYTES + headerBytes) return 'more'
  const hello = readField(bytes.subarray(PREFIX_BYTES, PREFIX_BYTES + headerBytes), HELLO_FIELD)
  if (!(hello instanceof Buffer)) return 'unknown'
  const brokerId = readField(hello, BROKER_ID_FIELD)
  // Protobuf omits fields whose value is 0.
  if (brokerId === null) return 0
  return typeof brokerId === 'number' ? brokerId : 'unknown'
}

/** Reads a varint or length-delimited field of a protobuf message. Returns null if the field is absent. */
function readField(message: Buffer, fieldNumber: number): number | Buffer | null {
  let position = 0
  const varint = (): number => {
    let value = 0
    let scale = 1
    for (;;) {
      const byte = message[position++] ?? 0
      value += (byte & 0x7f) * scale
      if (byte < 0x80) return value
      scale *= 128
    }
  }
  while (position < message.length) {
    const tag = varint()
    let value: number | Buffer
    if ((tag & 7) === 0) value = varint()
    else if ((tag & 7) === 2) {
      const length = varint()
      value = message.subarray(position, position + length)
      position += length
    } else return null
    if (tag >>> 3 === fieldNumber) return value
  }
  return null
}
