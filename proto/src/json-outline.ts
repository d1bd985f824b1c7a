/**
 * `@stratalog/proto/json-outline` (internal): validates JSON and locates the members of an object in one pass over its
 * bytes. It builds no values, so it is several times as fast as `JSON.parse`. It does not validate UTF-8.
 */
import { parseVerbatim } from './exact-json.ts'

const QUOTE = 0x22
const PLUS = 0x2b
const COMMA = 0x2c
const MINUS = 0x2d
const POINT = 0x2e
const ZERO = 0x30
const NINE = 0x39
const COLON = 0x3a
const OPEN_BRACKET = 0x5b
const BACKSLASH = 0x5c
const OPEN_BRACE = 0x7b
/** Each closing bracket follows its opening one at this distance. */
const CLOSING = 2

/** What a value's text contains. `JSON.stringify` would not write one that is `LOOSE` in the same way. */
const NON_ASCII = 1
const ESCAPED = 2
const LOOSE = 4

const PLAIN_DEPTH_MAX = 64
const PLAIN_NAMES_MAX = 2048
const SLOT_COUNT = 4 * PLAIN_NAMES_MAX
/** The numbers that describe a member. */
const MEMBER = { nameStart: 0, nameEnd: 1, start: 2, end: 3, flags: 4, length: 5 } as const
/** Every number with at most this many digits keeps them as a double. */
const EXACT_DIGITS_MAX = 15
const POWERS_OF_TEN = Array.from({ length: EXACT_DIGITS_MAX + 1 }, (_, power) => Number(`1e${power}`))
const WORDS = ['true', 'false', 'null'].map((word) => Buffer.from(word))
/** The bytes that a string cannot contain as they are. */
const IS_SPECIAL = Uint8Array.from({ length: 256 }, (_, code) =>
  Number(code < 0x20 || code === QUOTE || code === BACKSLASH),
)
const IS_HEX = Uint8Array.from({ length: 256 }, (_, code) => Number(/[\da-f]/i.test(String.fromCharCode(code))))
/** By the character after a backslash: the flags of the escape, or 0 if it is invalid. */
const ESCAPES = new Uint8Array(256)
for (const letter of '"\\bfnrt/u') ESCAPES[letter.charCodeAt(0)] = '/u'.includes(letter) ? ESCAPED | LOOSE : ESCAPED

/** One instance serves many texts. Its members are those of the last one. */
export class JsonOutline {
  /**
   * Whether the text is an object whose members are listed. It is false if a name at any depth is repeated or has an
   * escape, and for unusually deep or wide objects.
   */
  isPlainObject = false
  memberCount = 0
  /** Whether there is white space between the tokens. */
  hasSpace = false
  /** Where the scan has ended. */
  position = 0
  #bytes: Buffer = Buffer.alloc(0)
  readonly #members = new Int32Array(PLAIN_NAMES_MAX * MEMBER.length)
  /** For each open container: 0 for an array, or a number that identifies the object. */
  #open = new Int32Array(PLAIN_DEPTH_MAX)
  /** A hash set of the names seen: pairs of a scan's number and a hash of the object and the name. */
  readonly #slots = new Int32Array(2 * SLOT_COUNT)
  #scanNumber = 0
  #nameCount = 0
  /** Of the current member. */
  #flags = 0

  /** Returns whether the bytes are one JSON value. They must not change while the members are read. */
  scan(bytes: Buffer): boolean {
    this.#begin(bytes)
    let at = this.#skipSpace(0)
    let depth = 0
    let objectCount = 0
    this.isPlainObject = bytes[at] === OPEN_BRACE
    for (;;) {
      if (depth > 0 && this.#open[depth - 1] !== 0) at = this.#name(at, depth)
      if (at < 0 || at >= bytes.length) return this.#fail(at)
      const first = bytes[at]!
      if (first === OPEN_BRACE || first === OPEN_BRACKET) {
        at = this.#skipSpace(at + 1)
        if (bytes[at] !== first + CLOSING) {
          this.#push(depth++, first === OPEN_BRACE ? ++objectCount : 0)
          continue
        }
        at++
      } else at = first === QUOTE ? this.#stringEnd(at) : first <= NINE ? numberEnd(bytes, at) : wordEnd(bytes, at)
      for (; at >= 0; at++, depth--) {
        if (depth === 1 && this.isPlainObject) this.#endMember(at)
        at = this.#skipSpace(at)
        if (depth === 0) return at === bytes.length || this.#fail(at)
        if (bytes[at] !== (this.#open[depth - 1] === 0 ? OPEN_BRACKET : OPEN_BRACE) + CLOSING) break
      }
      if (at < 0 || bytes[at] !== COMMA) return this.#fail(at)
      at = this.#skipSpace(at + 1)
    }
  }

  nameAt(index: number): string {
    return this.#bytes.toString('utf8', this.#field(index, MEMBER.nameStart), this.#field(index, MEMBER.nameEnd))
  }

  hasName(index: number, name: Uint8Array): boolean {
    const start = this.#field(index, MEMBER.nameStart)
    if (this.#field(index, MEMBER.nameEnd) - start !== name.length) return false
    for (let at = 0; at < name.length; at++) if (this.#bytes[start + at] !== name[at]) return false
    return true
  }

  /** The JSON text of a member's value. */
  textAt(index: number): string {
    return this.#bytes.toString('utf8', this.#field(index, MEMBER.start), this.#field(index, MEMBER.end))
  }

  isNullAt(index: number): boolean {
    return this.#bytes[this.#field(index, MEMBER.start)] === WORDS[2]![0]
  }

  isContainerAt(index: number): boolean {
    const first = this.#bytes[this.#field(index, MEMBER.start)]
    return first === OPEN_BRACE || first === OPEN_BRACKET
  }

  /** The bytes of an object or array that `JSON.stringify` would write in the same way; otherwise null. */
  compactContainerAt(index: number): Buffer | null {
    if (!this.isContainerAt(index) || (this.#field(index, MEMBER.flags) & LOOSE) !== 0) return null
    return this.#bytes.subarray(this.#field(index, MEMBER.start), this.#field(index, MEMBER.end))
  }

  /** The content of a string without escapes, as bytes unless it is ASCII; null for any other value. */
  plainStringAt(index: number): string | Buffer | null {
    const start = this.#field(index, MEMBER.start)
    const end = this.#field(index, MEMBER.end) - 1
    const flags = this.#field(index, MEMBER.flags)
    if (this.#bytes[start] !== QUOTE || (flags & ESCAPED) !== 0) return null
    return (flags & NON_ASCII) === 0
      ? this.#bytes.toString('latin1', start + 1, end)
      : this.#bytes.subarray(start + 1, end)
  }

  /** The member's value, as `parseVerbatim` returns it. */
  valueAt(index: number): unknown {
    const start = this.#field(index, MEMBER.start)
    const first = this.#bytes[start]!
    if (first === QUOTE) return this.plainStringAt(index)?.toString() ?? JSON.parse(this.textAt(index))
    if (first > NINE && !this.isContainerAt(index)) return this.isNullAt(index) ? null : first === WORDS[0]![0]
    const number = first <= NINE ? shortNumber(this.#bytes, start, this.#field(index, MEMBER.end)) : null
    return number ?? parseVerbatim(this.textAt(index))
  }

  #field(index: number, field: number): number {
    return this.#members[index * MEMBER.length + field]!
  }

  #begin(bytes: Buffer): void {
    this.#bytes = bytes
    this.memberCount = 0
    this.#nameCount = 0
    this.hasSpace = false
    if (this.#open.length > PLAIN_DEPTH_MAX) this.#open = new Int32Array(PLAIN_DEPTH_MAX)
    if (++this.#scanNumber < 2 ** 30) return
    this.#scanNumber = 1
    this.#slots.fill(0)
  }

  /** @param at the position of the fault, or its complement. */
  #fail(at: number): false {
    this.position = at < 0 ? ~at : at
    this.isPlainObject = false
    return false
  }

  #push(depth: number, container: number): void {
    if (depth === this.#open.length) {
      const larger = new Int32Array(2 * depth)
      larger.set(this.#open)
      this.#open = larger
      this.isPlainObject = false
    }
    this.#open[depth] = container
  }

  #skipSpace(start: number): number {
    const bytes = this.#bytes
    if (start >= bytes.length || bytes[start]! > 0x20) return start
    let at = start
    while (at < bytes.length && (bytes[at] === 0x20 || bytes[at] === 0x0a || bytes[at] === 0x0d || bytes[at] === 9))
      at++
    this.hasSpace = true
    this.#flags |= LOOSE
    return at
  }

  /** Returns the start of the member's value. Like the other `End` functions, it complements the position of a fault. */
  #name(start: number, depth: number): number {
    const bytes = this.#bytes
    if (bytes[start] !== QUOTE) return ~start
    let hash = Math.imul(this.#open[depth - 1]!, 0x9e3779b1)
    let end = start + 1
    for (; end < bytes.length; end++) {
      const byte = bytes[end]!
      if (IS_SPECIAL[byte] === 1) break
      hash = Math.imul(hash ^ byte, 0x01000193)
    }
    if (bytes[end] !== QUOTE) {
      this.isPlainObject = false
      end = this.#stringEnd(start) - 1
      if (end < 0) return end + 1
    }
    if (this.isPlainObject) this.#addName(hash)
    // An object lists integer keys first.
    if (bytes[start + 1]! <= NINE && bytes[start + 1]! >= ZERO) this.#flags |= LOOSE
    const colon = this.#skipSpace(end + 1)
    if (bytes[colon] !== COLON) return ~colon
    const valueStart = this.#skipSpace(colon + 1)
    if (depth === 1 && this.isPlainObject) {
      const at = this.memberCount * MEMBER.length
      this.#members[at + MEMBER.nameStart] = start + 1
      this.#members[at + MEMBER.nameEnd] = end
      this.#members[at + MEMBER.start] = valueStart
      this.#flags = 0
    }
    return valueStart
  }

  /** Equal hashes count as a repeated name. */
  #addName(hash: number): void {
    const slots = this.#slots
    let slot = 2 * ((hash ^ (hash >>> 15)) & (SLOT_COUNT - 1))
    for (; slots[slot] === this.#scanNumber; slot = (slot + 2) & (2 * SLOT_COUNT - 1)) {
      if (slots[slot + 1] === hash) this.isPlainObject = false
    }
    slots[slot] = this.#scanNumber
    slots[slot + 1] = hash
    if (++this.#nameCount === PLAIN_NAMES_MAX) this.isPlainObject = false
  }

  #endMember(end: number): void {
    const at = this.memberCount++ * MEMBER.length
    this.#members[at + MEMBER.end] = end
    this.#members[at + MEMBER.flags] = this.#flags
  }

  #stringEnd(start: number): number {
    const bytes = this.#bytes
    let bits = 0
    for (let at = start + 1, { length } = bytes; at < length; at++) {
      const byte = bytes[at]!
      bits |= byte
      if (IS_SPECIAL[byte] === 0) continue
      if (byte === QUOTE) {
        if ((bits & 0x80808080) !== 0) this.#flags |= NON_ASCII
        return at + 1
      }
      if (byte < 0x20) return ~at
      const letter = bytes[++at] ?? 0
      if (ESCAPES[letter] === 0) return ~at
      if (letter === 0x75) for (const end = at + 4; at < end;) if (!IS_HEX[bytes[++at] ?? 0]) return ~at
      this.#flags |= ESCAPES[letter]!
    }
    return ~bytes.length
  }
}

function wordEnd(bytes: Buffer, start: number): number {
  const word = WORDS[bytes[start] === 0x74 ? 0 : bytes[start] === 0x66 ? 1 : 2]!
  for (let at = 0; at < word.length; at++) if (bytes[start + at] !== word[at]) return ~start
  return start + word.length
}

function numberEnd(bytes: Buffer, start: number): number {
  let at = bytes[start] === MINUS ? start + 1 : start
  at = bytes[at] === ZERO ? at + 1 : digitsEnd(bytes, at)
  if (at >= 0 && bytes[at] === POINT) at = digitsEnd(bytes, at + 1)
  if (at < 0 || (bytes[at] !== 0x65 && bytes[at] !== 0x45)) return at
  return digitsEnd(bytes, bytes[at + 1] === PLUS || bytes[at + 1] === MINUS ? at + 2 : at + 1)
}

function digitsEnd(bytes: Buffer, start: number): number {
  let at = start
  while (at < bytes.length && bytes[at]! >= ZERO && bytes[at]! <= NINE) at++
  return at === start ? ~start : at
}

/** Returns a number of few digits that JavaScript would write in the same way; otherwise null. */
function shortNumber(bytes: Buffer, start: number, end: number): number | null {
  const isNegative = bytes[start] === MINUS
  if (end - start > EXACT_DIGITS_MAX) return null
  let digits = 0
  let scale = 0
  for (let at = isNegative ? start + 1 : start; at < end; at++) {
    const byte = bytes[at]!
    if (byte > NINE) return null
    if (byte === POINT) scale = end - at - 1
    else digits = digits * 10 + byte - ZERO
  }
  const size = digits / POWERS_OF_TEN[scale]!
  if (scale > 0 ? bytes[end - 1] === ZERO || size < 1e-6 : isNegative && size === 0) return null
  return isNegative ? -size : size
}
