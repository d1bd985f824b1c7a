/**
 * The snappy codec, with the framing that Kafka uses (snappy-java's "xerial" format): a 16-byte header, followed by raw
 * snappy blocks, each prefixed with its int32 length. Some clients omit the framing, so input without the header is
 * treated as one raw block.
 *
 * Invariant: no block is decompressed until the declared output sizes of all blocks are known to be plausible and
 * within the size limit.
 */

import { CorruptMessageError } from '../corrupt-message-error.ts'
import { loadNative, memoize } from '../native-module.ts'
import {
  type BlockCodec,
  chunksOf,
  joinParts,
  type RawBlocks,
  SYNC_BYTES_MAX,
  SYNC_DECOMPRESS_BYTES_MAX,
  toCorruptMessageError,
} from './block-codec.ts'
import { compressSnappyBlock, decompressSnappyBlock, snappyBlockSize } from './snappy-block.ts'

/** `\x82SNAPPY\0`, version 1, compatible with 1. */
const XERIAL_HEADER = Buffer.from('82534e41505059000000000100000001', 'hex')
const XERIAL_MAGIC = XERIAL_HEADER.subarray(0, 8)

interface NativeSnappy {
  compressSync(input: Uint8Array, options: { copyOutputData: true }): Buffer
  compress(input: Uint8Array, options: { copyOutputData: true }): Promise<Buffer>
  uncompressSync(input: Uint8Array, options: { asBuffer: true; copyOutputData: true }): Buffer
  uncompress(input: Uint8Array, options: { asBuffer: true; copyOutputData: true }): Promise<Buffer>
}

interface SnappyBlock {
  readonly bytes: Buffer
  /** The decompressed size that the block declares. */
  readonly sizeBytes: number
}

export const jsSnappyCodec: BlockCodec = snappyCodecOf({
  compressSync: compressSnappyBlock,
  compress: async (chunk) => compressSnappyBlock(chunk),
  decompressSync: decompressSnappyBlock,
  decompress: async (block, sizeBytes) => decompressSnappyBlock(block, sizeBytes),
})

/** Returns the native codec, or null if the native package is not installed. */
export const nativeSnappyCodec: () => BlockCodec | null = memoize(() => {
  const native = loadNative<NativeSnappy>('snappy')
  return native === null ? null : snappyCodecOf(nativeBlocks(native))
})

export const snappyCodec = (): BlockCodec => nativeSnappyCodec() ?? jsSnappyCodec

function snappyCodecOf(raw: RawBlocks): BlockCodec {
  const compressSync = (input: Buffer): Buffer => frameBlocks(chunksOf(input).map(raw.compressSync))
  const decompressBlocksSync = (blocks: readonly SnappyBlock[]): Buffer => {
    try {
      return joinParts(blocks.map(({ bytes, sizeBytes }) => raw.decompressSync(bytes, sizeBytes)))
    } catch (error) {
      throw toCorruptMessageError('snappy', error)
    }
  }
  return {
    compressSync,
    decompressSync: (input, maxBytes) => decompressBlocksSync(findBlocks(input, maxBytes)),
    async compress(input) {
      if (input.length <= SYNC_BYTES_MAX) return compressSync(input)
      return frameBlocks(await Promise.all(chunksOf(input).map(raw.compress)))
    },
    async decompress(input, maxBytes) {
      const blocks = findBlocks(input, maxBytes)
      const outputBytes = blocks.reduce((total, block) => total + block.sizeBytes, 0)
      if (outputBytes <= SYNC_DECOMPRESS_BYTES_MAX) return decompressBlocksSync(blocks)
      try {
        return joinParts(await Promise.all(blocks.map(({ bytes, sizeBytes }) => raw.decompress(bytes, sizeBytes))))
      } catch (error) {
        throw toCorruptMessageError('snappy', error)
      }
    },
  }
}

/**
 * Adapts the native package. It sets `copyOutputData`, because otherwise each result is an external buffer.
 * Creating such a buffer takes six times as long as the compression itself.
 */
function nativeBlocks(snappy: NativeSnappy): RawBlocks {
  const compressOptions = { copyOutputData: true } as const
  const decompressOptions = { asBuffer: true, copyOutputData: true } as const
  return {
    compressSync: (chunk) => snappy.compressSync(chunk, compressOptions),
    compress: (chunk) => snappy.compress(chunk, compressOptions),
    decompressSync: (block) => snappy.uncompressSync(block, decompressOptions),
    decompress: (block) => snappy.uncompress(block, decompressOptions),
  }
}

function frameBlocks(blocks: readonly Buffer[]): Buffer {
  const total = blocks.reduce((sum, block) => sum + 4 + block.length, XERIAL_HEADER.length)
  const output = Buffer.allocUnsafe(total)
  let to = XERIAL_HEADER.copy(output)
  for (const block of blocks) {
    to = output.writeInt32BE(block.length, to)
    to += block.copy(output, to)
  }
  return output
}

function findBlocks(input: Buffer, maxBytes: number): SnappyBlock[] {
  if (!input.subarray(0, XERIAL_MAGIC.length).equals(XERIAL_MAGIC)) return [blockAt(input, 0, input.length, maxBytes)]
  if (input.length < XERIAL_HEADER.length) throw new CorruptMessageError('snappy header is truncated', input.length)
  const blocks: SnappyBlock[] = []
  let remainingOutputBytes = maxBytes
  let at = XERIAL_HEADER.length
  while (at < input.length) {
    const start = at + 4
    const length = start <= input.length ? input.readInt32BE(at) : -1
    if (length < 0 || length > input.length - start) {
      throw new CorruptMessageError(`snappy block of ${length} bytes is truncated`, at)
    }
    const block = blockAt(input, start, start + length, remainingOutputBytes)
    blocks.push(block)
    remainingOutputBytes -= block.sizeBytes
    at = start + length
  }
  return blocks
}

function blockAt(input: Buffer, start: number, end: number, maxBytes: number): SnappyBlock {
  const sizeBytes = snappyBlockSize(input, start, end)
  if (sizeBytes > maxBytes) throw new CorruptMessageError('records decompress beyond the limit', start)
  return { bytes: input.subarray(start, end), sizeBytes }
}
