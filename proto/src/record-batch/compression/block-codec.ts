/**
 * The interface and helpers shared by the compression codecs.
 *
 * A "section" is the records part of a batch, after the header. Snappy and lz4 both divide a section into independently
 * compressed blocks.
 */
import { messageOf } from '../../stratalog-error.ts'
import { CorruptMessageError } from '../corrupt-message-error.ts'

export interface BlockCodec {
  /** @param level the codec-specific compression level; undefined = the codec's default. Ignored by snappy and lz4. */
  compressSync(input: Buffer, level: number | undefined): Buffer
  compress(input: Buffer, level: number | undefined): Promise<Buffer>
  /** Errors: CORRUPT_MESSAGE for malformed input, and as soon as the output would exceed `maxBytes`. */
  decompressSync(input: Buffer, maxBytes: number): Buffer
  decompress(input: Buffer, maxBytes: number): Promise<Buffer>
  /**
   * Like {@link decompressSync}, into memory that the next decompression may overwrite. It may return null instead of
   * an error, and for an input that only {@link decompress} can handle.
   */
  decompressBorrowed?(input: Buffer, maxBytes: number): Buffer | null
}

/** Compresses and decompresses single blocks. The caller handles framing and size limits. */
export interface RawBlocks {
  /** @param chunk the data of one block; must not exceed the codec's block size. */
  compressSync(chunk: Buffer): Buffer
  compress(chunk: Buffer): Promise<Buffer>
  /**
   * Decompresses a block. Throws on malformed input.
   * @param sizeMax an upper bound of the output size in bytes. The caller must keep it within its own size limit.
   */
  decompressSync(block: Buffer, sizeMax: number): Buffer
  decompress(block: Buffer, sizeMax: number): Promise<Buffer>
}

/** The uncompressed size of the blocks that we write. Match offsets in snappy and lz4 have 16 bits, or 64 KiB. */
export const CHUNK_BYTES_MAX: number = 64 * 1024
/**
 * Data up to this size is processed on the calling thread, because a round trip to the thread pool (about 0.1 ms) would
 * take longer than the work.
 */
export const SYNC_BYTES_MAX: number = 128 * 1024
/**
 * Up to this output size (3 ms of work), blocks are decompressed on the calling thread, because waking a pool thread
 * costs as much.
 */
export const SYNC_DECOMPRESS_BYTES_MAX: number = 4 * 1024 * 1024

/** Views of the input, {@link CHUNK_BYTES_MAX} bytes each except the last. */
export function chunksOf(input: Buffer): Buffer[] {
  const chunks: Buffer[] = []
  for (let start = 0; start < input.length; start += CHUNK_BYTES_MAX) {
    chunks.push(input.subarray(start, start + CHUNK_BYTES_MAX))
  }
  return chunks
}

/** Concatenates the parts. A single part is returned without a copy. */
export function joinParts(parts: readonly Buffer[]): Buffer {
  return parts.length === 1 ? parts[0]! : Buffer.concat(parts)
}

/** Converts any error of a compression library to CORRUPT_MESSAGE. */
export function toCorruptMessageError(codec: string, cause: unknown): CorruptMessageError {
  if (cause instanceof CorruptMessageError) return cause
  return new CorruptMessageError(`${codec} section does not decompress: ${messageOf(cause)}`, 0, cause)
}
