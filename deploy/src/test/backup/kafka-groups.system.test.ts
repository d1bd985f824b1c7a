/** Backup and restore of group state that only Kafka clients can create. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DescribeConfigs, IncrementalAlterConfigs, OffsetCommit, OffsetFetch } from '@stratalog/kafka'
import { eventually, TemporaryDirectory } from '@stratalog/test-support'
import { connectToCoordinator, startBackupCluster } from './backup-fixture.ts'

const TOPIC = 'orders'
const GROUP_IDS = ['', 'a\0b', 'g'.repeat(5000)]
const RESOURCE = { resourceType: 32, resourceName: 'a\0b' }
const SETTING = { name: 'consumer.session.timeout.ms', value: '55000' }

test('negative offsets, unusual group ids and group settings are restored', async () => {
  using directory = new TemporaryDirectory()
  await using source = await startBackupCluster()
  await source.client.admin.createTopic({ name: TOPIC, partitionCount: 2 })
  await source.producer.send({ topic: TOPIC, partition: 1, value: 'read' })
  const partitions = [-2, 1].map((committedOffset, partitionIndex) => ({ partitionIndex, committedOffset }))
  for (const groupId of GROUP_IDS) {
    await eventually(async () => {
      using kafka = await connectToCoordinator(source, groupId)
      const { topics } = await kafka.call(OffsetCommit, 9, { groupId, topics: [{ name: TOPIC, partitions }] })
      assert.deepEqual(
        topics[0]?.partitions.map(({ errorCode }) => errorCode),
        [0, 0],
      )
    })
  }
  using admin = await source.connectKafka()
  await admin.call(IncrementalAlterConfigs, 1, { resources: [{ ...RESOURCE, configs: [SETTING] }] })
  await source.run(['group', 'list'])
  await source.run(['backup', directory.path])

  await using target = await startBackupCluster()
  await target.run(['restore', directory.path])
  for (const groupId of GROUP_IDS) {
    using kafka = await connectToCoordinator(target, groupId)
    const { topics } = await kafka.call(OffsetFetch, 7, { groupId, topics: null })
    assert.deepEqual(
      topics[0]?.partitions.map(({ committedOffset }) => committedOffset),
      [-2, 1],
    )
  }
  using kafka = await target.connectKafka()
  const resources = [{ ...RESOURCE, configurationKeys: [SETTING.name] }]
  assert.equal((await kafka.call(DescribeConfigs, 4, { resources })).results[0]?.configs[0]?.value, SETTING.value)
})
