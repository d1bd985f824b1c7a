/** Batches whose header and CRC are right and whose records are not: refused, with the record and the reason. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AdminService, FetchService, ProduceService } from '@stratalog/proto'
import { type CompressionName, compressSync, crc32c, RecordBatchBuilder } from '@stratalog/proto/records'
import { DurabilityFixture, readUpTo } from '../testing/durability-fixture.ts'

const HEADER_BYTES = 61
const MIB = 1024 * 1024

function batchOf(values: readonly string[], codec: CompressionName = 'none'): Buffer {
  const builder = new RecordBatchBuilder({ codec })
  for (const value of values) {
    builder.append({ key: 'k', value, timestamp: 10, headers: [{ key: 'h', value: 'x' }] })
  }
  return builder.buildSync()
}

function sealed(batch: Buffer): Buffer {
  batch.writeInt32BE(batch.length - 12, 8)
  batch.writeUInt32BE(crc32c(batch, 21, batch.length), 17)
  return batch
}

/** Two records `a` and `b`, with one byte of the second changed. */
function changed(at: number, byte: number, codec: CompressionName = 'none'): Buffer {
  const batch = batchOf(['a', 'b'])
  const recordBytes = (batch.length - HEADER_BYTES) / 2
  batch[HEADER_BYTES + recordBytes + at] = byte
  return codec === 'none' ? sealed(batch) : compressed(batch.subarray(0, HEADER_BYTES), batch.subarray(61), codec)
}

/** A batch whose records section is this, compressed. */
function compressed(header: Buffer, records: Buffer, codec: CompressionName): Buffer {
  const batch = Buffer.concat([header, compressSync(codec, records)])
  batch[22] = { none: 0, gzip: 1, snappy: 2, lz4: 3, zstd: 4 }[codec]
  return sealed(batch)
}

/** A valid batch, with these bytes after its compressed records. */
function followedBy(codec: CompressionName, bytes: Buffer): Buffer {
  return sealed(Buffer.concat([batchOf(['a'.repeat(100)], codec), bytes]))
}

/**
 * A record is: length, attributes, timestamp delta, offset delta, key (2), value (2), header count, key (2), value (2).
 */
const UNREADABLE: readonly { readonly what: string; readonly batch: Buffer; readonly reason: RegExp }[] = [
  { what: 'a record longer than the batch', batch: changed(0, 0x7e), reason: /^record 1 .*record length is 63/ },
  { what: 'a record without room', batch: changed(0, 0), reason: /^record 1 .*record length is 0/ },
  { what: 'a timestamp before 1970', batch: changed(2, 0x7f), reason: /^record 1 .*timestamp is -54/ },
  { what: 'an offset for the second time', batch: changed(3, 0), reason: /^record 1 .*offset delta is 0/ },
  { what: 'an offset beyond the last', batch: changed(3, 4), reason: /^record 1 .*offset delta is 2/ },
  { what: 'a key longer than the record', batch: changed(4, 0x7e), reason: /^record 1 .*key length is 63/ },
  { what: 'a value longer than the record', batch: changed(6, 0x7e), reason: /^record 1 .*value length is 63/ },
  { what: 'more headers than there are', batch: changed(8, 4), reason: /^record 1 / },
  { what: 'a header without a key', batch: changed(9, 1), reason: /^record 1 .*header key is null/ },
  { what: 'a compressed one', batch: changed(4, 0x7e, 'zstd'), reason: /^record 1 .*key length is 63/ },
  {
    what: 'records that do not expand',
    batch: sealed(batchOf(['a'.repeat(100)], 'lz4').fill(0xee, HEADER_BYTES + 12)),
    reason: /cannot be read: lz4/,
  },
  {
    what: 'fewer records than counted',
    batch: compressed(batchOf(['a', 'b']).subarray(0, HEADER_BYTES), batchOf(['a']).subarray(HEADER_BYTES), 'gzip'),
    reason: /cannot be read/,
  },
  {
    what: 'more records than counted',
    batch: compressed(batchOf(['a']).subarray(0, HEADER_BYTES), batchOf(['a', 'b']).subarray(HEADER_BYTES), 'snappy'),
    reason: /^the end of the batch .*bytes after the last record/,
  },
  {
    what: 'a second zstd frame',
    batch: followedBy('zstd', compressSync('zstd', Buffer.from('more'))),
    reason: /zstd data continues after the first frame/,
  },
  {
    what: 'padding after gzip',
    batch: followedBy('gzip', Buffer.alloc(8)),
    reason: /8 bytes follow the last gzip member/,
  },
  {
    what: 'records beyond what consumers expand',
    batch: compressed(batchOf(['a']).subarray(0, HEADER_BYTES), Buffer.alloc(257 * MIB), 'zstd'),
    reason: /cannot be read: zstd/,
  },
]

test('unreadable records are rejected with the reason, and the other batches are written in order', async (t) => {
  const kept = await DurabilityFixture.start(t)
  await kept.client.call(AdminService.createTopic, { name: 'foreign' })
  const stream = kept.client.stream(ProduceService.produceStream)
  const place = { topic: 'foreign', partition: 0 }
  const codecs = ['none', 'zstd', 'lz4', 'gzip', 'snappy'] as const
  for (const [i, { batch }] of UNREADABLE.entries()) {
    const sound = batchOf([`value ${i}`], codecs[i % codecs.length])
    stream.send({
      batches: [
        { ...place, correlationId: i, recordBatch: batch },
        { ...place, correlationId: 1000 + i, recordBatch: sound },
      ],
    })
  }
  for (const [i, { what, reason }] of UNREADABLE.entries()) {
    const acks = () => stream.received.flatMap((message) => message.acks)
    await stream.next((message) => message.acks.find((one) => one.correlationId === 1000 + i), `what follows ${what}`)
    const refused = acks().find((one) => one.correlationId === i)
    assert.equal(refused?.error?.reason, 'INVALID_RECORD', what)
    assert.match(refused.error.message ?? '', reason, what)
    const written = acks().find((one) => one.correlationId === 1000 + i)
    assert.deepEqual([written?.error ?? null, written?.baseOffset], [null, i], what)
  }
  const answered = stream.received.flatMap((message) => message.acks.map((ack) => (ack.correlationId ?? 0) % 1000))
  assert.deepEqual(
    answered,
    answered.toSorted((a, b) => a - b),
    'batches of a partition are acknowledged in order',
  )
  const values = await readUpTo(kept.client, 'foreign', UNREADABLE.length)
  assert.deepEqual(
    values,
    Array.from(UNREADABLE, (_, i) => `value ${i}`),
  )
  await kept.assertHealthy()
})

test('a max timestamp that the encoder omitted is filled in, so the record is found by timestamp', async (t) => {
  const kept = await DurabilityFixture.start(t)
  await kept.client.call(AdminService.createTopic, { name: 'times' })
  const batch = batchOf(['a'])
  batch.fill(0xff, 35, 43)
  const stream = kept.client.stream(ProduceService.produceStream)
  stream.send({ batches: [{ correlationId: 1, topic: 'times', recordBatch: sealed(batch) }] })
  const ack = await stream.next((message) => message.acks[0], 'the answer')
  const { answers: responses } = await kept.client.call(FetchService.listOffsets, {
    queries: [{ topic: 'times', timestampMs: 10 }],
  })
  assert.deepEqual([responses[0]?.offset, responses[0]?.timestampMs], [ack.baseOffset, 10])
})

test('plain records with an unreadable timestamp are rejected', async (t) => {
  const kept = await DurabilityFixture.start(t)
  const records = [{ value: Buffer.from('a') }, { value: Buffer.from('b'), timestampMs: -5 }]
  const error = await kept.client.failure(ProduceService.produceRecords, { topic: 'kept', records })
  assert.equal(error.code, 'INVALID_TIMESTAMP')
  assert.match(error.message, /record 1 is -5/)
  await kept.assertHealthy()
})
