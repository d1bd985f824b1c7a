/** Maps a key to a partition as Kafka's clients do. Source: Kafka Utils.murmur2, BuiltInPartitioner.partitionForKey. */
import { invariant } from './invariant.ts'

const SEED = 0x9747b28c
const MULTIPLIER = 0x5bd1e995
const ROTATION_BITS = 24

/** Keys up to this length are encoded into the shared buffer `shortKey` for hashing, which avoids an allocation. */
const SHORT_KEY_LENGTH_MAX = 64
const UTF8_BYTES_PER_UNIT_MAX = 3
const shortKey = Buffer.alloc(SHORT_KEY_LENGTH_MAX * UTF8_BYTES_PER_UNIT_MAX)

/** Kafka's murmur2 of the first `length` bytes: a signed 32-bit integer. */
export function murmur2(bytes: Uint8Array, length: number = bytes.length): number {
  const wholeWordsEnd = length - (length % 4)
  let hash = SEED ^ length
  for (let i = 0; i < wholeWordsEnd; i += 4) {
    let word = (bytes[i] ?? 0) | ((bytes[i + 1] ?? 0) << 8) | ((bytes[i + 2] ?? 0) << 16) | ((bytes[i + 3] ?? 0) << 24)
    word = Math.imul(word, MULTIPLIER)
    word ^= word >>> ROTATION_BITS
    word = Math.imul(word, MULTIPLIER)
    hash = Math.imul(hash, MULTIPLIER) ^ word
  }
  if (wholeWordsEnd < length) {
    for (let i = wholeWordsEnd; i < length; i++) hash ^= (bytes[i] ?? 0) << (8 * (i - wholeWordsEnd))
    hash = Math.imul(hash, MULTIPLIER)
  }
  hash ^= hash >>> 13
  hash = Math.imul(hash, MULTIPLIER)
  return hash ^ (hash >>> 15)
}

/**
 * Returns the partition for a key. A string key is hashed as UTF-8.
 * @param partitionCount 1 or more.
 * @returns 0..partitionCount-1.
 */
export function partitionForKey(key: Uint8Array | string, partitionCount: number): number {
  invariant(partitionCount >= 1, () => `a topic has at least one partition, not ${partitionCount}`)
  return ((typeof key === 'string' ? murmur2OfText(key) : murmur2(key)) & 0x7fffffff) % partitionCount
}

function murmur2OfText(text: string): number {
  const { length } = text
  if (length > SHORT_KEY_LENGTH_MAX) return murmur2(Buffer.from(text))
  for (let index = 0; index < length; index++) {
    const unit = text.charCodeAt(index)
    if (unit > 0x7f) return murmur2(shortKey, shortKey.write(text))
    shortKey[index] = unit
  }
  return murmur2(shortKey, length)
}
