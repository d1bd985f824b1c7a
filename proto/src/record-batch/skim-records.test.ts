import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from '@stratalog/test-support/fast-check'
import { decodeBatchSync } from './decode.ts'
import { readBatchHeader } from './header.ts'
import { RecordBatchBuilder } from './record-batch-builder.ts'
import { RecordCheck } from './record-check.ts'
import { skimRecords } from './skim-records.ts'

const bytes = fc.option(fc.uint8Array({ maxLength: 300 }), { nil: null })
const records = fc.array(
  fc.record({ key: bytes, value: bytes, timestamp: fc.integer({ min: 0, max: 1e8 }), hasHeader: fc.boolean() }),
  { minLength: 1, maxLength: 20 },
)

function batchOf(
  given: readonly { key: Uint8Array | null; value: Uint8Array | null; timestamp: number; hasHeader: boolean }[],
) {
  const builder = new RecordBatchBuilder()
  for (const { hasHeader, ...record } of given) {
    builder.append({ ...record, headers: hasHeader ? [{ key: 'h', value: null }] : [] })
  }
  return builder.buildSync()
}

test('property: valid records without headers are recognised', async () => {
  await fc.assert(
    fc.property(records, fc.boolean(), (given, needsKeys) => {
      const batch = batchOf(given)
      const isPlain = given.every(({ key, hasHeader }) => !hasHeader && (key !== null || !needsKeys))
      const greatest = Math.max(...given.map(({ timestamp }) => timestamp))
      assert.equal(skimRecords(batch, 61, readBatchHeader(batch, 0), needsKeys), isPlain ? greatest : null)
    }),
  )
})

test('property: after any mutation, skimming accepts nothing that the full check rejects', async () => {
  const change = fc.tuple(fc.double({ min: 0, max: 0.999, noNaN: true }), fc.integer({ min: 0, max: 255 }))
  await fc.assert(
    fc.property(
      records,
      fc.array(change, { minLength: 1, maxLength: 3 }),
      fc.boolean(),
      (given, changes, needsKeys) => {
        const batch = batchOf(given.map((record) => ({ ...record, hasHeader: false })))
        for (const [place, byte] of changes) batch[61 + Math.floor(place * (batch.length - 61))] = byte
        const found = skimRecords(batch, 61, readBatchHeader(batch, 0), needsKeys)
        if (found === null) return
        const check = new RecordCheck(decodeBatchSync(batch), { needsKeys })
        assert.ok(check.run())
        assert.deepEqual([check.fault, check.maxTimestamp], [null, found])
      },
    ),
    { numRuns: 2_000 },
  )
})
