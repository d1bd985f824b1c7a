/**
 * Decodes a hand-edited file: UTF-8, or UTF-16 with a byte order mark, as some editors save it. The mark is removed.
 *
 * Errors: RangeError with a hint for any other encoding.
 */
export function decodeText(bytes: Uint8Array): string {
  const [first, second] = bytes
  const isUtf16Le = first === 0xff && second === 0xfe
  const encoding = isUtf16Le ? 'utf-16le' : first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8'
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes)
  } catch (cause) {
    throw new RangeError(`it is not ${encoding} text: save it as UTF-8`, { cause })
  }
}
