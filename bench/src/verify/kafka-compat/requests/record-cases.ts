/** Kafka compatibility cases for the validation of batch headers and records, including related topic settings. */
import { randomBytes } from 'node:crypto'
import { Fetch } from '@stratalog/kafka'
import { type CompressionName, crc32c, readBatchHeader } from '@stratalog/proto/records'
import { type RequestCase, type RequestTarget, requestCase } from './request-case.ts'
import { batchOf, createTopic, produce } from './topics.ts'

const HOUR_MS = 3_600_000
const CODECS: readonly CompressionName[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd']
// Phrases from docs/kafka.md that document deliberate differences from Kafka.
const BASE_OFFSET_IGNORED = 'the base offset of a produced batch is ignored'
const UNDECODABLE = 'a batch that cannot be decoded gets an error that names the cause'
const UNREPRESENTABLE = 'the log stores only batches that every consumer can read'

/** Produces the batch. Returns the error code and the indexes of the rejected records. */
async function produceResultOf(
  target: RequestTarget,
  topic: string,
  batch: Buffer,
  version?: number,
): Promise<unknown> {
  const { errorCode, recordErrors } = await produce(target, topic, batch, version)
  return [errorCode, recordErrors.map(({ batchIndex }) => batchIndex)]
}

/** Applies `edit` to a batch, by default one with two records, and recomputes its CRC. */
function editedBatch(edit: (batch: Buffer) => unknown, batch = batchOf(2)): Buffer {
  edit(batch)
  batch.writeUInt32BE(crc32c(batch, 21, batch.length), 17)
  return batch
}

function headerCase(name: string, edit: (batch: Buffer) => unknown, documentedDifference?: string): RequestCase {
  const run = async (target: RequestTarget): Promise<unknown> => {
    const topic = `header-${name.replaceAll(/\W+/g, '-')}`
    await createTopic(target, topic)
    return await produceResultOf(target, topic, editedBatch(edit))
  }
  return requestCase(`header: ${name}`, run, documentedDifference)
}

function batchWithTimestamps(timestamps: readonly number[], codec: CompressionName = 'none'): Buffer {
  return batchOf(timestamps.length, { codec, recordOf: (at) => ({ key: 'k', value: 'v', timestamp: timestamps[at] }) })
}

async function storedCodecs({ connection }: RequestTarget, topic: string): Promise<readonly CompressionName[]> {
  const topics = [{ topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 2 ** 20 }] }]
  const { responses } = await connection.call(Fetch, 11, { maxWaitMs: 1000, minBytes: 1, topics })
  const records = responses[0]!.partitions[0]!.records!
  const codecs: CompressionName[] = []
  for (let at = 0; at < records.length; at += readBatchHeader(records, at).sizeBytes) {
    codecs.push(readBatchHeader(records, at).codec)
  }
  return codecs
}

const headerCases: readonly RequestCase[] = [
  headerCase('no records', (batch) => batch.writeInt32BE(0, 57)),
  headerCase('a negative record count', (batch) => batch.writeInt32BE(-1, 57)),
  headerCase('more records than offsets', (batch) => batch.writeInt32BE(0, 23)),
  headerCase('more offsets than records', (batch) => batch.writeInt32BE(5, 23)),
  headerCase('a negative offset range', (batch) => batch.writeInt32BE(-1, 23)),
  headerCase('a base offset', (batch) => batch.writeBigInt64BE(7n, 0), BASE_OFFSET_IGNORED),
  headerCase('a negative base offset', (batch) => batch.writeBigInt64BE(-1n, 0)),
  headerCase('a leader epoch', (batch) => batch.writeInt32BE(9, 12)),
  headerCase('a negative leader epoch', (batch) => batch.writeInt32BE(-7, 12)),
  headerCase('magic 3', (batch) => batch.writeInt8(3, 16)),
  headerCase('an unknown codec', (batch) => batch.writeInt8(6, 22), UNDECODABLE),
  headerCase('the append time flag', (batch) => batch.writeInt8(8, 22)),
  headerCase('the delete horizon flag', (batch) => batch.writeInt8(0x40, 22)),
  headerCase('an unused flag', (batch) => batch.writeUInt8(0x80, 22)),
  headerCase('a producer id without a sequence', (batch) => batch.fill(0, 43, 53)),
  headerCase('a producer id without an epoch', (batch) => batch.fill(0, 43, 51).fill(0, 53, 57), UNREPRESENTABLE),
  headerCase('a producer id below -1', (batch) => batch.writeBigInt64BE(-5n, 43)),
  headerCase('an epoch and a sequence without a producer id', (batch) => batch.fill(0, 51, 57)),
  headerCase('no greatest timestamp', (batch) => batch.writeBigInt64BE(-1n, 35)),
  headerCase('a greatest timestamp below -1', (batch) => batch.writeBigInt64BE(-9n, 35)),
  headerCase('timestamps before 1970', (batch) => batch.writeBigInt64BE(-5000n, 27), UNREPRESENTABLE),
  headerCase(
    'timestamps in nanoseconds',
    (batch) => batch.writeBigInt64BE(1_700_000_000_000_000_000n, 27),
    UNREPRESENTABLE,
  ),
  headerCase('gzip that is not gzip', (batch) => batch.writeInt8(1, 22), UNDECODABLE),
  headerCase('a record that is longer than the batch', (batch) => batch.writeInt8(0x7e, 61), UNDECODABLE),
  headerCase('a repeated offset delta', (batch) => batch.writeInt8(2, 64), UNREPRESENTABLE),
]

const timestampCases: readonly RequestCase[] = [
  requestCase('timestamps outside the limits of the topic', async (target) => {
    const limits = { 'message.timestamp.before.max.ms': `${HOUR_MS}`, 'message.timestamp.after.max.ms': `${HOUR_MS}` }
    await createTopic(target, 'timed', limits)
    await createTopic(target, 'timed-by-broker', { ...limits, 'message.timestamp.type': 'LogAppendTime' })
    const nowMs = Date.now()
    const mixed = [nowMs, nowMs - 2 * HOUR_MS, -1, nowMs + 2 * HOUR_MS, nowMs]
    return [
      await produceResultOf(target, 'timed', batchWithTimestamps([nowMs - HOUR_MS / 2, nowMs + HOUR_MS / 2])),
      await produceResultOf(target, 'timed', batchWithTimestamps([-1])),
      await produceResultOf(target, 'timed', batchWithTimestamps(mixed)),
      await produceResultOf(target, 'timed', batchWithTimestamps(mixed, 'lz4')),
      await produceResultOf(target, 'timed-by-broker', batchWithTimestamps(mixed)),
    ]
  }),
  requestCase('a record without a key and one with an invalid timestamp', async (target) => {
    await createTopic(target, 'timed-keys', { 'cleanup.policy': 'compact', 'message.timestamp.before.max.ms': '60000' })
    const records = [{ key: 'k', timestamp: Date.now() }, { timestamp: Date.now() }, { key: 'k' }, {}]
    const batch = (count: number): Buffer => batchOf(count, { recordOf: (at) => ({ value: 'v', ...records[at] }) })
    return [
      await produceResultOf(target, 'timed-keys', batch(2)),
      await produceResultOf(target, 'timed-keys', batch(4)),
    ]
  }),
]

const compressionCases: readonly RequestCase[] = [
  ...['producer', 'uncompressed', 'gzip', 'snappy', 'lz4', 'zstd'].map((type) =>
    requestCase(`compression.type=${type}`, async (target) => {
      await createTopic(target, `stored-${type}`, { 'compression.type': type })
      for (const codec of CODECS) await produce(target, `stored-${type}`, batchOf(3, { codec }))
      return await storedCodecs(target, `stored-${type}`)
    }),
  ),
  requestCase('max.message.bytes before and after recompression', async (target) => {
    await createTopic(target, 'grows', { 'compression.type': 'uncompressed', 'max.message.bytes': '5000' })
    await createTopic(target, 'shrinks', { 'compression.type': 'gzip', 'max.message.bytes': '5000' })
    const recordOf = () => ({ value: Buffer.alloc(10_000) })
    return [
      await produceResultOf(target, 'grows', batchOf(1, { codec: 'gzip', recordOf })),
      await produceResultOf(target, 'shrinks', batchOf(1, { recordOf })),
    ]
  }),
  requestCase('compression.type=zstd for a request that predates zstd', async (target) => {
    await createTopic(target, 'zstd-only', { 'compression.type': 'zstd' })
    return await produceResultOf(target, 'zstd-only', batchOf(1), 6)
  }),
  requestCase('max.decompressed.message.bytes', async (target) => {
    const limit = { 'max.decompressed.message.bytes': '1000' }
    await createTopic(target, 'expanded', limit)
    await createTopic(target, 'expanded-gzip', { ...limit, 'compression.type': 'gzip' })
    const batch = (bytes: number, codec: CompressionName): Buffer =>
      batchOf(3, { codec, recordOf: () => ({ value: randomBytes(bytes) }) })
    const results = []
    for (const bytes of [993, 994]) results.push((await produce(target, 'expanded', batch(bytes, 'gzip'))).errorCode)
    for (const topic of ['expanded', 'expanded-gzip'])
      results.push((await produce(target, topic, batch(2000, 'none'))).errorCode)
    return results
  }),
]

export const recordCases: readonly RequestCase[] = [...headerCases, ...timestampCases, ...compressionCases]
