// Uses each library feature once. CommonJS, so that both Node and Jest can load it.
const assert = require('node:assert/strict')
const { mkdtempSync, readdirSync } = require('node:fs')

const CODECS = ['none', 'gzip', 'snappy', 'lz4']
const DAY_MS = 86_400_000

async function useTopics({ createProducer, createConsumer, clusterSource, replay }, client, formats) {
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
  const subscription = await consumer.subscribe({ group: 'billing', topicPattern: 'ord.*', from: 'earliest' })
  const missing = new Set([...CODECS, 'transaction'])
  await subscription.run({
    handler: async ({ key }) => {
      assert.ok(missing.delete(String(key)))
      if (missing.size === 0) await consumer.close()
    },
  })
  await consumer.close()

  for (const format of formats) {
    const dir = `${mkdtempSync('replay-')}/out`
    await replay({ source: clusterSource(client), plan: { topics: ['orders'] }, sink: { kind: 'files', dir, format } })
    assert.ok(readdirSync(dir).includes('_SUCCESS'))
  }
}

async function useQueue({ createQueue }, client) {
  const queue = createQueue(client, 'jobs')
  await queue.put(1, { delayMs: 10 })
  const job = await queue.take()
  assert.equal(job.value, 1)
  await job.done()
  await queue.cancel(await queue.put(0, { cron: '0 0 1 1 *', timeZone: 'Europe/Berlin', id: 'yearly' }))
  const stop = new AbortController()
  const running = queue.run({ signal: stop.signal, handler: async ({ value }) => value * 2 })
  assert.equal(await queue.request(21, { timeoutMs: 120_000 }), 42)
  stop.abort()
  await running
  await queue.close()
}

async function useSerializers({ createQueue, avro, protobuf, jsonSchema }, client) {
  const serdes = {
    avro: avro({ schema: { type: 'record', name: 'Item', fields: [{ name: 'n', type: 'int' }] } }),
    protobuf: protobuf({ schema: 'syntax = "proto3"; message Item { int32 n = 1; }' }),
    json: jsonSchema({ schema: { type: 'object', required: ['n'] } }),
  }
  for (const [name, serde] of Object.entries(serdes)) {
    const queue = createQueue(client, name, { serde })
    await queue.put({ n: 1 })
    assert.equal((await queue.peek())[0].value.n, 1)
    await queue.close()
  }
}

async function useTestBroker({ startTestBroker, createQueue, createClient, isStratalogError }) {
  const broker = await startTestBroker({ settings: { 'reflection.enabled': true } })
  const client = createClient({ bootstrap: broker.bootstrap })
  const queue = createQueue(client, 'reminders')
  await queue.put('tomorrow', { delayMs: DAY_MS })
  await broker.restart()
  broker.passTime(DAY_MS)
  assert.equal((await queue.take()).value, 'tomorrow')
  await assert.rejects(client.admin.createTopic({ name: 'reminders' }), (error) => isStratalogError(error))
  // The HTTP framework is loaded by the first request.
  for (const path of ['topics', 'openapi.json']) {
    const response = await fetch(`http://${broker.bootstrap}/v1/${path}`, { headers: { connection: 'close' } })
    assert.equal(response.status, 200, await response.text())
  }
  await queue.close()
  await client.close()
  await broker.close()
}

/** @param load imports an entry of the package. */
module.exports = async function useLibraries(load, { hasOptionalDependencies = true } = {}) {
  const entries = ['proto', 'client', 'producer', 'consumer', 'queue', 'embed', 'testing']
  const library = Object.assign({}, ...(await Promise.all(entries.map((entry) => load(`stratalog/${entry}`)))))

  const cluster = await library.startTestCluster()
  const client = library.createClient({ bootstrap: cluster.bootstrap })
  await useTopics(library, client, hasOptionalDependencies ? ['ndjson', 'parquet', 'arrow'] : ['ndjson'])
  await useQueue(library, client)
  await client.close()
  await cluster[Symbol.asyncDispose]()

  await useTestBroker(library)
  for (const options of [{}, { directory: mkdtempSync('embedded-') }]) {
    const embedded = await library.embed(options)
    await useQueue(library, embedded)
    if (options.directory === undefined) await useSerializers(library, embedded)
    await embedded.close()
  }
}
