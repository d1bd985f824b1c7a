/**
 * Implements the raw snappy block format in JavaScript. Also reads a block's declared output size for the native codec.
 * Source: google/snappy format_description.txt.
 */
import { CorruptMessageError } from '../corrupt-message-error.ts'
import { VarintReader, writeUnsignedVarint } from '../varint.ts'

/** The highest possible compression ratio, rounded up: a 3-byte copy instruction can produce 64 bytes. */
const EXPANSION_MAX = 22
const HASH_BITS = 14
const MIN_MATCH_BYTES = 4

/** Compresses one block. `source` is at most 64 KiB, because match offsets have 16 bits. */
export function compressSnappyBlock(source: Buffer): Buffer {
  const target = Buffer.allocUnsafe(32 + source.length + Math.ceil(source.length / 6))
  const table = new Uint16Array(1 << HASH_BITS)
  let targetPosition = writeUnsignedVarint(target, 0, source.length)
  let literalStart = 0
  let sourcePosition = 1
  let misses = 0
  while (sourcePosition + MIN_MATCH_BYTES <= source.length) {
    const word = source.readInt32LE(sourcePosition)
    const slot = Math.imul(word, 0x1e35a7bd) >>> (32 - HASH_BITS)
    const candidate = table[slot]!
    table[slot] = sourcePosition
    if (candidate >= sourcePosition || source.readInt32LE(candidate) !== word) {
      sourcePosition += 1 + (misses++ >> 5)
      continue
    }
    const length = matchLength(source, candidate, sourcePosition)
    targetPosition = emitLiteral(source, literalStart, sourcePosition, target, targetPosition)
    targetPosition = emitCopy(target, targetPosition, sourcePosition - candidate, length)
    sourcePosition += length
    literalStart = sourcePosition
    misses = 0
  }
  return target.subarray(0, emitLiteral(source, literalStart, source.length, target, targetPosition))
}

/** Reads the block's declared uncompressed size. Errors: CORRUPT_MESSAGE if the block is too short to produce it. */
export function snappyBlockSize(source: Buffer, start: number, end: number): number {
  const size = new VarintReader(source, start, end).readUnsignedVarint()
  if (size > (end - start) * EXPANSION_MAX) throw new CorruptMessageError(`snappy block claims ${size} bytes`, start)
  return size
}

/**
 * Decompresses one block.
 * @param sizeBytes the uncompressed size, from {@link snappyBlockSize}.
 */
export function decompressSnappyBlock(source: Buffer, sizeBytes: number): Buffer {
  const end = source.length
  const reader = new VarintReader(source, 0, end)
  const target = Buffer.allocUnsafe(sizeBytes)
  let targetPosition = 0
  reader.readUnsignedVarint()
  while (reader.position < end) {
    const tag = reader.readByte()
    const kind = tag & 3
    if (kind === 0) {
      const length = readLiteralLength(reader, tag >>> 2)
      if (length > end - reader.position || length > sizeBytes - targetPosition) {
        throw new CorruptMessageError('snappy literal runs past the end', reader.position)
      }
      source.copy(target, targetPosition, reader.position, reader.position + length)
      reader.position += length
      targetPosition += length
      continue
    }
    const length = kind === 1 ? ((tag >>> 2) & 7) + 4 : (tag >>> 2) + 1
    const distance = kind === 1 ? ((tag >>> 5) << 8) | reader.readByte() : readLittleEndian(reader, kind === 2 ? 2 : 4)
    if (distance === 0 || distance > targetPosition || length > sizeBytes - targetPosition) {
      throw new CorruptMessageError(`snappy copy of ${length} bytes from ${distance} back`, reader.position)
    }
    for (const stop = targetPosition + length; targetPosition < stop; targetPosition++)
      target[targetPosition] = target[targetPosition - distance]!
  }
  if (targetPosition !== sizeBytes) throw new CorruptMessageError('snappy block is shorter than its declared size', end)
  return target
}

function matchLength(source: Buffer, candidate: number, sourcePosition: number): number {
  let length = MIN_MATCH_BYTES
  while (sourcePosition + length < source.length && source[candidate + length] === source[sourcePosition + length])
    length++
  return length
}

function emitLiteral(source: Buffer, start: number, end: number, target: Buffer, targetPosition: number): number {
  const lengthMinusOne = end - start - 1
  if (lengthMinusOne < 0) return targetPosition
  let position = targetPosition
  if (lengthMinusOne < 60) {
    target[position++] = lengthMinusOne << 2
  } else if (lengthMinusOne < 256) {
    target[position++] = 60 << 2
    target[position++] = lengthMinusOne
  } else {
    target[position++] = 61 << 2
    target[position++] = lengthMinusOne & 0xff
    target[position++] = lengthMinusOne >>> 8
  }
  source.copy(target, position, start, end)
  return position + end - start
}

function emitCopy(target: Buffer, targetPosition: number, distance: number, length: number): number {
  let position = targetPosition
  let remainingBytes = length
  while (remainingBytes > 64) {
    // Leave at least 4 bytes for the last copy, which is the minimum length of the two-byte copy encoding.
    const part = remainingBytes >= 68 ? 64 : 60
    position = emitLongCopy(target, position, distance, part)
    remainingBytes -= part
  }
  if (remainingBytes >= 12 || distance >= 2048) return emitLongCopy(target, position, distance, remainingBytes)
  target[position++] = 1 | ((remainingBytes - 4) << 2) | ((distance >>> 8) << 5)
  target[position++] = distance & 0xff
  return position
}

function emitLongCopy(target: Buffer, targetPosition: number, distance: number, length: number): number {
  target[targetPosition] = 2 | ((length - 1) << 2)
  target[targetPosition + 1] = distance & 0xff
  target[targetPosition + 2] = distance >>> 8
  return targetPosition + 3
}

function readLiteralLength(reader: VarintReader, code: number): number {
  return code < 60 ? code + 1 : readLittleEndian(reader, code - 59) + 1
}

function readLittleEndian(reader: VarintReader, bytes: number): number {
  let value = 0
  for (let index = 0; index < bytes; index++) value |= reader.readByte() << (8 * index)
  return value >>> 0
}
