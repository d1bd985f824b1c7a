/** Adds partitions with Kafka's request, which also accepts a compacted topic. */
import assert from 'node:assert/strict'
import { KafkaWireClient } from '@stratalog/broker/testing'
import { CreatePartitions } from '@stratalog/kafka'

export async function createPartitions(bootstrap: string, name: string, count: number): Promise<void> {
  using kafka = await KafkaWireClient.connect(bootstrap.split(',')[0]!)
  const topics = [{ name, count, assignments: null }]
  const { results } = await kafka.call(CreatePartitions, 3, { topics, timeoutMs: 30_000 })
  assert.equal(results[0]?.errorCode, 0)
}
