/**
 * The Node programs of the workload `features`: `node task-main.js NAME JSON`. A task prepares itself and returns its
 * work. The program prints the elapsed and CPU time of that work in ms, unless the task has none.
 */
import { equal, ok } from 'node:assert/strict'
import { createConsumer } from '@stratalog/consumer'
import { createKeyStore, createProducer } from '@stratalog/producer'
import { avro, jsonSchema, jsonSerde, type Serde } from 'stratalog/producer'
import { importCompetitorPackage } from '../competitors/install-directory.ts'
import { Meter } from '../load/meter.ts'
import { type InputShape, PARTITION_COUNT, Records } from './input-shape.ts'

export interface TaskOptions {
  readonly shape: InputShape
  readonly recordCount: number
  readonly address: string
  readonly topic: string
  readonly serverPids: readonly number[]
  /** Names the serializer, the filter or the query. */
  readonly detail: string
}

export type TaskName = keyof typeof TASKS
type Work = () => Promise<unknown>

interface Redis {
  get(key: string): Promise<string>
  mset(pairs: readonly string[]): Promise<unknown>
}

const CALLS_IN_FLIGHT = 8
const RECORDS_PER_CALL = 1000
const RECORDS_PER_LOOKUP = 10
const VALUE_COUNT = 4096
/** Confluent's magic byte and a schema id. */
const PREFIX_BYTES = 5

const [name, json] = process.argv.slice(2)
const { shape, recordCount, address, topic, serverPids, detail } = JSON.parse(json!) as TaskOptions
const records = new Records(shape)
const client = { bootstrap: address }

async function serdeOf(serializer: string): Promise<Serde<unknown>> {
  const framed = (payload: Buffer): Buffer => Buffer.concat([Buffer.alloc(PREFIX_BYTES), payload])
  if (serializer === 'json') return jsonSerde()
  if (serializer === 'avro') return avro({ schema: JSON.stringify(records.avroSchema) })
  if (serializer === 'jsonSchema') return jsonSchema({ schema: JSON.stringify(records.jsonSchema) })
  if (serializer === 'avsc') {
    const type = (await import('avsc')).default.Type.forSchema(records.avroSchema as never)
    return {
      serialize: (value) => framed(type.toBuffer(value)),
      deserialize: (bytes) => type.fromBuffer(bytes.subarray(PREFIX_BYTES)),
    }
  }
  const isValid = new (await import('ajv')).Ajv().compile(records.jsonSchema)
  const checked = (value: unknown): unknown => {
    ok(isValid(value))
    return value
  }
  return {
    serialize: (value) => framed(Buffer.from(JSON.stringify(checked(value)))),
    deserialize: (bytes) => checked(JSON.parse(bytes.toString('utf8', PREFIX_BYTES))),
  }
}

async function inChunks(use: (indexes: number[]) => Promise<unknown>): Promise<void> {
  for (let start = 0; start < recordCount; start += RECORDS_PER_CALL)
    await use(Array.from({ length: Math.min(RECORDS_PER_CALL, recordCount - start) }, (_, index) => start + index))
}

/** Reads keys that are spread over all records. */
function lookups(get: (key: string) => Promise<{ id?: unknown }>): Work {
  let count = 0
  const caller = async (): Promise<void> => {
    while (count++ < recordCount / RECORDS_PER_LOOKUP) {
      const key = records.keyAt((count * 1_000_003) % recordCount)
      equal((await get(key)).id, key)
    }
  }
  return () => Promise.all(Array.from({ length: CALLS_IN_FLIGHT }, caller))
}

async function http<Body>(path: string, body?: object): Promise<Body> {
  const request = body && {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
  }
  const response = await fetch(`http://${address}/v1/topics/${topic}/${path}`, request)
  if (!response.ok) throw new Error(await response.text())
  return (await response.json()) as Body
}

function someValues(): (index: number) => unknown {
  const values = Array.from({ length: VALUE_COUNT }, (_, index) => records.valueAt(index))
  return (index) => values[index % VALUE_COUNT]
}

async function kafkajs() {
  process.env['KAFKAJS_NO_PARTITIONER_WARNING'] = '1'
  return new (await import('kafkajs')).default.Kafka({ brokers: [address], logLevel: 0 })
}

const TASKS = {
  async send(): Promise<Work> {
    const producer = createProducer(client, { valueSerde: await serdeOf(detail) })
    const valueAt = someValues()
    const recordAt = (index: number) => ({ topic, key: records.keyAt(index), value: valueAt(index) })
    return () => inChunks((indexes) => producer.sendBatch(indexes.map(recordAt)))
  },
  async sendWithKafkajs(): Promise<Work> {
    const producer = (await kafkajs()).producer()
    await producer.connect()
    const valueAt = someValues()
    const messageAt = (index: number) => ({ key: records.keyAt(index), value: JSON.stringify(valueAt(index)) })
    return () => inChunks((indexes) => producer.send({ topic, messages: indexes.map(messageAt) }))
  },
  async read(): Promise<Work> {
    const consumer = createConsumer(client, { valueSerde: await serdeOf(detail) })
    return async () => {
      let count = 0
      for await (const { value } of await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' }))
        if (value !== null) count++
      equal(count, recordCount)
    }
  },
  async readWithKafkajs(): Promise<Work> {
    const consumer = (await kafkajs()).consumer({ groupId: `reader-${process.pid}` })
    await consumer.subscribe({ topics: [topic], fromBeginning: true })
    let count = 0
    let onEnd = (): void => {}
    const eachMessage = async ({ message }: { message: { value: Buffer | null } }): Promise<void> => {
      if (JSON.parse(String(message.value)) !== null && ++count === recordCount) onEnd()
    }
    await consumer.run({ eachMessage })
    return () => new Promise<void>((resolve) => (onEnd = resolve))
  },
  async get(): Promise<Work> {
    const store = createKeyStore(client, { valueSerde: jsonSerde<{ id?: unknown }>() })
    const isBehind = async (): Promise<boolean> =>
      (await store.describeIndex(topic)).some(({ indexedOffset, endOffset }) => indexedOffset < endOffset)
    while (await isBehind()) await new Promise((resolve) => setTimeout(resolve, 100))
    return lookups(async (key) => (await store.get(topic, key))!.value)
  },
  async getFromRedis(): Promise<Work> {
    const { Redis } = await importCompetitorPackage<{ Redis: new (address: string) => Redis }>('ioredis')
    const redis = new Redis(address)
    const pairAt = (index: number): string[] => [records.keyAt(index), JSON.stringify(records.valueAt(index))]
    await inChunks((indexes) => redis.mset(indexes.flatMap(pairAt)))
    return lookups(async (key) => JSON.parse(await redis.get(key)))
  },
  async postPages(): Promise<Work> {
    const valueAt = someValues()
    const recordAt = (index: number) => ({ key: records.keyAt(index), value: valueAt(index) })
    return () => inChunks((indexes) => http('records', { records: indexes.map(recordAt) }))
  },
  async readPages(): Promise<Work> {
    return async () => {
      let count = 0
      for (let partition = 0; partition < PARTITION_COUNT; partition++) {
        let page = { records: [], nextOffset: 0, endOffset: 1 }
        while (page.nextOffset < page.endOffset) {
          page = await http(`records?partition=${partition}&from=${page.nextOffset}&limit=${RECORDS_PER_CALL}${detail}`)
          count += page.records.length
        }
      }
      equal(count, recordCount)
    }
  },
  async search(): Promise<Work> {
    await http('activity')
    return async () => {
      let count = 0
      for (let cursor: string | null = ''; cursor !== null;) {
        const query: URLSearchParams = new URLSearchParams({ filter: detail, ...(cursor !== '' && { cursor }) })
        const page = await http<{ records: unknown[]; cursor: string | null }>(`search?${query}`)
        count += page.records.length
        cursor = page.cursor
      }
      ok(count > 0)
    }
  },
  async duckdb(): Promise<null> {
    const { DuckDBInstance } = await import('@duckdb/node-api')
    await (await (await DuckDBInstance.create()).connect()).runAndReadAll(detail)
    return null
  },
}

const work = await TASKS[name as TaskName]()
const meter = new Meter({ ...serverPids } as Record<number, number>)
await work?.()
const { seconds, cpuSeconds, serverCpuSeconds } = meter.read()
const totalSeconds = Object.values(serverCpuSeconds).reduce((sum, each) => sum + each, cpuSeconds)
if (work !== null) console.error(`timed ${1000 * seconds} ${1000 * totalSeconds}`)
process.exit()
