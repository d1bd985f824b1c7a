/** The subset of DER (ITU-T X.690) that is needed to issue and identify X.509 certificates. */

export const TAG = {
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  null: 0x05,
  objectId: 0x06,
  utf8String: 0x0c,
  utcTime: 0x17,
  generalizedTime: 0x18,
  sequence: 0x30,
  set: 0x31,
} as const

/** First year that the two digits of `UTCTime` cannot express (RFC 5280, 4.1.2.5). */
const GENERALIZED_TIME_YEAR = 2050

/** Encodes one element as its tag, length and content. */
export function element(tag: number, ...content: readonly Uint8Array[]): Buffer {
  const body = Buffer.concat(content)
  if (body.length < 0x80) return Buffer.concat([Buffer.of(tag, body.length), body])
  const hex = body.length.toString(16)
  const length = Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, 'hex')
  return Buffer.concat([Buffer.of(tag, 0x80 | length.length), length, body])
}

export function sequence(...elements: readonly Uint8Array[]): Buffer {
  return element(TAG.sequence, ...elements)
}

/** Encodes an `EXPLICIT` field, which wraps complete elements in the context-specific tag `[number]`. */
export function explicit(number: number, ...elements: readonly Uint8Array[]): Buffer {
  return element(0xa0 | number, ...elements)
}

/** Encodes an `IMPLICIT` field, which replaces a primitive element's tag with the context-specific tag `[number]`. */
export function implicitlyTagged(number: number, content: Uint8Array): Buffer {
  return element(0x80 | number, content)
}

/** @param magnitude a non-negative big-endian integer. */
export function unsignedInteger(magnitude: Uint8Array): Buffer {
  const start = magnitude.findIndex((byte) => byte !== 0)
  const digits = start < 0 ? Buffer.of(0) : magnitude.subarray(start)
  const isSignBitSet = (digits[0] ?? 0) >= 0x80
  return isSignBitSet ? element(TAG.integer, Buffer.of(0), digits) : element(TAG.integer, digits)
}

/** @param id such as `2.5.29.15`. */
export function objectId(id: string): Buffer {
  const [first = 0, second = 0, ...rest] = id.split('.').map(Number)
  return element(TAG.objectId, Buffer.from([first * 40 + second, ...rest.flatMap(base128)]))
}

/** @param unusedBits the number of unused bits in the last byte, 0 to 7. */
export function bitString(bytes: Uint8Array, unusedBits = 0): Buffer {
  return element(TAG.bitString, Buffer.of(unusedBits), bytes)
}

/** Encodes a date with a precision of one second. */
export function time(date: Date): Buffer {
  const digits = `${date.toISOString().slice(0, 19).replaceAll(/[-:T]/g, '')}Z`
  return date.getUTCFullYear() < GENERALIZED_TIME_YEAR
    ? element(TAG.utcTime, Buffer.from(digits.slice(2)))
    : element(TAG.generalizedTime, Buffer.from(digits))
}

export interface DerElement {
  readonly tag: number
  readonly content: Buffer
  /** The whole element, including its tag and length. */
  readonly bytes: Buffer
}

/** Parses the consecutive elements in `bytes`. Errors: RangeError if one is truncated or malformed. */
export function readElements(bytes: Buffer): DerElement[] {
  const elements: DerElement[] = []
  for (let position = 0; position < bytes.length; ) {
    const tag = bytes.readUInt8(position)
    const firstLengthByte = bytes.readUInt8(position + 1)
    const lengthBytes = firstLengthByte < 0x80 ? 0 : firstLengthByte & 0x7f
    const start = position + 2 + lengthBytes
    const end = start + (lengthBytes === 0 ? firstLengthByte : bytes.readUIntBE(position + 2, lengthBytes))
    if (end > bytes.length) throw new RangeError(`an element of ${end - start} bytes is truncated`)
    elements.push({ tag, content: bytes.subarray(start, end), bytes: bytes.subarray(position, end) })
    position = end
  }
  return elements
}

/** Seven bits per byte; the high bit is set in all bytes but the last. */
function base128(value: number): number[] {
  const bytes = [value % 128]
  for (let rest = Math.floor(value / 128); rest > 0; rest = Math.floor(rest / 128)) bytes.unshift(0x80 | (rest % 128))
  return bytes
}
