/**
 * Maps each key to the offset of its last record, using open addressing in one array with 24 bytes per entry.
 *
 * ```
 *  entry, 24 bytes   [ fingerprint: 4 words ][ offset + 1: low word, high word ]       offset + 1 = 0: a free entry
 * ```
 * The fingerprint of a key of up to 15 bytes is the key itself. The fingerprint of a longer key is 120 bits of its
 * SHA-256, which makes it infeasible to construct two keys with the same fingerprint. Source: Kafka SkimpyOffsetMap.
 */
import * as crypto from 'node:crypto'
import { invariant } from '@stratalog/proto'

/** Memory per key: an entry has 24 bytes, and at most three quarters of the entries are used. */
export const MEMORY_BYTES_PER_KEY = 32
const ENTRY_WORDS = 6
const LOW_WORD = 4
const HIGH_WORD = 5
const FINGERPRINT_BYTES = 16
const SHORT_KEY_BYTES_MAX = 15
/** Marks a hashed fingerprint in its last byte, where short keys store their length. */
const HASHED = 0xff
const TWO_32 = 0x1_0000_0000
const LOAD_FACTOR_MAX = 0.75

export class KeyMap {
  readonly #entries: Uint32Array
  readonly #slotCount: number
  readonly #fingerprint = new Uint8Array(FINGERPRINT_BYTES)
  readonly #words = new Uint32Array(this.#fingerprint.buffer)
  readonly keyCountMax: number
  #keyCount = 0

  /** @param keyCountMax at least 1; the memory is allocated up front. */
  constructor(keyCountMax: number) {
    this.keyCountMax = Math.max(1, keyCountMax)
    this.#slotCount = Math.ceil(this.keyCountMax / LOAD_FACTOR_MAX) + 1
    this.#entries = new Uint32Array(this.#slotCount * ENTRY_WORDS)
  }

  get keyCount(): number {
    return this.#keyCount
  }

  /** Sets the key's last offset. Offsets of a key must ascend, and the map must not be full. */
  put(key: Buffer, offset: number): void {
    this.#setFingerprint(key)
    const at = this.#find()
    const stored = offset + 1
    if (this.#isFree(at)) {
      invariant(this.#keyCount < this.keyCountMax, 'the key map is full')
      this.#keyCount++
      this.#entries.set(this.#words, at)
    }
    this.#entries[at + LOW_WORD] = stored % TWO_32
    this.#entries[at + HIGH_WORD] = Math.floor(stored / TWO_32)
  }

  /** The key's last offset; -1 if the key is absent. */
  get(key: Buffer): number {
    this.#setFingerprint(key)
    const at = this.#find()
    return this.#entries[at + HIGH_WORD]! * TWO_32 + this.#entries[at + LOW_WORD]! - 1
  }

  #setFingerprint(key: Buffer): void {
    const fingerprint = this.#fingerprint
    if (key.length <= SHORT_KEY_BYTES_MAX) {
      fingerprint.fill(0)
      fingerprint.set(key)
      fingerprint[SHORT_KEY_BYTES_MAX] = key.length
      return
    }
    crypto.hash('sha256', key, 'buffer').copy(fingerprint, 0, 0, SHORT_KEY_BYTES_MAX)
    fingerprint[SHORT_KEY_BYTES_MAX] = HASHED
  }

  /** The index of the first word of the entry with the current fingerprint, or of the free entry where it belongs. */
  #find(): number {
    const entries = this.#entries
    const [a, b, c, d] = this.#words as unknown as [number, number, number, number]
    let slot = mix(a, b, c, d) % this.#slotCount
    for (;;) {
      const at = slot * ENTRY_WORDS
      if (this.#isFree(at)) return at
      if (entries[at] === a && entries[at + 1] === b && entries[at + 2] === c && entries[at + 3] === d) return at
      slot = slot + 1 === this.#slotCount ? 0 : slot + 1
    }
  }

  #isFree(at: number): boolean {
    return this.#entries[at + LOW_WORD] === 0 && this.#entries[at + HIGH_WORD] === 0
  }
}

/**
 * Hashes a fingerprint to choose its slot. Without hashing, short keys would be poorly distributed, because their
 * fingerprints are mostly digits and zeros.
 */
function mix(a: number, b: number, c: number, d: number): number {
  let mixed =
    Math.imul(a, 0x85eb_ca6b) ^ Math.imul(b, 0xc2b2_ae35) ^ Math.imul(c, 0x27d4_eb2f) ^ Math.imul(d, 0x1656_67b1)
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x7feb_352d)
  mixed = Math.imul(mixed ^ (mixed >>> 15), 0x846c_a68b)
  return (mixed ^ (mixed >>> 16)) >>> 0
}
