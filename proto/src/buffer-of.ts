/** Converts the bytes fields of decoded messages to Buffers. */

/** Returns a view of the same memory, or null for an absent field. */
export function bufferOf(bytes: Uint8Array): Buffer
export function bufferOf(bytes: Uint8Array | null | undefined): Buffer | null
export function bufferOf(bytes: Uint8Array | null | undefined): Buffer | null {
  if (Buffer.isBuffer(bytes)) return bytes
  return bytes ? Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength) : null
}
