import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { LogRecord } from '@stratalog/proto/records'
import { FetchAccount, FetchMemory } from '../../runtime/fetch-memory.ts'
import type { TopicCaller } from '../schemas/records/record-types.ts'
import type { SchemaServices } from '../schemas/schema-services.ts'
import { decodedSizeOf, failureOf, TopicDecoder } from './topic-decoder.ts'

const MIB = 1024 * 1024
const READER = { topic: 't' } as TopicCaller

/** Returns the sizes of each chunk's decoded values, or the causes of their failures, and the memory in use. */
async function decodeAll(memory: FetchMemory, sizes: readonly number[]): Promise<unknown[]> {
  const decode = async (_: TopicCaller, records: readonly LogRecord[]) =>
    records.map((record) => {
      return { ...record, decodedValue: { text: 'x'.repeat(sizes[record.offset]!), schemaKey: 1, message: null } }
    })
  const services = { records: { decoder: { decode, countFailure: () => undefined } } } as unknown as SchemaServices
  const schemas = { recordRegistry: 'built-in', load: async () => services }
  const decoder = await TopicDecoder.open(schemas, READER, new FetchAccount(memory))
  const records = sizes.map((_, offset) => ({ offset, timestamp: 0, key: null, value: null, headers: [] }))
  const chunks: unknown[] = []
  for await (const chunk of decoder!.chunks(records)) {
    chunks.push([chunk.map((record) => failureOf(record)?.cause ?? decodedSizeOf(record)), memory.usedBytes])
  }
  return chunks
}

test('without a registry, the schema services are not loaded', async () => {
  const schemas = { recordRegistry: null, load: () => assert.fail('loaded') }
  assert.equal(await TopicDecoder.open(schemas, READER, new FetchAccount(new FetchMemory(MIB))), null)
})

test('decoded text counts against fetch memory while its chunk is in use', async () => {
  const memory = new FetchMemory(MIB)
  assert.deepEqual(await decodeAll(memory, [1000, 2 * MIB]), [[[1000, 2 * MIB], 3 * (1000 + 2 * MIB)]])
  assert.equal(memory.usedBytes, 0)
})

test('while fetch memory is exhausted, chunks are small, and a large value stays undecoded', async () => {
  const memory = new FetchMemory(MIB)
  memory.charge(MIB)
  assert.deepEqual(await decodeAll(memory, [1000, 2000, 2 * MIB, 10]), [
    [[1000, 2000], MIB + 9000],
    [['unavailable'], MIB],
    [[10], MIB + 30],
  ])
})
