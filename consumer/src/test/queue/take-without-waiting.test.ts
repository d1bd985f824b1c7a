/** Takes that do not wait, from queues whose coordinator has to ask other brokers first. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startTestCluster } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { createProducer } from '@stratalog/producer'
import { createQueue } from '../../index.ts'

test('the first take of a queue returns an available job, even without waiting', async () => {
  await using cluster = await startTestCluster()
  await using client = createClient({ bootstrap: cluster.bootstrap })
  await using producer = createProducer(client)
  for (let number = 0; number < 6; number++) {
    const name = `jobs-${number}`
    await client.admin.createTopic({ name, partitionCount: 3 })
    await producer.send({ topic: name, value: String(number) })
    await using jobs = createQueue<number>(client, name)
    await jobs.stats()
    const job = await jobs.take({ waitMs: 0 })
    assert.equal(job?.value, number)
    await job.done()
    assert.equal(await jobs.take({ waitMs: 0 }), null)
  }
})
