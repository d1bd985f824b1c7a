/**
 * The LZ4 block format in JavaScript, for platforms without a native build.
 *
 * Source: lz4/lz4 doc/lz4_Block_format.md, with its end conditions: the last five bytes are literals, and no match
 * begins in the last twelve.
 */
import { CorruptMessageError } from '../corrupt-message-error.ts'

const HASH_BITS = 14
const MIN_MATCH_BYTES = 4
const LAST_LITERAL_BYTES = 5
/** No match may begin within this many bytes of the end of a block. */
const MATCH_SAFE_BYTES = 12

/** Compresses one block of at most 64 KiB, as match offsets have 16 bits. The result may be longer than the input. */
export function compressLz4Block(source: Buffer): Buffer {
  const target = Buffer.allocUnsafe(source.length + Math.ceil(source.length / 255) + 16)
  const table = new Uint16Array(1 << HASH_BITS)
  const lastMatchStart = source.length - MATCH_SAFE_BYTES
  let to = 0
  let literalStart = 0
  let at = 1
  let misses = 0
  while (at <= lastMatchStart) {
    const word = source.readInt32LE(at)
    const slot = Math.imul(word, 0x9e3779b1) >>> (32 - HASH_BITS)
    const candidate = table[slot]!
    table[slot] = at
    if (candidate >= at || source.readInt32LE(candidate) !== word) {
      at += 1 + (misses++ >> 6)
      continue
    }
    const length = matchLength(source, candidate, at)
    to = emitLiterals(source, literalStart, at, target, to, length - MIN_MATCH_BYTES)
    to = target.writeUInt16LE(at - candidate, to)
    to = emitLengthExtension(target, to, length - MIN_MATCH_BYTES)
    at += length
    literalStart = at
    misses = 0
  }
  return target.subarray(0, emitLiterals(source, literalStart, source.length, target, to, 0))
}

/**
 * Decompresses `source[start, end)` into `target` at `to`; returns the position after the output.
 *
 * @param historyStart first byte of `target` that a match may refer to (before `to` if blocks are linked).
 * @param targetEnd exclusive; output beyond it is CORRUPT_MESSAGE.
 */
export function decompressLz4Block(
  source: Buffer,
  start: number,
  end: number,
  target: Buffer,
  to: number,
  historyStart: number,
  targetEnd: number,
): number {
  const cursor = { at: start }
  let out = to
  while (cursor.at < end) {
    const token = source[cursor.at++]!
    const literals = readLength(source, cursor, end, token >>> 4)
    if (literals > end - cursor.at || literals > targetEnd - out) throw lz4Error('literals run past the end', cursor.at)
    source.copy(target, out, cursor.at, cursor.at + literals)
    cursor.at += literals
    out += literals
    if (cursor.at === end) return out
    if (end - cursor.at < 2) throw lz4Error('match is truncated', cursor.at)
    const distance = source.readUInt16LE(cursor.at)
    cursor.at += 2
    const length = readLength(source, cursor, end, token & 15) + MIN_MATCH_BYTES
    if (distance === 0 || distance > out - historyStart || length > targetEnd - out) {
      throw lz4Error(`match of ${length} bytes from ${distance} back`, cursor.at)
    }
    for (const stop = out + length; out < stop; out++) target[out] = target[out - distance]!
  }
  throw lz4Error('block ends without literals', end)
}

/**
 * Returns the size of a block's output without decompressing it. Also enforces the format's end-of-block conditions,
 * which liblz4 checks but Stratalog's decoders do not.
 *
 * @param capacityBytes the block size of the frame. Errors: CORRUPT_MESSAGE.
 */
export function measureLz4Block(source: Buffer, start: number, end: number, capacityBytes: number): number {
  const cursor = { at: start }
  let out = 0
  while (cursor.at < end) {
    const token = source[cursor.at++]!
    const literals = readLength(source, cursor, end, token >>> 4)
    cursor.at += literals
    out += literals
    if (cursor.at === end) return out
    // The distance, and a token with the last literals, must still follow.
    const isTooCloseToEnd = end - cursor.at < 3 + LAST_LITERAL_BYTES || out > capacityBytes - MATCH_SAFE_BYTES
    cursor.at += 2
    out += readLength(source, cursor, end, token & 15) + MIN_MATCH_BYTES
    if (isTooCloseToEnd || out > capacityBytes - LAST_LITERAL_BYTES)
      throw lz4Error('match is too close to the end of its block', cursor.at)
  }
  throw lz4Error('block ends without literals', end)
}

function matchLength(source: Buffer, candidate: number, at: number): number {
  const end = source.length - LAST_LITERAL_BYTES
  let length = MIN_MATCH_BYTES
  while (at + length < end && source[candidate + length] === source[at + length]) length++
  return length
}

/** Writes a sequence's token and the literals `source[start, end)` at `to`. Returns the position after them. */
function emitLiterals(
  source: Buffer,
  start: number,
  end: number,
  target: Buffer,
  to: number,
  extraMatchLength: number,
): number {
  const literals = end - start
  target[to] = (Math.min(literals, 15) << 4) | Math.min(extraMatchLength, 15)
  const at = emitLengthExtension(target, to + 1, literals)
  source.copy(target, at, start, end)
  return at + literals
}

/** Writes the length bytes that follow a token nibble of 15. */
function emitLengthExtension(target: Buffer, to: number, length: number): number {
  if (length < 15) return to
  let at = to
  let remainingLength = length - 15
  for (; remainingLength >= 255; remainingLength -= 255) target[at++] = 255
  target[at++] = remainingLength
  return at
}

function readLength(source: Buffer, cursor: { at: number }, end: number, nibble: number): number {
  if (nibble < 15) return nibble
  let length = 15
  for (;;) {
    if (cursor.at >= end) throw lz4Error('length is truncated', cursor.at)
    const byte = source[cursor.at++]!
    length += byte
    if (byte < 255) return length
  }
}

export function lz4Error(reason: string, position: number): CorruptMessageError {
  return new CorruptMessageError(`lz4 ${reason}`, position)
}
