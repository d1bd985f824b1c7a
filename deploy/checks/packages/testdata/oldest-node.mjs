// Uses each library feature once. `installation.test.ts` runs it with the installed package on the oldest supported Node.
import assert from 'node:assert/strict'
import { mkdtempSync, readdirSync } from 'node:fs'
import { createClient } from 'stratalog/client'
import { clusterSource, createConsumer, replay } from 'stratalog/consumer'
import { embed } from 'stratalog/embed'
import { createProducer } from 'stratalog/producer'
import { createQueue } from 'stratalog/queue'
import { startTestCluster } from 'stratalog/testing'

const CODECS = ['none', 'gzip', 'snappy', 'lz4']

async function useTopics(client) {
  await client.admin.createTopic({ name: 'orders', partitionCount: 2 })
  for (const compression of CODECS) {
    const producer = createProducer(client, { compression })
    await producer.send({ topic: 'orders', key: compression, value: compression.repeat(200) })
    await producer.close()
  }
  const producer = createProducer(client)
  await producer.transaction((transaction) => transaction.send({ topic: 'orders', key: 'transaction', value: '' }))
  await producer.close()

  const consumer = createConsumer(client)
  const subscription = await consumer.subscribe({ group: 'billing', topics: ['orders'], from: 'earliest' })
  const missing = new Set([...CODECS, 'transaction'])
  await subscription.run({
    handler: async ({ key }) => {
      assert.ok(missing.delete(String(key)))
      if (missing.size === 0) await consumer.close()
    },
  })
  await consumer.close()

  const dir = `${mkdtempSync('replay-')}/out`
  await replay({ source: clusterSource(client), plan: { topics: ['orders'] }, sink: { kind: 'files', dir, format: 'ndjson' } })
  assert.ok(readdirSync(dir).includes('_SUCCESS'))
}

async function useQueue(client) {
  const queue = createQueue(client, 'jobs')
  await queue.put(1, { delayMs: 10 })
  const job = await queue.take()
  assert.equal(job.value, 1)
  await job.done()
  const stop = new AbortController()
  const running = queue.run({ signal: stop.signal, handler: async ({ value }) => value * 2 })
  assert.equal(await queue.request(21, { timeoutMs: 120_000 }), 42)
  stop.abort()
  await running
  await queue.close()
}

const cluster = await startTestCluster()
const client = createClient({ bootstrap: cluster.bootstrap })
await useTopics(client)
await useQueue(client)
await client.close()
// The HTTP framework is loaded by the first request.
assert.equal((await fetch(`http://${cluster.brokers[0].bootstrap}/v1/topics`)).status, 200)
await cluster[Symbol.asyncDispose]()

const embedded = await embed()
await useQueue(embedded)
await embedded.close()
console.log(`the libraries ran on ${process.version}`)
