/**
 * Rejects compressed records that Stratalog can decompress but that some Kafka clients would misread or fail to read.
 *
 * Only new batches from producers are checked. Readers stay lenient, because earlier releases stored such batches.
 *
 * | Codec | Rejected | Reason |
 * |---|---|---|
 * | gzip | records after the first member; padding | librdkafka skips those records; Go's gzip fails on padding |
 * | zstd | data after the first frame, unless skippable or empty | node:zlib ignores it; libzstd reads or fails |
 * | lz4 | linked blocks, empty blocks, a block that ends too soon after a match | the Java client or liblz4 fails |
 *
 * The snappy and lz4 readers themselves reject trailing bytes and further frames.
 */
import { promisify } from 'node:util'
import { gunzip, inflateRaw, type Zlib } from 'node:zlib'
import type { CompressionName } from './codec.ts'
import { measureLz4Block } from './compression/lz4-block.ts'
import { parseLz4Frame } from './compression/lz4-frame.ts'
import { zstdFrameEnd } from './compression/zstd-frame.ts'
import { decompressSync } from './compression.ts'
import { CorruptMessageError } from './corrupt-message-error.ts'

/** RFC 1952, section 2.3. */
const GZIP_MEMBER_START = Buffer.from('1f8b08', 'hex')
const GZIP_FIXED_HEADER_BYTES = 10
const GZIP_TRAILER_BYTES = 8
const GZIP_FLAG = { headerCrc: 2, extra: 4, name: 8, comment: 16 } as const

/** RFC 8878, section 3.1. */
/** Limits the frames of a batch, because checking each additional frame needs a new decompression context. */
const ZSTD_FRAMES_MAX = 16

/** The result of node:zlib with the option `info`. `bytesWritten` is the input that it consumed. */
interface ZlibResult {
  readonly buffer: Buffer
  readonly engine: Pick<Zlib, 'bytesWritten'>
}
type Inflate = (input: Buffer, options: { readonly info: true }) => Promise<ZlibResult>

const inflateWithInfo = promisify(inflateRaw) as unknown as Inflate
const gunzipWithInfo = promisify(gunzip) as unknown as Inflate

/**
 * Checks that other Kafka clients can read a batch's compressed records. Errors: CORRUPT_MESSAGE.
 * @param section the compressed records. They must already have decompressed without an error.
 * @param uncompressedBytes their size after decompression.
 */
export async function checkClientFraming(
  codec: CompressionName,
  section: Buffer,
  uncompressedBytes: number,
): Promise<void> {
  if (!checkUsualFraming(codec, section, uncompressedBytes)) await checkGzip(section, uncompressedBytes)
}

/** Like {@link checkClientFraming}, but returns false for gzip that would have to be inflated again. */
export function checkUsualFraming(codec: CompressionName, section: Buffer, uncompressedBytes: number): boolean {
  if (codec === 'zstd') checkZstd(section)
  else if (codec === 'lz4') checkLz4(section)
  if (codec !== 'gzip') return true
  // Each gzip member ends with its uncompressed size. If the bytes of the total size occur only at the very end, and no
  // second member header occurs, then there is only one member.
  const size = Buffer.alloc(4)
  size.writeUInt32LE(uncompressedBytes)
  const isSizeLast = section.indexOf(size, gzipHeaderEnd(section)) === section.length - size.length
  return isSizeLast && !section.includes(GZIP_MEMBER_START, 1)
}

async function checkGzip(section: Buffer, uncompressedBytes: number): Promise<void> {
  const start = gzipHeaderEnd(section)
  const first = await inflateWithInfo(section.subarray(start), { info: true })
  const end = start + first.engine.bytesWritten + GZIP_TRAILER_BYTES
  if (first.buffer.length !== uncompressedBytes) {
    throw new CorruptMessageError('gzip records continue after the first member, where some clients stop reading', end)
  }
  const trailing = section.subarray(end)
  const trailingMemberBytes =
    trailing[0] === GZIP_MEMBER_START[0] ? (await gunzipWithInfo(trailing, { info: true })).engine.bytesWritten : 0
  if (trailingMemberBytes < trailing.length) {
    throw new CorruptMessageError(
      `${trailing.length - trailingMemberBytes} bytes follow the last gzip member`,
      end + trailingMemberBytes,
    )
  }
}

function gzipHeaderEnd(section: Buffer): number {
  const flags = section[3]!
  let at = GZIP_FIXED_HEADER_BYTES
  if (flags & GZIP_FLAG.extra) at += 2 + section.readUInt16LE(at)
  if (flags & GZIP_FLAG.name) at = section.indexOf(0, at) + 1
  if (flags & GZIP_FLAG.comment) at = section.indexOf(0, at) + 1
  return flags & GZIP_FLAG.headerCrc ? at + 2 : at
}

function checkZstd(section: Buffer): void {
  let at = zstdFrameEnd(section, 0)
  for (let frameCount = 1; at < section.length; frameCount++) {
    if (frameCount === ZSTD_FRAMES_MAX) throw new CorruptMessageError(`more than ${ZSTD_FRAMES_MAX} zstd frames`, at)
    const end = zstdFrameEnd(section, at)
    if (!isEmptyZstdFrame(section.subarray(at, end))) {
      throw new CorruptMessageError('zstd data continues after the first frame, where some clients stop reading', at)
    }
    at = end
  }
}

function isEmptyZstdFrame(frame: Buffer): boolean {
  try {
    return decompressSync('zstd', frame, 1).length === 0
  } catch (error) {
    if (error instanceof CorruptMessageError) return false
    throw error
  }
}

function checkLz4(section: Buffer): void {
  const { blocks, linked, blockBytesMax } = parseLz4Frame(section)
  if (linked) throw new CorruptMessageError('lz4 blocks are linked; Kafka clients need independent blocks', 4)
  for (const [index, { start, end, compressed }] of blocks.entries()) {
    const sizeBytes = compressed ? measureLz4Block(section, start, end, blockBytesMax) : end - start
    // The Java client stops at an empty block, which is harmless only after the last record.
    if (sizeBytes === 0 && index < blocks.length - 1) throw new CorruptMessageError('lz4 block is empty', start)
  }
}
