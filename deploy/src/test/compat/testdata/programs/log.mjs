// A service that uses only what the manual of release 0.6.0 shows. It must run unchanged.
// usage: node FILE HOST:PORT   (run from a directory where the packages resolve)
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createRequire } from 'node:module'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
const from = createRequire(join(process.cwd(), 'package.json'))
const load = (name) => import(pathToFileURL(from.resolve(name)).href)
const { AdminClient, createClient, isStratalogError, StratalogError } = await load('@stratalog/client')
const { createProducer, jsonSerde, STRING_SERDE, SendBatchError } = await load('@stratalog/producer')
const { clusterSource, createConsumer, jsonDeserializer, planReplay, readSplit, replay, stringDeserializer } = await load('@stratalog/consumer')

const client = createClient({ bootstrap: process.argv[2], clientId: 'compat', connectTimeoutMs: 5000, requestTimeoutMs: 20000 })
const admin = new AdminClient(client)
const run = Date.now().toString(36)
const orders = `orders-${run}`; const failed = `failed-${run}`; const copies = `copies-${run}`
const done = (what) => console.log(`ok ${what}`)

const made = await admin.createTopic({ name: orders, partitionCount: 3, replicationFactor: 3, configs: { 'retention.ms': '3600000' } })
assert.equal(made.name, orders)
await admin.createTopic({ name: failed, partitionCount: 1 }); await admin.createTopic({ name: copies, partitionCount: 2 })
await assert.rejects(admin.createTopic({ name: orders, partitionCount: 3 }), (e) => isStratalogError(e) && e instanceof StratalogError && e.code === 'TOPIC_ALREADY_EXISTS')
assert.ok((await admin.listTopics()).some((t) => t.name === orders))
await admin.alterTopicConfig(orders, { set: { 'retention.ms': '7200000' }, unset: [] })
assert.equal((await admin.describeTopicConfig(orders)).find((c) => c.key === 'retention.ms').value, '7200000')
done('admin: create, list, alter, describe')

const sent = new Map()
for (const compression of ['none', 'gzip', 'snappy', 'lz4', 'zstd']) {
  await using producer = createProducer(client, { keySerde: STRING_SERDE, valueSerde: jsonSerde(), acks: 'all', idempotent: true, lingerMs: 2,
    batchBytesMax: 65536, recordBytesMax: 1 << 20, compression, maxInFlight: 5, bufferMemoryBytes: 1 << 20, deliveryTimeoutMs: 60000, requestTimeoutMs: 20000 })
  const ack = await producer.send({ topic: orders, key: 'first', value: { id: `${compression}-first` }, headers: { source: 'compat' }, timestamp: 1700000000000 })
  assert.equal(ack.topic ?? orders, orders); assert.ok(ack.offset >= 0); assert.equal(ack.durability, 'fsynced'); sent.set(`${compression}-first`, 1)
  const acks = await producer.sendBatch(Array.from({ length: 200 }, (_, i) => ({ topic: orders, key: `k${i % 17}`, value: { id: `${compression}-${i}` } })))
  assert.equal(acks.length, 200); for (let i = 0; i < 200; i++) sent.set(`${compression}-${i}`, 1)
  assert.equal(producer.enqueue({ topic: orders, key: 'q', value: { id: `${compression}-q` } }), true); sent.set(`${compression}-q`, 1)
  await producer.ready(); await producer.flush(); assert.ok(producer.stats())
}
{
  await using producer = createProducer(client, { acks: 'leader', idempotent: false })
  const out = producer.writable(copies); out.write(Buffer.from('from a stream')); out.end(); await once(out, 'finish')
  await assert.rejects(producer.sendBatch([{ topic: copies, value: Buffer.alloc(9 << 20) }]), (e) => e instanceof SendBatchError || isStratalogError(e))
}
done('producer: five codecs, batch, queue, stream')

{
  await using consumer = createConsumer(client, { keySerde: stringDeserializer, valueSerde: jsonDeserializer(), prefetchBytesMax: 1 << 22, partitionCreditBytes: 1 << 20, onOutOfRange: 'earliest' })
  const all = await consumer.assign({ topics: [orders], from: 'earliest', until: 'end' }); const seen = new Set()
  for await (const record of all) { assert.ok(record.topic === orders && record.offset >= 0 && record.timestamp > 0 && typeof record.leaderEpoch === 'number'); seen.add(record.value.id) }
  await all.close(); assert.deepEqual([...seen].sort(), [...sent.keys()].sort())
  const batches = await consumer.assign({ partitions: [{ topic: orders, partition: 0, offset: 0 }], from: 'earliest', until: 'end' }); let count = 0
  for await (const batch of batches.batches()) { count += batch.count; for (const record of batch) assert.equal(record.partition, 0) }
  assert.ok(count > 0)
}
done('consumer by hand: records, batches, from and until')

{
  const consumer = createConsumer({ bootstrap: process.argv[2], clientId: 'compat-group' }, { keySerde: stringDeserializer, valueSerde: jsonDeserializer() })
  const mine = []; const handled = new Set(); const stop = new AbortController()
  const subscription = await consumer.subscribe({ group: `billing-${run}`, topics: [orders], from: 'earliest', sessionTimeoutMs: 10000, autoCommitIntervalMs: 200, onAssigned: (p) => void mine.push(...p) })
  const running = subscription.run({ concurrency: 8, order: 'key', signal: stop.signal, onError: { retry: { attempts: 2, initialBackoffMs: 5 }, otherwise: { deadLetter: failed } },
    handler: async (record, { attempt, signal }) => { assert.ok(attempt >= 1 && signal); if (record.value.id === 'gzip-7') throw new Error('poison'); handled.add(record.value.id); if (handled.size === sent.size - 1) setTimeout(() => stop.abort(), 600) } })
  await running.catch((e) => { if (!stop.signal.aborted) throw e }); await subscription.close(); await consumer.close()
  assert.equal(handled.size, sent.size - 1); assert.equal(mine.length, 3)
  const group = await admin.describeGroup(`billing-${run}`)
  assert.equal(group.partitions.reduce((sum, p) => sum + Number(p.lag ?? 0), 0), 0)
  assert.ok((await admin.listGroups()).groups.some((g) => g.groupId === `billing-${run}`))
  assert.equal((await admin.resetOffsets(`billing-${run}`, { to: 'earliest' })).length, 3)
}
done('group: run, retry, dead letter, commit, lag')

{
  await using consumer = createConsumer(client, {})
  const letters = await consumer.assign({ topics: [failed], from: 'earliest', until: 'end' }); let n = 0
  for await (const record of letters) { n++; assert.ok(record.headers) }
  assert.equal(n, 1)
}
const dir = mkdtempSync(join(tmpdir(), 'compat-'))
await replay({ source: clusterSource(client), plan: { topics: [orders] }, sink: { kind: 'files', dir: join(dir, 'out'), format: 'ndjson' } })
assert.ok(readdirSync(join(dir, 'out'), { recursive: true }).some((f) => String(f).includes('.ndjson')))
rmSync(dir, { recursive: true, force: true })
assert.equal(typeof planReplay, 'function'); assert.equal(typeof readSplit, 'function')
done('dead letters and a replay into files')
await admin.deleteTopic(copies); await client.close()
done('all')
process.exit(0)
