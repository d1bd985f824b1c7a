/** Decides whether a key, value or header value is presented as text or in base64. */
import { isUtf8 } from 'node:buffer'

const SPACE = 0x20

/**
 * Whether the bytes start with a control character and contain NUL. Such bytes count as binary even if they are valid
 * UTF-8. Examples are a schema registry's prefix and small fixed-width integers. Text that merely contains NUL is not
 * affected.
 */
export function hasBinaryPrefix(bytes: Uint8Array): boolean {
  return bytes.length > 0 && bytes[0]! < SPACE && bytes.includes(0)
}

export function isText(bytes: Uint8Array): boolean {
  return !hasBinaryPrefix(bytes) && isUtf8(bytes)
}

/** Bytes as a member of a JSON object: `<name>` for text and null, `<name>Base64` for binary data. */
export function bytesAsJson(name: string, bytes: Buffer | null): Record<string, string | null> {
  if (bytes === null) return { [name]: null }
  return isText(bytes) ? { [name]: bytes.toString() } : { [`${name}Base64`]: bytes.toString('base64') }
}
