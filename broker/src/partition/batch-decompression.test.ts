import assert from 'node:assert/strict'
import { test } from 'node:test'
import { completes } from '@stratalog/test-support'
import { keyedClientBatch } from '../testing/client-batches.ts'
import { decompressInline, withDecompressed } from './batch-decompression.ts'

const batchOf = (valueBytes: number, codec: 'gzip' | 'lz4' | 'snappy' | 'zstd' = 'gzip'): Buffer =>
  keyedClientBatch([['key', 'x'.repeat(valueBytes)]], codec)

for (const codec of ['gzip', 'lz4', 'snappy', 'zstd'] as const) {
  test(`${codec}: only a batch that stays small is decompressed on the event loop`, async () => {
    assert.ok(decompressInline(batchOf(16_000, codec))!.section.length > 16_000)
    const large = batchOf(10_000_000, codec)
    assert.equal(decompressInline(large), null)
    assert.ok((await withDecompressed(large, async ({ section }) => section.length)) > 10_000_000)
  })
}

test('a batch that expands beyond the limit is rejected with that limit', async () => {
  const use = async (): Promise<void> => {}
  await withDecompressed(batchOf(9_000_000, 'zstd'), use, 10_000_000)
  await assert.rejects(withDecompressed(batchOf(11_000_000, 'zstd'), use, 10_000_000), /more than 10000000 bytes/)
})

test('ordinary batches are decompressed concurrently, and one that expands greatly waits for them', async () => {
  const held = Promise.withResolvers<void>()
  const order: string[] = []
  const first = withDecompressed(batchOf(500_000), () => held.promise.then(() => order.push('first')))
  await completes(
    withDecompressed(batchOf(500_000), async () => order.push('second')),
    'the second batch',
  )
  const huge = withDecompressed(batchOf(20_000_000), async () => order.push('huge'))
  held.resolve()
  await Promise.all([first, huge])
  assert.deepEqual(order, ['second', 'first', 'huge'])
})
