import assert from 'node:assert/strict'
import { test } from 'node:test'
import { constants, crc32, deflateRawSync, gzipSync, zstdCompressSync } from 'node:zlib'
import * as fc from '@stratalog/test-support/fast-check'
import { checkClientFraming } from './client-framing.ts'
import type { CompressionName } from './codec.ts'
import { jsLz4Codec } from './compression/lz4-codec.ts'
import { xxhash32 } from './compression/xxhash32.ts'
import { compressSync, decompress } from './compression.ts'

const [FIRST, SECOND, NOTHING] = [Buffer.from('first record'), Buffer.alloc(24, 'a'), Buffer.alloc(0)]
const BOTH = Buffer.concat([FIRST, SECOND])
const STRAY = Buffer.from('stray bytes')
const SKIPPABLE = Buffer.from('532a4d1803000000010203', 'hex')
const [LINKED, INDEPENDENT] = [0x40, 0x60]

const join = (...parts: Buffer[]): Buffer => Buffer.concat(parts)
const hex = (text: string): Buffer => Buffer.from(text, 'hex')
const snappy = (bytes: Buffer): Buffer => compressSync('snappy', bytes)
const lz4 = (bytes: Buffer): Buffer => compressSync('lz4', bytes)
const zstd = (bytes: Buffer): Buffer => zstdCompressSync(bytes)
const zstdWithChecksum = zstdCompressSync(BOTH, { params: { [constants.ZSTD_c_checksumFlag]: 1 } })

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32LE(value)
  return bytes
}

function lz4Frame(flags: number, ...blocks: Buffer[]): Buffer {
  const header = Buffer.from([0x04, 0x22, 0x4d, 0x18, flags, 0x40, 0])
  header[6] = (xxhash32(header, 4, 6) >>> 8) & 0xff
  return join(header, ...blocks, uint32(0))
}

const storedBlock = (bytes: Buffer): Buffer => join(uint32(0x8000_0000 + bytes.length), bytes)
const compressedBlock = (bytes: Buffer): Buffer => join(uint32(bytes.length), bytes)

/** A member with every optional header field. Its extra field contains the bytes that start a member. */
function gzipWithFullHeader(bytes: Buffer): Buffer {
  const header = join(hex('1f8b081e000000000003'), hex('03001f8b08'), Buffer.from('name\0comment\0'))
  return join(
    header,
    uint32(crc32(header)).subarray(0, 2),
    deflateRawSync(bytes),
    uint32(crc32(bytes)),
    uint32(bytes.length),
  )
}

async function checked(codec: CompressionName, section: Buffer): Promise<Buffer> {
  const expanded = await decompress(codec, section)
  await checkClientFraming(codec, section, expanded.length)
  return expanded
}

type Shape = readonly [CompressionName, string, Buffer]

const ACCEPTED: readonly Shape[] = [
  ['gzip', 'optional header fields', gzipWithFullHeader(BOTH)],
  ['gzip', 'an empty member at the end', join(gzipSync(BOTH), gzipSync(NOTHING))],
  ['zstd', 'a checksum', zstdWithChecksum],
  ['zstd', 'skippable and empty frames at the end', join(zstd(BOTH), SKIPPABLE, zstd(NOTHING))],
  ['snappy', 'one raw block', snappy(BOTH).subarray(20)],
  ['snappy', 'several blocks', join(snappy(FIRST), snappy(SECOND).subarray(16))],
  ['lz4', 'an empty last block', lz4Frame(INDEPENDENT, storedBlock(FIRST), storedBlock(SECOND), storedBlock(NOTHING))],
]

/** Release 0.2.0 stored these. */
const READ_ONLY: readonly Shape[] = [
  ['gzip', 'records in two members', join(gzipSync(FIRST), gzipSync(SECOND))],
  ['gzip', 'an empty first member', join(gzipSync(NOTHING), gzipSync(BOTH))],
  ['gzip', 'one byte of padding', join(gzipSync(BOTH), Buffer.alloc(1))],
  ['gzip', 'padding that ends like a member', join(gzipSync(BOTH), Buffer.alloc(4), uint32(BOTH.length))],
  ['gzip', 'padding after an empty member', join(gzipSync(BOTH), gzipSync(NOTHING), Buffer.alloc(8))],
  ['zstd', 'stray bytes', join(zstd(BOTH), STRAY)],
  ['zstd', 'one stray byte', join(zstd(BOTH), Buffer.alloc(1))],
  ['zstd', 'a further frame', join(zstd(BOTH), zstd(FIRST))],
  ['zstd', 'a further frame after a skippable one', join(zstd(BOTH), SKIPPABLE, zstd(Buffer.of(1)))],
  ['zstd', 'a truncated skippable frame', join(zstd(BOTH), SKIPPABLE.subarray(0, -1))],
  ['zstd', 'too many frames', join(zstd(BOTH), ...Array<Buffer>(16).fill(SKIPPABLE))],
  ['lz4', 'linked blocks', lz4Frame(LINKED, storedBlock(BOTH))],
  ['lz4', 'an empty block', lz4Frame(INDEPENDENT, storedBlock(FIRST), storedBlock(NOTHING), storedBlock(SECOND))],
  ['lz4', 'an empty compressed block', lz4Frame(INDEPENDENT, compressedBlock(hex('00')), storedBlock(BOTH))],
  [
    'lz4',
    'one literal after the last match',
    lz4Frame(INDEPENDENT, storedBlock(FIRST), compressedBlock(hex('1f610100031061'))),
  ],
]

const REJECTED: readonly Shape[] = [
  ['gzip', 'stray bytes', join(gzipSync(BOTH), STRAY)],
  ['gzip', 'a truncated trailer', gzipSync(BOTH).subarray(0, -4)],
  ['zstd', 'a truncated checksum', zstdWithChecksum.subarray(0, -4)],
  ['zstd', 'records in two frames', join(zstd(FIRST), zstd(SECOND))],
  ['zstd', 'a skippable frame first', join(SKIPPABLE, zstd(BOTH))],
  ['snappy', 'two streams', join(snappy(FIRST), snappy(SECOND))],
  ['snappy', 'one stray byte', join(snappy(BOTH), Buffer.alloc(1))],
  ['snappy', 'stray bytes after a raw block', join(snappy(BOTH).subarray(20), STRAY)],
  ['lz4', 'two frames', join(lz4(FIRST), lz4(SECOND))],
  ['lz4', 'a skippable frame', join(lz4(BOTH), SKIPPABLE)],
  ['lz4', 'stray bytes', join(lz4(BOTH), STRAY)],
]

for (const [codec, shape, section] of ACCEPTED) {
  test(`${codec} with ${shape} is accepted`, async () => {
    assert.deepEqual(await checked(codec, section), BOTH)
  })
}

for (const [codec, shape, section] of READ_ONLY) {
  test(`${codec} with ${shape} is rejected from producers, and readable where it is stored`, async () => {
    await assert.rejects(checked(codec, section), { code: 'CORRUPT_MESSAGE' })
    assert.deepEqual(await decompress(codec, section), BOTH)
  })
}

for (const [codec, shape, section] of REJECTED) {
  test(`${codec} with ${shape} is rejected`, async () => {
    await assert.rejects(checked(codec, section), { code: 'CORRUPT_MESSAGE' })
  })
}

test('the output of our own encoders is accepted', async () => {
  const run = fc.tuple(fc.uint8Array({ minLength: 1, maxLength: 40 }), fc.integer({ min: 1, max: 4_000 }))
  const content = fc
    .array(run, { minLength: 1, maxLength: 6 })
    .map((runs) => join(...runs.map(([bytes, times]) => Buffer.alloc(bytes.length * times, bytes))))
  await fc.assert(
    fc.property(content, async (input) => {
      for (const codec of ['gzip', 'snappy', 'lz4', 'zstd'] as const) {
        assert.ok((await checked(codec, compressSync(codec, input))).equals(input))
      }
      assert.ok((await checked('lz4', jsLz4Codec.compressSync(input, undefined))).equals(input))
    }),
    { numRuns: 25 },
  )
})
