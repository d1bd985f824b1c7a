import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { compressSync, decompressBorrowed, decompressSync } from '../compression.ts'
import { CorruptMessageError } from '../corrupt-message-error.ts'

const MAX_BYTES = 4096

function unlessCorrupt(decompress: () => Buffer | null): Buffer | null {
  try {
    return decompress()
  } catch (error) {
    assert.ok(error instanceof CorruptMessageError)
    return null
  }
}

const input = fc.record({
  text: fc.tuple(fc.string({ minLength: 1, maxLength: 200 }), fc.integer({ min: 1, max: 60 })),
  defect: fc.constantFrom('none', 'none', 'truncated', 'flipped', 'padded'),
  place: fc.double({ min: 0, max: 0.999, noNaN: true }),
})

for (const codec of ['gzip', 'zstd', 'lz4', 'snappy'] as const) {
  test(`property: ${codec} gives each input the result of a new decoder, whatever came before it`, async () => {
    await fc.assert(
      fc.property(fc.array(input, { minLength: 2, maxLength: 8 }), (inputs) => {
        for (const { text, defect, place } of inputs) {
          const original = Buffer.from(text[0].repeat(text[1]))
          let section = compressSync(codec, original)
          const at = Math.floor(place * section.length)
          if (defect === 'truncated') section = section.subarray(0, at)
          else if (defect === 'flipped') section[at]! ^= 0x10
          else if (defect === 'padded') section = Buffer.concat([section, section.subarray(0, at)])
          const expected = unlessCorrupt(() => decompressSync(codec, section, MAX_BYTES))
          const found = unlessCorrupt(() => decompressBorrowed(codec, section, MAX_BYTES))
          if (defect === 'none' && original.length < MAX_BYTES) assert.deepEqual(found, original)
          else if (found !== null) assert.deepEqual(found, expected)
        }
      }),
    )
  })
}
