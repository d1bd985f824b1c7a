/**
 * The LZ4 frame around blocks: `magic, FLG, BD, [content size], HC, blocks, end mark, [content checksum]`.
 *
 * A frame is parsed completely before any block is decompressed, so no decompression is wasted on a malformed one. The
 * input must be exactly one frame; dictionaries are rejected.
 * Source: lz4/lz4 doc/lz4_Frame_format.md; Kafka Lz4BlockInputStream.
 */
import { decompressLz4Block, lz4Error } from './lz4-block.ts'
import { xxhash32 } from './xxhash32.ts'

const FRAME_MAGIC = 0x184d_2204
/** The frame header that Kafka's Java client writes: version 01, independent blocks of 64 KiB, and header checksum. */
const SMALL_BLOCKS_HEADER = Buffer.from('04224d18604082', 'hex')
const INDEPENDENT_BLOCKS_AND_CONTENT_SIZE = 0x68
const SIZE_CODE_MIN = 4
const SIZE_CODE_MAX = 7
const END_MARK = Buffer.alloc(4)
const UNCOMPRESSED_BIT = 0x8000_0000
/** The highest compression ratio of an LZ4 block. */
const EXPANSION_MAX = 255

export const LZ4_BLOCK_BYTES_MAX: number = blockBytesOf(SIZE_CODE_MAX)

export interface Lz4FrameBlock {
  readonly start: number
  readonly end: number
  readonly compressed: boolean
  /** Upper bound of the block's decompressed size, in bytes. */
  readonly sizeMax: number
}

export interface Lz4Frame {
  readonly blocks: readonly Lz4FrameBlock[]
  /** Upper bound of the whole output. */
  readonly outputBytesMax: number
  /** Largest output of a block that the header allows. */
  readonly blockBytesMax: number
  /** Whether blocks may refer to earlier ones. */
  readonly linked: boolean
  readonly contentSizeBytes: number | null
  readonly contentChecksum: number | null
}

/**
 * Builds a frame from the compressed `blocks`. Blocks that did not shrink are stored uncompressed.
 *
 * @param chunks the uncompressed blocks, none longer than the first.
 */
export function frameLz4Blocks(chunks: readonly Buffer[], blocks: readonly Buffer[]): Buffer {
  const parts: Buffer[] = [headerOf(chunks)]
  for (const [index, chunk] of chunks.entries()) {
    const block = blocks[index]!
    const isStoredUncompressed = block.length >= chunk.length
    const size = Buffer.allocUnsafe(4)
    size.writeUInt32LE(isStoredUncompressed ? (chunk.length | UNCOMPRESSED_BIT) >>> 0 : block.length)
    parts.push(size, isStoredUncompressed ? chunk : block)
  }
  parts.push(END_MARK)
  return Buffer.concat(parts)
}

/** Checks structure and checksums of header and blocks. Errors: CORRUPT_MESSAGE. */
export function parseLz4Frame(input: Buffer): Lz4Frame {
  if (input.length < 7 || input.readUInt32LE(0) !== FRAME_MAGIC) throw lz4Error('frame has no magic', 0)
  const flags = input[4]!
  const descriptor = input[5]!
  const sizeCode = (descriptor >>> 4) & 7
  if (flags >>> 6 !== 1 || flags & 0x03) throw lz4Error(`frame flags are ${flags}`, 4)
  if (descriptor & 0x8f || sizeCode < SIZE_CODE_MIN) throw lz4Error(`block descriptor is ${descriptor}`, 5)
  const hasContentSize = (flags & 0x08) !== 0
  const headerEnd = hasContentSize ? 15 : 7
  if (input.length < headerEnd) throw lz4Error('frame header is truncated', input.length)
  if (((xxhash32(input, 4, headerEnd - 1) >>> 8) & 0xff) !== input[headerEnd - 1]) {
    throw lz4Error('header checksum does not match', headerEnd - 1)
  }
  const contentSizeBytes = hasContentSize ? input.readUInt32LE(6) + input.readUInt32LE(10) * 2 ** 32 : null
  const sizes = { blockBytesMax: blockBytesOf(sizeCode), contentSizeBytes }
  const { blocks, end, outputBytesMax } = parseBlocks(input, headerEnd, sizes, (flags & 0x10) !== 0)
  const hasContentChecksum = (flags & 0x04) !== 0
  const frameEnd = hasContentChecksum ? end + 4 : end
  if (frameEnd !== input.length) throw lz4Error(`frame ends at ${frameEnd} of ${input.length} bytes`, end)
  return {
    blocks,
    outputBytesMax,
    blockBytesMax: sizes.blockBytesMax,
    linked: (flags & 0x20) === 0,
    contentSizeBytes,
    contentChecksum: hasContentChecksum ? input.readUInt32LE(end) : null,
  }
}

/** Decompresses a frame's blocks in order, in JavaScript. Errors: CORRUPT_MESSAGE for output beyond `maxBytes`. */
export function decompressLz4Frame(input: Buffer, frame: Lz4Frame, maxBytes: number): Buffer {
  const output = Buffer.allocUnsafe(Math.min(frame.outputBytesMax, maxBytes))
  let outputPosition = 0
  for (const { start, end, compressed, sizeMax } of frame.blocks) {
    const blockEnd = Math.min(output.length, outputPosition + sizeMax)
    if (compressed) {
      outputPosition = decompressLz4Block(
        input,
        start,
        end,
        output,
        outputPosition,
        frame.linked ? 0 : outputPosition,
        blockEnd,
      )
    } else {
      if (end - start > blockEnd - outputPosition) throw lz4Error('records decompress beyond the limit', start)
      outputPosition += input.copy(output, outputPosition, start, end)
    }
  }
  return output.subarray(0, outputPosition)
}

/** Checks the output against header and trailer, and returns it. */
export function checkLz4Content(output: Buffer, frame: Lz4Frame): Buffer {
  const { contentSizeBytes, contentChecksum } = frame
  if (contentSizeBytes !== null && contentSizeBytes !== output.length) {
    throw lz4Error(`frame holds ${output.length} bytes, not ${contentSizeBytes}`, 6)
  }
  if (contentChecksum !== null && contentChecksum !== xxhash32(output, 0, output.length)) {
    throw lz4Error('content checksum does not match', 0)
  }
  return output
}

function parseBlocks(
  input: Buffer,
  headerEnd: number,
  { blockBytesMax, contentSizeBytes }: { blockBytesMax: number; contentSizeBytes: number | null },
  checksummed: boolean,
): { blocks: Lz4FrameBlock[]; end: number; outputBytesMax: number } {
  const expandedBytesMax = Math.min(blockBytesMax, contentSizeBytes ?? blockBytesMax)
  const blocks: Lz4FrameBlock[] = []
  let outputBytesMax = 0
  let at = headerEnd
  for (;;) {
    if (input.length - at < 4) throw lz4Error('frame has no end mark', at)
    const word = input.readUInt32LE(at)
    at += 4
    if (word === 0) return { blocks, end: at, outputBytesMax }
    const compressed = word < UNCOMPRESSED_BIT
    const length = compressed ? word : word - UNCOMPRESSED_BIT
    const end = at + length
    const next = checksummed ? end + 4 : end
    if (length > blockBytesMax || next > input.length) throw lz4Error(`block of ${length} bytes`, at - 4)
    if (checksummed && xxhash32(input, at, end) !== input.readUInt32LE(end)) {
      throw lz4Error('block checksum does not match', end)
    }
    const sizeMax = compressed ? Math.min(expandedBytesMax, length * EXPANSION_MAX) : length
    blocks.push({ start: at, end, compressed, sizeMax })
    outputBytesMax += sizeMax
    at = next
  }
}

/**
 * Builds a frame header that declares the smallest block size that fits. With blocks above 64 KiB it also declares the
 * content size, so that readers can allocate the exact amount.
 */
function headerOf(chunks: readonly Buffer[]): Buffer {
  const chunkBytes = chunks[0]?.length ?? 0
  let sizeCode = SIZE_CODE_MIN
  while (blockBytesOf(sizeCode) < chunkBytes) sizeCode++
  if (sizeCode === SIZE_CODE_MIN) return SMALL_BLOCKS_HEADER
  const header = Buffer.alloc(15)
  header.writeUInt32LE(FRAME_MAGIC)
  header[4] = INDEPENDENT_BLOCKS_AND_CONTENT_SIZE
  header[5] = sizeCode << 4
  header.writeUIntLE(
    chunks.reduce((bytes, chunk) => bytes + chunk.length, 0),
    6,
    6,
  )
  header[14] = (xxhash32(header, 4, 14) >>> 8) & 0xff
  return header
}

function blockBytesOf(sizeCode: number): number {
  return 1 << (8 + 2 * sizeCode)
}
