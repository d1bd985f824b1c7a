/**
 * The gzip and zstd codecs, built on node:zlib. They compress a *section*, which is the records part of a batch, to one
 * RFC 1952 stream or one RFC 8878 frame.
 *
 * Decompression stops as soon as the output exceeds `maxBytes`. In addition to the output, zstd allocates the window
 * that a frame declares; node:zlib rejects windows above 128 MiB. Bytes after the first zstd frame are ignored (see
 * client-framing.ts). Small sections are processed on the calling thread, because a stream and the thread pool would
 * cost more than the work.
 */
import { promisify } from 'node:util'
import zlib, { constants, type ZlibOptions, type ZstdOptions } from 'node:zlib'
import { type BlockCodec, SYNC_BYTES_MAX, toCorruptMessageError } from './block-codec.ts'
import { ReusedDecoder } from './reused-decoder.ts'
import { zstdFrameEnd } from './zstd-frame.ts'

/** Deno lacks `constants.ZSTD_CLEVEL_DEFAULT`. */
const ZSTD_DEFAULT_LEVEL = 3

/** The functions of one format in node:zlib. */
interface ZlibFormat<Options> {
  readonly name: string
  readonly compressSync: (input: Buffer, options: Options) => Buffer
  readonly compress: (input: Buffer, options: Options) => Promise<Buffer>
  readonly decompressSync: (input: Buffer, options: OutputLimits) => Buffer
  readonly decompress: (input: Buffer, options: OutputLimits) => Promise<Buffer>
  readonly decompressBorrowed: (input: Buffer, maxBytes: number) => Buffer | null
  readonly compressOptions: (input: Buffer, level: number | undefined) => Options
}

interface OutputLimits {
  readonly chunkSize: number
  readonly maxOutputLength: number
}

/** Bounds on the size of the chunks in which output is collected. Each full chunk costs a trip to the thread pool. */
const OUTPUT_CHUNK_BYTES_MIN = 64 * 1024
const OUTPUT_CHUNK_BYTES_MAX = 256 * 1024
/** Sections up to this size are processed on the calling thread. */
const SMALL_BYTES_MAX = 8 * 1024

const gzipDecoder = new ReusedDecoder({ create: zlib.createGunzip, finishFlush: constants.Z_FINISH, needsReset: true })
const zstdDecoder = new ReusedDecoder({
  create: zlib.createZstdDecompress,
  finishFlush: constants.ZSTD_e_end,
  needsReset: false,
})

/** Levels 0..9, default 6. */
export const gzipCodec: BlockCodec = zlibCodec({
  name: 'gzip',
  compressSync: zlib.gzipSync,
  compress: promisify<Buffer, ZlibOptions, Buffer>(zlib.gzip),
  decompressSync: zlib.gunzipSync,
  decompress: promisify<Buffer, ZlibOptions, Buffer>(zlib.gunzip),
  decompressBorrowed: (input, maxBytes) => gzipDecoder.decompress(input, maxBytes),
  compressOptions: (input, level): ZlibOptions => ({
    chunkSize: chunkBytes(input.length),
    level: level ?? constants.Z_DEFAULT_COMPRESSION,
  }),
})

/** Levels 1..22, default 3; negative levels are faster still. */
export const zstdCodec: BlockCodec = zlibCodec({
  name: 'zstd',
  compressSync: zlib.zstdCompressSync,
  compress: promisify<Buffer, ZstdOptions, Buffer>(zlib.zstdCompress),
  decompressSync: (input, limits) => zlib.zstdDecompressSync(firstFrame(input), limits),
  decompress: (input, limits) => promisify<Buffer, ZstdOptions, Buffer>(zlib.zstdDecompress)(firstFrame(input), limits),
  // A whole frame leaves the decoder ready for the next one.
  decompressBorrowed: (input, maxBytes) => zstdDecoder.decompress(firstFrame(input), maxBytes),
  compressOptions: (input, level): ZstdOptions => ({
    chunkSize: chunkBytes(input.length),
    params: { [constants.ZSTD_c_compressionLevel]: level ?? ZSTD_DEFAULT_LEVEL },
    // Declaring the size caps the frame's window at that size, so readers allocate less.
    pledgedSrcSize: input.length,
  }),
})

function firstFrame(section: Buffer): Buffer {
  return section.subarray(0, zstdFrameEnd(section, 0))
}

function zlibCodec<Options>(format: ZlibFormat<Options>): BlockCodec {
  return {
    compressSync: (input, level) => format.compressSync(input, format.compressOptions(input, level)),
    async compress(input, level) {
      const options = format.compressOptions(input, level)
      return input.length <= SMALL_BYTES_MAX ? format.compressSync(input, options) : format.compress(input, options)
    },
    decompressSync(input, maxBytes) {
      try {
        return format.decompressSync(input, outputLimits(input, maxBytes))
      } catch (error) {
        throw toCorruptMessageError(format.name, error)
      }
    },
    decompressBorrowed: format.decompressBorrowed,
    async decompress(input, maxBytes) {
      try {
        return await decompressInlineOrPooled(format, input, maxBytes)
      } catch (error) {
        const cause = isOutputTooLarge(error)
          ? new Error(`it expands to more than ${maxBytes} bytes, which is the limit`)
          : error
        throw toCorruptMessageError(format.name, cause)
      }
    },
  }
}

/**
 * Decompresses on the calling thread if input and output are small. If a small input turns out to have a large output,
 * decompression starts over in the thread pool.
 */
async function decompressInlineOrPooled<Options>(
  format: ZlibFormat<Options>,
  input: Buffer,
  maxBytes: number,
): Promise<Buffer> {
  const syncBytesMax = Math.min(maxBytes, SYNC_BYTES_MAX)
  if (input.length <= SMALL_BYTES_MAX) {
    try {
      return format.decompressSync(input, outputLimits(input, syncBytesMax))
    } catch (error) {
      if (syncBytesMax === maxBytes || !isOutputTooLarge(error)) throw error
    }
  }
  return format.decompress(input, outputLimits(input, maxBytes))
}

function isOutputTooLarge(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'ERR_BUFFER_TOO_LARGE'
}

function outputLimits(input: Buffer, maxBytes: number): OutputLimits {
  return { chunkSize: chunkBytes(Math.min(8 * input.length, maxBytes)), maxOutputLength: Math.max(1, maxBytes) }
}

function chunkBytes(expectedBytes: number): number {
  return Math.min(OUTPUT_CHUNK_BYTES_MAX, Math.max(OUTPUT_CHUNK_BYTES_MIN, expectedBytes))
}
