// An application for a bundler. Without top-level await, so that it can be bundled as CommonJS.
import assert from 'node:assert/strict'
import { createConsumer } from 'stratalog/consumer'
import { embed } from 'stratalog/embed'
import { createProducer } from 'stratalog/producer'

async function main() {
  const broker = await embed({ topics: ['orders'], directory: process.argv[2] })
  await createProducer(broker, { compression: 'lz4' }).send({ topic: 'orders', value: 'record' })
  const consumer = createConsumer(broker)
  const values = []
  for await (const { value } of await consumer.assign({ topics: ['orders'], from: 'earliest', until: 'end' })) {
    values.push(String(value))
  }
  assert.deepEqual(values, ['record'])
  await consumer.close()
  await broker.close()
  console.log(`the bundle ran on ${process.version}`)
}

void main()
