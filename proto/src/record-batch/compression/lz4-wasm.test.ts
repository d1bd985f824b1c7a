import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { testRandom } from '@stratalog/test-support'
import * as fc from '@stratalog/test-support/fast-check'
import { CorruptMessageError } from '../corrupt-message-error.ts'
import { lz4Codec } from './lz4-codec.ts'
import { decompressLz4Frame, LZ4_BLOCK_BYTES_MAX, type Lz4Frame, parseLz4Frame } from './lz4-frame.ts'
import { WasmLz4 } from './lz4-wasm.ts'

const random = testRandom('lz4-wasm')

const wasm = new WasmLz4()

/** Most are short; some continue in one or more further bytes. */
const length = fc.oneof({ arbitrary: fc.nat(20), weight: 4 }, fc.constantFrom(269, 270, 271), fc.nat(700))
const literals = length.chain((count) => fc.uint8Array({ minLength: count, maxLength: count }))
const sequence = fc.record({ literals, distance: fc.nat(70), matchRest: length })

function lengthRest(value: number): number[] {
  return value < 15 ? [] : [...Array<number>(Math.floor((value - 15) / 255)).fill(255), (value - 15) % 255]
}

function startOf(bytes: Uint8Array, matchRest: number): number[] {
  return [(Math.min(bytes.length, 15) << 4) | Math.min(matchRest, 15), ...lengthRest(bytes.length), ...bytes]
}

/** Sequences as no compressor writes them; some refer to what is not there, and some blocks are cut short. */
const block = fc
  .tuple(fc.array(sequence, { maxLength: 5 }), literals, fc.oneof({ arbitrary: fc.constant(0), weight: 5 }, fc.nat(30)))
  .map(([sequences, last, cut]) => {
    const bytes = sequences.flatMap((one) => [
      ...startOf(one.literals, one.matchRest),
      ...[one.distance, 0, ...lengthRest(one.matchRest)],
    ])
    bytes.push(...startOf(last, 0))
    return Buffer.from(bytes.slice(0, Math.max(1, bytes.length - cut)))
  })

function frameOf(blocks: readonly (readonly [Buffer, boolean])[], linked: boolean, sizeMax: number): Lz4Frame {
  let end = 0
  return {
    blocks: blocks.map(([bytes, compressed]) => {
      end += bytes.length
      return { start: end - bytes.length, end, compressed, sizeMax }
    }),
    outputBytesMax: blocks.length * sizeMax,
    blockBytesMax: sizeMax,
    linked,
    contentSizeBytes: null,
    contentChecksum: null,
  }
}

function byJavaScript(input: Buffer, frame: Lz4Frame, maxBytes: number): Buffer | null {
  try {
    return decompressLz4Frame(input, frame, maxBytes)
  } catch (error) {
    assert.ok(error instanceof CorruptMessageError)
    return null
  }
}

test('it accepts the blocks that JavaScript accepts, with the same output, up to the last byte of the limit', async () => {
  const blocks = fc.array(fc.tuple(block, fc.boolean()), { minLength: 1, maxLength: 3 })
  const counts = { accepted: 0, refused: 0 }
  await fc.assert(
    fc.property(blocks, fc.boolean(), fc.constantFrom(100, 65_536), (parts, linked, sizeMax) => {
      const input = Buffer.concat(parts.map(([bytes]) => bytes))
      const frame = frameOf(parts, linked, sizeMax)
      const expected = byJavaScript(input, frame, 1 << 20)
      assert.deepEqual(wasm.decompress(input, frame, expected?.length ?? 1 << 20), expected)
      if (expected !== null && expected.length > 0)
        assert.equal(wasm.decompress(input, frame, expected.length - 1), null)
      counts[expected === null ? 'refused' : 'accepted']++
    }),
    { numRuns: 2000 },
  )
  assert.ok(counts.accepted > 200 && counts.refused > 200, JSON.stringify(counts))
})

test('patterns of every length, repeated to every length', () => {
  for (let distance = 1; distance <= 40; distance++) {
    const pattern = Buffer.from(Array.from({ length: distance }, (_, index) => index + 1))
    for (let matchRest = 0; matchRest <= 100; matchRest++) {
      const input = Buffer.from([...startOf(pattern, matchRest), distance, 0, ...lengthRest(matchRest), 0])
      const output = wasm.decompress(input, frameOf([[input, true]], false, 1000), 1000)
      assert.deepEqual(output, Buffer.alloc(distance + matchRest + 4, pattern))
    }
  }
})

test('the largest block fits, even if barely compressible', () => {
  const content = Buffer.concat([random.bytes(LZ4_BLOCK_BYTES_MAX - 30_000), Buffer.alloc(30_000)])
  const input = lz4Codec.compressSync(content, undefined)
  assert.ok(wasm.decompress(input, parseLz4Frame(input), content.length)?.equals(content))
})

test('the codec copies its output, so the next frame does not overwrite it', async () => {
  const [first, second] = ['a', 'b'].map((text) => lz4Codec.compressSync(Buffer.alloc(1000, text), undefined))
  const outputs = [lz4Codec.decompressSync(first!, 1000), await lz4Codec.decompress(first!, 1000)]
  lz4Codec.decompressSync(second!, 1000)
  assert.deepEqual(outputs, [Buffer.alloc(1000, 'a'), Buffer.alloc(1000, 'a')])
})

test('a frame larger than the memory falls back to other decoders', () => {
  const input = lz4Codec.compressSync(Buffer.alloc(9_000_000), undefined)
  assert.equal(wasm.decompress(input, parseLz4Frame(input), 9_000_000), null)
})

test('lz4 is still decoded without WebAssembly', () => {
  const program = `
    const { lz4Codec } = await import('${new URL('./lz4-codec.ts', import.meta.url)}')
    delete globalThis.WebAssembly
    process.stdout.write(lz4Codec.decompressSync(lz4Codec.compressSync(Buffer.alloc(300, 'abc')), 300))`
  const output = execFileSync(process.execPath, ['--input-type=module', '--eval', program], { encoding: 'utf8' })
  assert.equal(output, 'abc'.repeat(100))
})
