/**
 * Computes CRC-32C with the native package, if it is installed. Short ranges use JavaScript, which is faster for them.
 *
 * Do not upgrade @node-rs/crc32 to 1.10.8. That version makes a function call per eight bytes and is half as fast.
 */
import { crc32cJs } from './crc32c-js.ts'
import { loadNative } from './native-module.ts'

interface NativeCrc {
  crc32c(input: Uint8Array, initialState?: number): number
}

const native = loadNative<NativeCrc>('@node-rs/crc32')
/** Below this size JavaScript is faster (measured on x64). */
const NATIVE_BYTES_MIN = 384

/**
 * CRC-32C of `buffer[start, end)` as uint32.
 * @param seed the CRC of the preceding bytes, to continue a checksum; 0 to start one.
 */
export function crc32c(buffer: Uint8Array, start = 0, end: number = buffer.length, seed = 0): number {
  if (native === null || end - start < NATIVE_BYTES_MIN) return crc32cJs(buffer, start, end, seed)
  const range = start === 0 && end === buffer.length ? buffer : buffer.subarray(start, end)
  return native.crc32c(range, seed)
}
