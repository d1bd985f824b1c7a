import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { Fetch, Produce } from '@stratalog/kafka'
import { AdminService } from '@stratalog/proto'
import { RecordBatchBuilder } from '@stratalog/proto/records'
import { until } from '@stratalog/test-support'
import { KafkaWireClient } from '../../testing/clients/kafka-wire-client.ts'
import { FakeFileSystem } from '../../testing/disk/fake-file-system.ts'
import { DurabilityFixture } from '../../testing/durability-fixture.ts'

test('a stopping broker responds to received requests, ends waiting fetches, and closes the connections', async (t) => {
  const fileSystem = new FakeFileSystem()
  const kept = await DurabilityFixture.start(t, { dependencies: { fileSystem } })
  await kept.client.call(AdminService.createTopic, { name: 't' })
  const [producer, consumer] = [
    await KafkaWireClient.connect(kept.broker.bootstrap),
    await KafkaWireClient.connect(kept.broker.bootstrap),
  ]
  const builder = new RecordBatchBuilder()
  builder.append({ key: null, value: Buffer.from('last'), timestamp: 1 })
  const records = builder.buildSync()
  const produce = () =>
    producer.call(Produce, 9, {
      acks: -1,
      timeoutMs: 60_000,
      topicData: [{ name: 't', partitionData: [{ index: 0, records }] }],
    })
  const partition = { partition: 0, fetchOffset: 3, partitionMaxBytes: 1000 }
  const fetched = consumer.call(Fetch, 12, {
    maxWaitMs: 60_000,
    minBytes: 1,
    maxBytes: 1000,
    topics: [{ topic: 'kept', partitions: [partition] }],
  })
  await produce()
  const releaseSyncs = fileSystem.holdSyncs()
  const writtenBytes = (): number => fileSystem.paths.reduce((sum, path) => sum + fileSystem.contentOf(path).length, 0)
  const before = writtenBytes()
  const produced = produce()
  const closed = Promise.all([producer, consumer].map(({ socket }) => once(socket, 'close')))
  await until(() => writtenBytes() >= before + records.length, 'the batch in the log')
  const stopped = kept.broker.stop()
  assert.equal((await fetched).responses[0]?.partitions[0]?.errorCode, 0)
  releaseSyncs()
  assert.equal((await produced).responses[0]?.partitionResponses[0]?.errorCode, 0)
  await closed
  await stopped
})
