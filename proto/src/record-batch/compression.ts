/**
 * Compresses and decompresses the records of a batch, in Kafka's framing for each codec.
 *
 * Invariant: decompression never yields more than `maxBytes`. Malformed input throws CORRUPT_MESSAGE, whichever
 * compression library is in use.
 * The asynchronous functions work in the thread pool.
 */

import type { CompressionName } from './codec.ts'
import type { BlockCodec } from './compression/block-codec.ts'
import { lz4Codec } from './compression/lz4-codec.ts'
import { snappyCodec } from './compression/snappy-codec.ts'
import { gzipCodec, zstdCodec } from './compression/zlib-codecs.ts'

/** Default limit on the decompressed size of a batch's records. */
export const DECOMPRESSED_BYTES_MAX: number = 256 * 1024 * 1024

const CODECS: { readonly [Name in Exclude<CompressionName, 'none'>]: () => BlockCodec } = {
  gzip: () => gzipCodec,
  snappy: snappyCodec,
  lz4: () => lz4Codec,
  zstd: () => zstdCodec,
}

/**
 * Compresses on the calling thread. The codec `none` returns `input`.
 *
 * @param level 0..9 for gzip, up to 22 for zstd; undefined selects the codec's default. Other codecs ignore it.
 */
export function compressSync(codec: CompressionName, input: Buffer, level?: number): Buffer {
  return codec === 'none' ? input : CODECS[codec]().compressSync(input, level)
}

/** Like {@link compressSync}, in the thread pool; `input` must not change until the promise settles. */
export async function compress(codec: CompressionName, input: Buffer, level?: number): Promise<Buffer> {
  return codec === 'none' ? input : CODECS[codec]().compress(input, level)
}

/** Decompresses to at most `maxBytes` (inclusive). Errors: CORRUPT_MESSAGE. `none` returns `input`. */
export function decompressSync(
  codec: CompressionName,
  input: Buffer,
  maxBytes: number = DECOMPRESSED_BYTES_MAX,
): Buffer {
  return codec === 'none' ? input : CODECS[codec]().decompressSync(input, maxBytes)
}

/** See {@link BlockCodec.decompressBorrowed}. */
export function decompressBorrowed(codec: CompressionName, input: Buffer, maxBytes: number): Buffer | null {
  if (codec === 'none') return input
  const { decompressBorrowed, decompressSync } = CODECS[codec]()
  return (decompressBorrowed ?? decompressSync)(input, maxBytes)
}

/** Like {@link decompressSync}, in the thread pool; `input` must not change until the promise settles. */
export async function decompress(
  codec: CompressionName,
  input: Buffer,
  maxBytes: number = DECOMPRESSED_BYTES_MAX,
): Promise<Buffer> {
  return codec === 'none' ? input : CODECS[codec]().decompress(input, maxBytes)
}
