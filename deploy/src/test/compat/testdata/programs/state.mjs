// A service that uses only what the manual of release 0.6.0 shows. It must run unchanged.
// usage: node FILE HOST:PORT   (run from a directory where the packages resolve)
import assert from 'node:assert/strict'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
const from = createRequire(join(process.cwd(), 'package.json'))
const load = (entry) => import(pathToFileURL(from.resolve(`stratalog/${entry}`)).href)
const [{ createClient, jsonSerde }, { createProducer }, { createConsumer }, { createQueue }] = await Promise.all(['client', 'producer', 'consumer', 'queue'].map(load))
const suffix = Date.now().toString(36)
const topic = `sales-${suffix}`
const client = createClient({ bootstrap: process.argv[2] })

await client.admin.createTopic({ name: topic })
const producer = createProducer(client, { valueSerde: jsonSerde() })

/** Sends a sale, and returns the total that a new consumer then computes. */
async function totalAfter(cents) {
  await producer.send({ topic, key: 'shop-1', value: { cents } })
  const consumer = createConsumer(client, { valueSerde: jsonSerde() })
  const total = Promise.withResolvers()
  const running = consumer.run({
    group: `totals-${suffix}`,
    topics: [topic],
    transactions: producer,
    state: { serde: jsonSerde() },
    handler: ({ key, value }, { state }) => {
      state.set(key, (state.get(key) ?? 0) + value.cents)
      if (value.cents === cents) total.resolve(state.get(key))
    },
  })
  const result = await Promise.race([total.promise, running])
  await consumer.close()
  await running
  return result
}
assert.equal(await totalAfter(300), 300)
assert.equal(await totalAfter(600), 900)
await producer.close()

const webhooks = createQueue(client, `webhooks-${suffix}`, { order: 'fair', perKey: { concurrency: 1 } })
await webhooks.putMany(['a1', 'a2'], { key: 'tenant-a' })
await webhooks.put('b1', { key: 'tenant-b' })
const jobs = [await webhooks.take(), await webhooks.take()]
assert.deepEqual(jobs.map(({ value }) => value).sort(), ['a1', 'b1'])
await Promise.all(jobs.map((job) => job.done()))
await webhooks.close()
await client.close()
console.log('ok')
