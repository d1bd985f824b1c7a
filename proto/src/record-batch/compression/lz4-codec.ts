/**
 * The lz4 codec as Kafka uses it: one LZ4 frame of version 1, with independent blocks and only a header checksum.
 *
 * Kafka's Java client writes blocks of 64 KiB and reads any size. With native code, inputs of up to 4 MiB are written
 * as one block, which decompresses in one step. That covers nearly every batch. Larger inputs are split into 64 KiB
 * blocks, because they go through the thread pool, and the native package retains one block's memory per thread.
 *
 * The frame is always parsed here first (lz4-frame.ts). Native code only decompresses single blocks, because its own
 * frame functions are five times slower. Decompression on the calling thread tries WebAssembly first, which is faster
 * still.
 */

import { loadNative, memoize } from '../native-module.ts'
import {
  type BlockCodec,
  CHUNK_BYTES_MAX,
  chunksOf,
  joinParts,
  type RawBlocks,
  SYNC_BYTES_MAX,
  SYNC_DECOMPRESS_BYTES_MAX,
  toCorruptMessageError,
} from './block-codec.ts'
import { compressLz4Block, decompressLz4Block } from './lz4-block.ts'
import {
  checkLz4Content,
  decompressLz4Frame,
  frameLz4Blocks,
  LZ4_BLOCK_BYTES_MAX,
  type Lz4Frame,
  type Lz4FrameBlock,
  parseLz4Frame,
} from './lz4-frame.ts'
import { wasmLz4 } from './lz4-wasm.ts'

/** The native package. Its compressed blocks are prefixed with their uncompressed size (uint32, little endian). */
interface NativeLz4 {
  compressSync(input: Uint8Array): Buffer
  compress(input: Uint8Array): Promise<Buffer>
  uncompressSync(input: Uint8Array): Buffer
  uncompress(input: Uint8Array): Promise<Buffer>
}

/** A codec that also accepts an already parsed frame. */
interface Lz4Codec extends BlockCodec {
  decompressSync(input: Buffer, maxBytes: number, frame?: Lz4Frame): Buffer
  decompress(input: Buffer, maxBytes: number, frame?: Lz4Frame): Promise<Buffer>
}

const SIZE_PREFIX_BYTES = 4
const SCRATCH_BYTES = 1024 * 1024

export const jsLz4Codec: Lz4Codec = lz4CodecOf(CHUNK_BYTES_MAX, {
  compressSync: compressLz4Block,
  compress: async (chunk) => compressLz4Block(chunk),
  decompressSync: decompressIndependentBlock,
  decompress: async (block, sizeMax) => decompressIndependentBlock(block, sizeMax),
})

/** Returns the native codec, or null if the native package is not installed. */
export const nativeLz4Codec: () => Lz4Codec | null = memoize(() => {
  const native = loadNative<NativeLz4>('lz4-napi')
  return native === null ? null : lz4CodecOf(LZ4_BLOCK_BYTES_MAX, nativeBlocks(native))
})

const nativeOrJsCodec = (): Lz4Codec => nativeLz4Codec() ?? jsLz4Codec

/** Frames that WebAssembly cannot decompress fall back to the other implementations, which also report the errors. */
export const lz4Codec: BlockCodec = {
  compressSync: (input, level) => nativeOrJsCodec().compressSync(input, level),
  compress: (input, level) => nativeOrJsCodec().compress(input, level),
  decompressSync(input, maxBytes) {
    const frame = parseLz4Frame(input)
    const output = decompressInWasm(input, maxBytes, frame)
    return output === null ? nativeOrJsCodec().decompressSync(input, maxBytes, frame) : Buffer.from(output)
  },
  async decompress(input, maxBytes) {
    const frame = parseLz4Frame(input)
    const output = decompressInWasm(input, maxBytes, frame)
    return output === null ? await nativeOrJsCodec().decompress(input, maxBytes, frame) : Buffer.from(output)
  },
  decompressBorrowed: (input, maxBytes) => decompressInWasm(input, maxBytes, parseLz4Frame(input)),
}

function decompressInWasm(input: Buffer, maxBytes: number, frame: Lz4Frame): Buffer | null {
  if (frame.outputBytesMax > SYNC_DECOMPRESS_BYTES_MAX) return null
  const output = wasmLz4()?.decompress(input, frame, maxBytes) ?? null
  return output === null ? null : checkLz4Content(output, frame)
}

/** @param singleBlockBytesMax input up to this size is compressed as a single block. */
function lz4CodecOf(singleBlockBytesMax: number, raw: RawBlocks): Lz4Codec {
  const blocksOf = (input: Buffer): Buffer[] =>
    input.length > 0 && input.length <= singleBlockBytesMax ? [input] : chunksOf(input)
  const compressSync = (input: Buffer): Buffer => {
    const chunks = blocksOf(input)
    return frameLz4Blocks(chunks, chunks.map(raw.compressSync))
  }
  const decompressSync = (input: Buffer, maxBytes: number, frame = parseLz4Frame(input)): Buffer => {
    if (needsSequentialDecode(frame, maxBytes))
      return checkLz4Content(decompressLz4Frame(input, frame, maxBytes), frame)
    try {
      const parts = frame.blocks.map((block) =>
        block.compressed ? raw.decompressSync(bytesOf(input, block), block.sizeMax) : bytesOf(input, block),
      )
      return checkLz4Content(joinParts(parts), frame)
    } catch (error) {
      throw toCorruptMessageError('lz4', error)
    }
  }
  return {
    compressSync,
    decompressSync,
    async compress(input) {
      if (input.length <= SYNC_BYTES_MAX) return compressSync(input)
      const chunks = blocksOf(input)
      return frameLz4Blocks(chunks, await Promise.all(chunks.map(raw.compress)))
    },
    async decompress(input, maxBytes, frame = parseLz4Frame(input)) {
      if (frame.outputBytesMax <= SYNC_DECOMPRESS_BYTES_MAX || needsSequentialDecode(frame, maxBytes)) {
        return decompressSync(input, maxBytes, frame)
      }
      try {
        const parts = frame.blocks.map(async (block) =>
          block.compressed ? raw.decompress(bytesOf(input, block), block.sizeMax) : bytesOf(input, block),
        )
        return checkLz4Content(joinParts(await Promise.all(parts)), frame)
      } catch (error) {
        throw toCorruptMessageError('lz4', error)
      }
    },
  }
}

/**
 * Whether the blocks must be decompressed one after another. That is so if they are linked, and thus refer to earlier
 * blocks. It is also so if the output might exceed `maxBytes`, because only decompressing reveals its exact size.
 */
function needsSequentialDecode(frame: Lz4Frame, maxBytes: number): boolean {
  return frame.linked || frame.outputBytesMax > maxBytes
}

function nativeBlocks(lz4: NativeLz4): RawBlocks {
  const scratch = Buffer.allocUnsafeSlow(SCRATCH_BYTES)
  return {
    compressSync: (chunk) => lz4.compressSync(chunk).subarray(SIZE_PREFIX_BYTES),
    compress: async (chunk) => (await lz4.compress(chunk)).subarray(SIZE_PREFIX_BYTES),
    decompressSync: (block, sizeMax) => lz4.uncompressSync(withSizePrefix(block, sizeMax, scratch)),
    decompress: (block, sizeMax) => lz4.uncompress(withSizePrefix(block, sizeMax)),
  }
}

/**
 * Copies a block behind the size prefix that the native package expects.
 * @param scratch used if it is large enough; the result is then valid until the next call.
 */
function withSizePrefix(block: Buffer, sizeMax: number, scratch?: Buffer): Buffer {
  const sizeBytes = SIZE_PREFIX_BYTES + block.length
  const fits = scratch !== undefined && sizeBytes <= scratch.length
  const prefixed = fits ? scratch.subarray(0, sizeBytes) : Buffer.allocUnsafe(sizeBytes)
  prefixed.writeUInt32LE(sizeMax)
  block.copy(prefixed, SIZE_PREFIX_BYTES)
  return prefixed
}

function decompressIndependentBlock(block: Buffer, sizeMax: number): Buffer {
  const output = Buffer.allocUnsafe(sizeMax)
  return output.subarray(0, decompressLz4Block(block, 0, block.length, output, 0, 0, sizeMax))
}

function bytesOf(input: Buffer, block: Lz4FrameBlock): Buffer {
  return input.subarray(block.start, block.end)
}
