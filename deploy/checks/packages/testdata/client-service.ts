/** A service that only produces and consumes. Its argument is the address of a broker with the topic `orders`. */
import { strict as assert } from 'node:assert'
import { createConsumer } from '@stratalog/consumer'
import { createProducer } from '@stratalog/producer'

const bootstrap = process.argv[2]!

await using producer = createProducer({ bootstrap }, { compression: 'lz4' })
await producer.send({ topic: 'orders', value: 'one' })

await using consumer = createConsumer({ bootstrap })
for await (const { value } of await consumer.subscribe({ group: 'billing', topics: ['orders'], from: 'earliest' })) {
  assert.equal(String(value), 'one')
  break
}
console.log('the service ran')
