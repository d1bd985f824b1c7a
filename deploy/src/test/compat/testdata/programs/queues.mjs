// A service that uses only what the manual of release 0.6.0 shows. It must run unchanged.
// usage: node FILE HOST:PORT   (run from a directory where the packages resolve)
import assert from 'node:assert/strict'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
const from = createRequire(join(process.cwd(), 'package.json'))
const load = (name) => import(pathToFileURL(from.resolve(name)).href)
const { createClient, createQueue } = await load('stratalog/queue')
const { createProducer } = await load('stratalog/producer')
const { createConsumer } = await load('stratalog/consumer')
const { embed } = await load('stratalog/embed')
const { startTestBroker } = await load('stratalog/testing')
const bootstrap = process.argv[2]
const run = Date.now().toString(36)
const post = async (path, body) => {
  const response = await fetch(`http://${bootstrap}/v1/${path}`, { method: 'POST', body: JSON.stringify(body) })
  assert.ok(response.ok, `${path}: ${response.status}`)
  return response.json()
}
async function values(options, topic) {
  const consumer = createConsumer(options)
  const seen = []
  for await (const { value } of await consumer.assign({ topics: [topic], from: 'earliest', until: 'end' })) seen.push(String(value))
  await consumer.close()
  return seen
}

// HTTP and transactions
const topic = `ledger-${run}`
await post('topics', { name: topic, partitionCount: 1 })
await post(`topics/${topic}/records`, { records: [{ key: 'k', value: 'http' }] })
const producer = createProducer({ bootstrap })
await assert.rejects(producer.transaction(async (tx) => { await tx.send({ topic, value: 'aborted' }); throw new Error('no') }))
assert.equal(await producer.transaction(async (tx) => { await tx.send({ topic, value: 'committed' }); return 7 }), 7)
await producer.send({ topic, value: 'plain' })
assert.deepEqual(await values({ bootstrap }, topic), ['http', 'committed', 'plain'])
await producer.close()

// queues: take, retry, dead letters, schedules, request and reply
const client = createClient({ bootstrap })
const queue = createQueue(client, `jobs-${run}`)
await queue.put({ n: 1 }, { id: 'one' })
await queue.put({ n: 1 }, { id: 'one' })
await queue.put({ n: 2 }, { cron: '0 8 29 2 *', timeZone: 'Europe/Berlin', id: 'leap' })
await (await queue.take()).retry({ delayMs: 0 })
const again = await queue.take()
assert.deepEqual([again.value, again.attempt], [{ n: 1 }, 2])
await again.fail('no address')
assert.equal(await queue.take({ waitMs: 300 }), null)
assert.equal((await queue.stats()).scheduled, 1)
await queue.cancel('leap')
const stop = new AbortController()
const working = queue.run({ concurrency: 2, signal: stop.signal, handler: async ({ value }) => value.n * 2 })
assert.equal(await queue.request({ n: 21 }, { timeoutMs: 30_000 }), 42)
stop.abort()
await working
await queue.close()
await client.close()

// brokers in this process
const embedded = await embed({ topics: ['local'] })
await createProducer(embedded).send({ topic: 'local', value: 'here' })
assert.deepEqual(await values(embedded, 'local'), ['here'])
await embedded.close()
const broker = await startTestBroker({ topics: ['orders'] })
await broker.restart()
assert.deepEqual(await values({ bootstrap: broker.bootstrap }, 'orders'), [])
await broker[Symbol.asyncDispose]()
console.log('ok')
