import { deepEqual, equal } from 'node:assert/strict'
import { test } from 'node:test'
import { createProducer } from '@stratalog/producer'
import { startNullBroker } from './null-broker.ts'

test('the null broker acknowledges every record of every topic with consecutive offsets', async () => {
  const broker = await startNullBroker(2)
  try {
    await using producer = createProducer({ bootstrap: broker.address })
    for (const topic of ['a', 'b']) {
      const records = Array.from({ length: 100 }, (_, i) => ({ topic, partition: i % 2, value: `${i}` }))
      const acks = await producer.sendBatch(records)
      deepEqual(
        acks.map(({ partition, offset }) => offset * 2 + partition),
        records.map((_, i) => i),
      )
      equal((await producer.send({ topic, partition: 1, value: 'last' })).offset, 50)
    }
  } finally {
    await broker.stop()
  }
})
