/**
 * Mutates valid input: flips bits, writes boundary numbers, removes, repeats or swaps pieces, and replaces JSON and
 * text values.
 *
 * Deterministic: the result depends only on the random numbers.
 */
import type { Random } from './random.ts'

const RANDOM_BYTES_MAX = 300
const MUTATION_COUNT_MAX = 4
const PIECE_BYTES_MAX = 64
const BOUNDARY_VALUES = [
  0, 1, -1, 2, 0x7f, 0x80, 0xff, 0x7fff, 0x8000, 0xffff, 0x7fff_ffff, -0x8000_0000, 0x1000_0000,
] as const
const REPLACEMENT_TEXTS = [
  ...['0', '-1', '1.5', '1e400', '-0', '2147483648', '4294967296', '9007199254740993', '99999999999999999999'],
  ...['null', 'true', '""', '"x"', '[]', '{}', '[null]', '{"__proto__":1}', '"\\ud800"', ' ', '\n', '\0', '\u00fc'],
] as const

type Mutation = (random: Random, bytes: Buffer, samples: readonly Buffer[]) => Buffer

const MUTATIONS: readonly Mutation[] = [
  flipBit,
  flipBit,
  writeByte,
  writeBoundaryValue,
  writeBoundaryValue,
  cutOut,
  repeat,
  insertNoise,
  splice,
  replaceNumber,
  replaceValue,
]

/** Returns a mutated sample or, occasionally, random bytes. */
export function mutateSample(random: Random, samples: readonly Buffer[]): Buffer {
  if (samples.length === 0 || random(20) === 0) return randomBytes(random, random(RANDOM_BYTES_MAX))
  let bytes: Buffer = Buffer.from(samples[random(samples.length)]!)
  for (let count = 1 + random(MUTATION_COUNT_MAX); count > 0; count--) {
    if (bytes.length === 0) return randomBytes(random, random(RANDOM_BYTES_MAX))
    bytes = MUTATIONS[random(MUTATIONS.length)]!(random, bytes, samples)
  }
  return bytes
}

function randomBytes(random: Random, length: number): Buffer {
  const bytes = Buffer.allocUnsafe(length)
  for (let at = 0; at < length; at++) bytes[at] = random(256)
  return bytes
}

function flipBit(random: Random, bytes: Buffer): Buffer {
  const at = random(bytes.length)
  bytes[at] = bytes[at]! ^ (1 << random(8))
  return bytes
}

function writeByte(random: Random, bytes: Buffer): Buffer {
  bytes[random(bytes.length)] = random(2) === 0 ? random(256) : [0, 1, 0x7f, 0x80, 0xff][random(5)]!
  return bytes
}

/** Writes a boundary value of 2, 4 or 8 bytes, in either byte order. */
function writeBoundaryValue(random: Random, bytes: Buffer): Buffer {
  const width = [2, 4, 8][random(3)]!
  if (bytes.length < width) return bytes
  const at = random(bytes.length - width + 1)
  const value = BOUNDARY_VALUES[random(BOUNDARY_VALUES.length)]!
  const isLittleEndian = random(2) === 0
  const number = Buffer.alloc(8, value < 0 ? 0xff : 0)
  number.writeInt32BE(value | 0, 4)
  const low = number.subarray(8 - width)
  ;(isLittleEndian ? low.reverse() : low).copy(bytes, at)
  return bytes
}

function cutOut(random: Random, bytes: Buffer): Buffer {
  const from = random(bytes.length)
  const to = random(3) === 0 ? bytes.length : Math.min(bytes.length, from + 1 + random(PIECE_BYTES_MAX))
  return Buffer.concat([bytes.subarray(0, from), bytes.subarray(to)])
}

function repeat(random: Random, bytes: Buffer): Buffer {
  const from = random(bytes.length)
  const piece = bytes.subarray(from, from + 1 + random(PIECE_BYTES_MAX))
  const copies = Array<Buffer>(1 + random(random(10) === 0 ? 200 : 3)).fill(piece)
  return Buffer.concat([bytes.subarray(0, from), ...copies, bytes.subarray(from)])
}

function insertNoise(random: Random, bytes: Buffer): Buffer {
  const at = random(bytes.length + 1)
  return Buffer.concat([bytes.subarray(0, at), randomBytes(random, 1 + random(16)), bytes.subarray(at)])
}

function splice(random: Random, bytes: Buffer, samples: readonly Buffer[]): Buffer {
  const other = samples[random(samples.length)]!
  return Buffer.concat([bytes.subarray(0, random(bytes.length + 1)), other.subarray(random(other.length + 1))])
}

function replaceNumber(random: Random, bytes: Buffer): Buffer {
  const isDigit = (at: number): boolean => bytes[at]! >= 0x30 && bytes[at]! <= 0x39
  let start = random(bytes.length)
  while (start < bytes.length && !isDigit(start)) start++
  let end = start
  while (end < bytes.length && isDigit(end)) end++
  return start === end ? flipBit(random, bytes) : replaceRangeWithText(random, bytes, start, end)
}

/** Replaces the text between two JSON separators. */
function replaceValue(random: Random, bytes: Buffer): Buffer {
  const isSeparator = (at: number): boolean => ':,[]{}'.includes(String.fromCharCode(bytes[at]!))
  let start = random(bytes.length)
  while (start < bytes.length && !isSeparator(start)) start++
  if (start === bytes.length) return flipBit(random, bytes)
  let end = start + 1
  while (end < bytes.length && !isSeparator(end)) end++
  return replaceRangeWithText(random, bytes, start + 1, end)
}

function replaceRangeWithText(random: Random, bytes: Buffer, start: number, end: number): Buffer {
  const text = Buffer.from(REPLACEMENT_TEXTS[random(REPLACEMENT_TEXTS.length)]!)
  return Buffer.concat([bytes.subarray(0, start), text, bytes.subarray(end)])
}
