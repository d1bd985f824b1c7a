/** DeleteRecords in a cluster. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DeleteRecords, kafkaErrorName } from '@stratalog/kafka'
import { until } from '@stratalog/test-support'
import { KafkaWireClient } from '../../testing/clients/kafka-wire-client.ts'
import { startTestCluster } from '../../testing/index.ts'

test('only the leader of a partition deletes its records', { timeout: 60_000 }, async () => {
  await using cluster = await startTestCluster({ brokerCount: 2, topics: ['t'] })
  const topics = [{ name: 't', partitions: [{ partitionIndex: 0, offset: -1 }] }]
  const resultAt = async ({ bootstrap }: { readonly bootstrap: string }): Promise<string> => {
    using client = await KafkaWireClient.connect(bootstrap)
    const response = await client.call(DeleteRecords, 2, { topics, timeoutMs: 10_000 })
    return kafkaErrorName(response.topics[0]!.partitions[0]!.errorCode)
  }
  let results: string[] = []
  await until(async () => {
    results = await Promise.all(cluster.brokers.map(resultAt))
    return results.includes('NONE') && results.includes('NOT_LEADER_OR_FOLLOWER')
  }, 'a leader that the other broker knows')
  assert.deepEqual(results.toSorted(), ['NONE', 'NOT_LEADER_OR_FOLLOWER'])
})
