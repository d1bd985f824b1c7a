// A service that uses only what the manual of release 0.6.0 shows. It must run unchanged.
// usage: node FILE HOST:PORT   (run from a directory where the packages resolve)
import assert from 'node:assert/strict'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
const from = createRequire(join(process.cwd(), 'package.json'))
const load = (name) => import(pathToFileURL(from.resolve(name)).href)
const { avro, createClient, createProducer } = await load('stratalog/producer')
const { createConsumer } = await load('stratalog/consumer')
const { createQueue } = await load('stratalog/queue')
const bootstrap = process.argv[2]
const run = Date.now().toString(36)
const client = createClient({ bootstrap })

// typed values, and the registry's HTTP API
const topic = `payments-${run}`
const schema = { type: 'record', name: 'Payment', fields: [{ name: 'id', type: 'string' }, { name: 'cents', type: 'long' }] }
await client.admin.createTopic({ name: topic })
const producer = createProducer(client, { valueSerde: avro({ schema }) })
await producer.send({ topic, value: { id: 'p-1', cents: 2n ** 53n + 1n } })
await producer.close()
const consumer = createConsumer(client, { valueSerde: avro() })
const seen = []
for await (const { value } of await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' })) seen.push([value.id, value.cents])
await consumer.close()
assert.deepEqual(seen, [['p-1', 2n ** 53n + 1n]])
assert.deepEqual(await (await fetch(`http://${bootstrap}/subjects/${topic}-value/versions`)).json(), [1])
assert.ok((await fetch(`http://${bootstrap}/iceberg/v1/config`)).ok)

// pausing a queue
const queue = createQueue(client, `jobs-${run}`)
await queue.put({ n: 1 })
await queue.pause()
assert.equal(await queue.take({ waitMs: 300 }), null)
await queue.resume()
const job = await queue.take()
assert.deepEqual(job.value, { n: 1 })
await job.done()
await queue.close()
await client.close()
console.log('ok')
