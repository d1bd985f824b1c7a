/** Splits DER (ITU-T X.690) into elements. Principals and issuer ids are derived from a certificate's exact bytes. */

export interface DerElement {
  readonly tag: number
  readonly content: Buffer
  /** The whole element, including its tag and length. */
  readonly bytes: Buffer
}

/** Parses the consecutive elements in `bytes`. Errors: RangeError if one is truncated or malformed. */
export function readElements(bytes: Buffer): DerElement[] {
  const elements: DerElement[] = []
  for (let position = 0; position < bytes.length;) {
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
