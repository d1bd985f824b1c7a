import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isStratalogError } from '@stratalog/proto'
import { readBatchHeader } from '@stratalog/proto/records'
import { keyedClientBatch } from '../testing/client-batches.ts'
import { RecompressedBatch, recompress } from './recompression.ts'

test('batches that grow are rejected while too much growth is in flight', async () => {
  const batch = keyedClientBatch([['k', 'v']], 'gzip')
  const expand = (): ReturnType<typeof recompress> =>
    recompress({
      batch,
      header: readBatchHeader(batch, 0),
      rule: { codec: 'none', level: undefined, isOptional: false },
      maxBatchBytes: 10_000,
      target: { topic: 't', partition: 0 },
      readRecords: async () => Buffer.alloc(1000),
    })
  // Untouched pages take no memory.
  const large = Buffer.allocUnsafeSlow(2 ** 28)
  batch.copy(large)
  const inFlight = new RecompressedBatch(large, 0)
  assert.ok(isStratalogError(await expand(), 'OVERLOADED'))
  inFlight.release()
  assert.ok((await expand()) instanceof RecompressedBatch)
})
