// Moves a record to an S3 bucket and reads it back. The environment has the bucket's URL, endpoint and credentials.
const assert = require('node:assert/strict')
const { readdirSync } = require('node:fs')
const { join } = require('node:path')
const { setTimeout: sleep } = require('node:timers/promises')

const TOPIC = {
  name: 'history',
  partitionCount: 1,
  configs: { 'remote.storage.enable': 'true', 'remote.upload.interval.ms': '1000', 'local.retention.ms': '0' },
}

async function offloadAndRead({ createProducer, createConsumer }, client, dataDir) {
  await client.admin.createTopic(TOPIC)
  const producer = createProducer(client)
  const { offset } = await producer.send({ topic: TOPIC.name, key: 'cold', value: 'record' })
  await producer.close()
  const isOnDisk = (name) => name.endsWith('.log') && Number.parseInt(name, 10) <= offset
  while (readdirSync(join(dataDir, 'topics', `${TOPIC.name}-0`)).some(isOnDisk)) await sleep(20)
  const consumer = createConsumer(client)
  const keys = []
  for await (const { key } of await consumer.assign({ topics: [TOPIC.name], from: 'earliest', until: 'end' })) {
    keys.push(String(key))
  }
  await consumer.close()
  assert.deepEqual(keys, ['cold'])
}

/** @param load imports an entry of the package. */
module.exports = async function useBucket(load, { hasOptionalDependencies = true } = {}) {
  const entries = ['client', 'producer', 'consumer', 'testing']
  const library = Object.assign({}, ...(await Promise.all(entries.map((entry) => load(`stratalog/${entry}`)))))
  const settings = { 'remote.storage.url': process.env.BUCKET_URL, 'retention.check.ms': 100 }
  const broker = await library.startTestBroker({ settings })
  const client = library.createClient({ bootstrap: broker.bootstrap })
  if (hasOptionalDependencies) await offloadAndRead(library, client, broker.dataDir)
  else await assert.rejects(client.admin.createTopic(TOPIC), /@aws-sdk\/client-s3, which is not installed/)
  await client.close()
  await broker.close()
  const sdkModules = Object.keys(require.cache).filter((path) => path.includes('@aws-sdk'))
  assert.deepEqual(sdkModules, [], 'a broker loads the AWS SDK only in its worker thread')
}
