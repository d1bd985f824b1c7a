/** Tests how close retention is to a record, on disk and in the bucket. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toOffset } from '@stratalog/proto'
import { type RetainedLog, retentionRiskAt } from './retention-risk.ts'

const LOG: RetainedLog = {
  logStartOffset: 100,
  segments: [100, 110, 120].map((base) => ({
    baseOffset: toOffset(base),
    endOffset: toOffset(base + 10),
    sizeBytes: 100,
    newestMs: base * 10,
  })),
  pointer: null,
}
const BY_TIME = { retentionMs: 1000, retentionBytes: -1 }
const BY_SIZE = { retentionMs: -1, retentionBytes: 400 }

test('a record is as close to deletion as its segment', () => {
  assert.deepEqual(retentionRiskAt(LOG, 105, BY_TIME, 1800), { retentionRisk: 0.8, retentionLeftMs: 200 })
  assert.deepEqual(retentionRiskAt(LOG, 110, BY_SIZE, 1800), { retentionRisk: 0.25, retentionLeftMs: null })
  assert.equal(retentionRiskAt(LOG, 125, BY_SIZE, 1800).retentionRisk, 0)
  assert.equal(retentionRiskAt(LOG, 105, { retentionMs: -1, retentionBytes: -1 }, 1e12).retentionRisk, 0)
  assert.deepEqual(retentionRiskAt(LOG, 99, BY_SIZE, 0), { retentionRisk: 1, retentionLeftMs: 0 })
})

test('a record that is only in the bucket lies between the oldest object and the oldest segment', () => {
  const pointer = { startOffset: 0, endOffset: 110, bytes: 1100, oldest: { endOffset: 10, bytes: 100, newestMs: 0 } }
  const tiered = { ...LOG, logStartOffset: 0, pointer }
  assert.equal(retentionRiskAt(tiered, 5, BY_TIME, 900).retentionLeftMs, 100)
  assert.equal(retentionRiskAt(tiered, 60, BY_TIME, 900).retentionLeftMs, 600)
  assert.equal(retentionRiskAt(tiered, 60, { retentionMs: -1, retentionBytes: 1400 }, 900).retentionRisk, 0.5)
})
