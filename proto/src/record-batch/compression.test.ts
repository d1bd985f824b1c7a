import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { describe, test } from 'node:test'
import { gzipSync } from 'node:zlib'
import { missingTool } from '@stratalog/test-support'
import * as fc from '@stratalog/test-support/fast-check'
import type { CompressionName } from './codec.ts'
import type { BlockCodec } from './compression/block-codec.ts'
import { jsLz4Codec, nativeLz4Codec as loadLz4Codec, lz4Codec } from './compression/lz4-codec.ts'
import { parseLz4Frame } from './compression/lz4-frame.ts'
import { jsSnappyCodec, nativeSnappyCodec as loadSnappyCodec } from './compression/snappy-codec.ts'
import { gzipCodec, zstdCodec } from './compression/zlib-codecs.ts'
import { compress, compressSync, decompress, decompressSync } from './compression.ts'
import { CorruptMessageError } from './corrupt-message-error.ts'

const nativeLz4Codec = loadLz4Codec()
const nativeSnappyCodec = loadSnappyCodec()
const implementations: [string, BlockCodec | null][] = [
  ['gzip', gzipCodec],
  ['zstd', zstdCodec],
  ['snappy js', jsSnappyCodec],
  ['snappy native', nativeSnappyCodec],
  ['lz4 js', jsLz4Codec],
  ['lz4 native', nativeLz4Codec],
  ['lz4 wasm', lz4Codec],
]
const LIMIT = 1 << 20

/** Bytes with repeats near and far, and without. */
const content = fc
  .array(fc.tuple(fc.uint8Array({ maxLength: 40 }), fc.integer({ min: 1, max: 600 })), { maxLength: 12 })
  .map((parts) => Buffer.concat(parts.flatMap(([bytes, times]) => Array<Uint8Array>(times).fill(bytes))))

for (const [name, codec] of implementations) {
  describe(name, { skip: codec === null && missingTool(name) }, () => {
    if (codec === null) return

    test('data round-trips, synchronously and asynchronously', async () => {
      await fc.assert(
        fc.property(content, async (input) => {
          assert.ok(codec.decompressSync(codec.compressSync(input, undefined), LIMIT).equals(input))
          assert.ok((await codec.decompress(await codec.compress(input, undefined), LIMIT)).equals(input))
        }),
        { numRuns: 40 },
      )
    })

    test('several blocks, compressible or not, also by the thread pool', async () => {
      const half = Buffer.concat([noise(70_000), Buffer.alloc(130_000)])
      const large = Buffer.alloc(4_300_000, 'abcdefg')
      for (const input of [noise(300_000), Buffer.alloc(300_000, 'abcdefg'), half, large]) {
        const compressed = codec.compressSync(input, undefined)
        assert.ok(codec.decompressSync(compressed, input.length).equals(input))
        assert.ok((await codec.compress(input, undefined)).equals(compressed))
        assert.ok((await codec.decompress(compressed, input.length)).equals(input))
        const damaged = Buffer.from(compressed)
        damaged.fill(0xff, damaged.length >> 1)
        await assert.rejects(codec.decompress(damaged, input.length), CorruptMessageError)
      }
    })

    test('output one byte over the limit is corrupt, and output at the limit is accepted', async () => {
      const compressed = codec.compressSync(Buffer.alloc(100_000, 'xyz'), undefined)
      assert.equal(codec.decompressSync(compressed, 100_000).length, 100_000)
      assert.throws(() => codec.decompressSync(compressed, 99_999), CorruptMessageError)
      await assert.rejects(codec.decompress(compressed, 99_999), CorruptMessageError)
    })

    test('mutated, truncated and random input throws only corruption errors, and never exceeds the limit', async () => {
      const sound = codec.compressSync(Buffer.from('hello hello hello hello '.repeat(40)), undefined)
      const damaged = fc.oneof(
        fc.uint8Array({ maxLength: 200 }),
        fc.nat(sound.length - 1).map((end) => sound.subarray(0, end)),
        fc.tuple(fc.nat(sound.length - 1), fc.integer({ min: 1, max: 255 })).map(([at, bits]) => {
          const copy = Buffer.from(sound)
          copy[at] = copy[at]! ^ bits
          return copy
        }),
      )
      await fc.assert(
        fc.property(damaged, async (bytes) => {
          const input = Buffer.from(bytes)
          assert.ok(orCorrupt(() => codec.decompressSync(input, 4096)) <= 4096)
          const output = await codec.decompress(input, 4096).catch(onlyCorrupt)
          assert.ok((output?.length ?? 0) <= 4096)
        }),
        { numRuns: 300 },
      )
    })
  })
}

test('native lz4: a section of up to 4 MiB is one block with a declared size', {
  skip: nativeLz4Codec === null && missingTool('lz4-napi'),
}, async () => {
  const codec = nativeLz4Codec!
  const headers = {
    65536: '04224d18604082',
    300000: '04224d186860e093040000000000c2',
    1100000: '04224d186870e0c8100000000000c6',
  }
  for (const [length, header] of Object.entries(headers)) {
    const compressed = codec.compressSync(Buffer.alloc(Number(length), 'abcdefg'), undefined)
    assert.equal(compressed.toString('hex', 0, header.length / 2), header)
  }
  const large = Buffer.alloc(9_000_000, 'abcdefg')
  const compressed = await codec.compress(large, undefined)
  assert.equal(parseLz4Frame(compressed).blocks.length, Math.ceil(large.length / 65_536))
  for (const reader of [codec, jsLz4Codec]) assert.ok((await reader.decompress(compressed, large.length)).equals(large))
  const lying = codec.compressSync(large.subarray(0, 1_100_000), undefined)
  lying.writeUInt32LE(1_000_000, 6)
  await assert.rejects(codec.decompress(lying, large.length), CorruptMessageError)
})

test("the native and JavaScript codecs read each other's output", {
  skip: (nativeSnappyCodec === null || nativeLz4Codec === null) && missingTool('snappy or lz4-napi'),
}, async () => {
  const pairs = [
    [jsSnappyCodec, nativeSnappyCodec!],
    [jsLz4Codec, nativeLz4Codec!],
  ] as const
  await fc.assert(
    fc.property(content, (input) => {
      for (const [js, native] of pairs) {
        assert.ok(js.decompressSync(native.compressSync(input, undefined), LIMIT).equals(input))
        assert.ok(native.decompressSync(js.compressSync(input, undefined), LIMIT).equals(input))
      }
    }),
    { numRuns: 60 },
  )
})

test('snappy without the xerial header is read as one raw block', () => {
  const input = Buffer.from('raw snappy, as some clients send it; raw snappy')
  const block = jsSnappyCodec.compressSync(input, undefined).subarray(20)
  for (const codec of [jsSnappyCodec, nativeSnappyCodec]) {
    if (codec !== null) assert.ok(codec.decompressSync(block, LIMIT).equals(input))
  }
})

test('a small input with a large output is decompressed', async () => {
  const input = Buffer.alloc(1_000_000, 'far')
  for (const codec of [gzipCodec, zstdCodec]) {
    const compressed = codec.compressSync(input, undefined)
    assert.ok(compressed.length < 8192)
    assert.ok((await codec.decompress(compressed, input.length)).equals(input))
  }
})

test('a small input that claims a huge output is rejected before memory is allocated for it', () => {
  const snappy = Buffer.from('ffffffff0f0041', 'hex')
  assert.throws(() => decompressSync('snappy', snappy), { code: 'CORRUPT_MESSAGE', reason: /claims 4294967295 bytes/ })
  const bomb = gzipSync(Buffer.alloc(8 << 20))
  assert.throws(() => decompressSync('gzip', bomb, 1 << 20), CorruptMessageError)
})

for (const [name, codec] of implementations.filter(([name]) => name.startsWith('lz4'))) {
  describe(`${name} frames of other writers`, { skip: codec === null && missingTool(name) }, () => {
    if (codec === null) return

    test('linked blocks, sizes and checksums, as the lz4 command writes them', () => {
      const linked = fixture('lz4-linked-blocks.hex')
      const line = 'linked lz4 block\n'
      const expected = Buffer.from(line.repeat(Math.ceil(66_000 / line.length))).subarray(0, 66_000)
      assert.ok(codec.decompressSync(linked, LIMIT).equals(expected))
      assert.ok(codec.decompressSync(linked, 66_000).equals(expected))
      for (const at of [linked.length - 1, linked.length - 9, 10, 14]) {
        const damaged = Buffer.from(linked)
        damaged[at] = damaged[at]! ^ 1
        assert.throws(() => codec.decompressSync(damaged, LIMIT), CorruptMessageError, `byte ${at}`)
      }
    })

    test('independent blocks with every checksum, as lz4-java writes them', () => {
      const frame = '04224d187c402000000000000000190e0000004f6c7a342004000450206c7a340a21fcab8c00000000fdd60227'
      const input = 'lz4 lz4 lz4 lz4 lz4 lz4 lz4 lz4\n'
      assert.equal(codec.decompressSync(Buffer.from(frame, 'hex'), LIMIT).toString(), input)
    })

    test('a dictionary, a second frame and stray bytes are corrupt', () => {
      const frame = codec.compressSync(Buffer.from('lz4'), undefined)
      const dictionary = Buffer.from(frame)
      dictionary[4] = dictionary[4]! | 1
      for (const input of [dictionary, Buffer.concat([frame, frame]), Buffer.concat([frame, Buffer.of(0)])]) {
        assert.throws(() => codec.decompressSync(input, LIMIT), CorruptMessageError)
      }
    })
  })
}

test('codecs are selected by name in both forms, and none returns the input', async () => {
  const input = Buffer.from('abc'.repeat(1000))
  const names: CompressionName[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd']
  for (const name of names) {
    assert.ok((await decompress(name, compressSync(name, input))).equals(input))
    assert.ok(decompressSync(name, await compress(name, input)).equals(input))
  }
  assert.equal(compressSync('none', input), input)
  assert.ok(compressSync('gzip', input, 9).length < input.length)
  assert.ok(compressSync('zstd', input, 19).length < input.length)
})

function orCorrupt(run: () => Buffer): number {
  try {
    return run().length
  } catch (error) {
    onlyCorrupt(error)
    return 0
  }
}

function onlyCorrupt(error: unknown): null {
  assert.ok(error instanceof CorruptMessageError, String(error))
  return null
}

/** Bytes that do not compress, the same every run. */
function noise(length: number): Buffer {
  const bytes = Buffer.allocUnsafe(length)
  let state = 1
  for (let index = 0; index < length; index++) {
    state = (Math.imul(state, 1_103_515_245) + 12_345) >>> 0
    bytes[index] = state >>> 24
  }
  return bytes
}

function fixture(name: string): Buffer {
  const text = readFileSync(new URL(`../../testdata/${name}`, import.meta.url), 'utf8')
  return Buffer.from(text.replace(/^#.*$/gm, '').replace(/\s/g, ''), 'hex')
}
