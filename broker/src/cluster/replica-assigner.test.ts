import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { ManualClock, settled } from '@stratalog/test-support/manual-clock'
import { BrokerCore } from '../testing/broker-core.ts'
import { clientBatch } from '../testing/client-batches.ts'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { MemoryStore } from '../testing/disk/memory-store.ts'

/** A broker whose disk blocks the search for the partition directories of `topic` until `release`. */
async function holding(topic: string) {
  const fileSystem = new FakeFileSystem()
  const core = await BrokerCore.start({ fileSystem, store: new MemoryStore(), clock: new ManualClock() })
  const { promise, resolve: release } = Promise.withResolvers<void>()
  const exists = fileSystem.exists.bind(fileSystem)
  fileSystem.exists = async (path) => {
    if (path.includes(`/${topic}-`)) await promise
    return await exists(path)
  }
  return { core, fileSystem, release }
}

test('a slow topic creation blocks neither other topics nor other metadata changes', async () => {
  const { core, release } = await holding('big')
  let isMade = false
  const making = core.createTopic('big', 10).then(() => {
    isMade = true
  })
  await settled()
  assert.equal(core.controller.image.topicsByName.get('big')?.partitions.length, 10)
  await core.createTopic('small', 20)
  assert.equal((await core.produce('small', clientBatch('a'))).kind, 'ok')
  assert.ok((await core.controller.producerIds.allocate()).producerId >= 0)
  await core.controller.deleteTopic('small')
  await core.controller.addPartitions('big', 200, true)
  await core.registry.reopenFailed()
  assert.equal(isMade, false)
  release()
  await making
  assert.equal((await core.produce('big', clientBatch('a'))).kind, 'ok')
  assert.ok(core.partition('big', 9).isServing)
  await core.stop()
})

test('if a topic is deleted and re-created while its creation is in progress, the last one remains', async () => {
  const { core, fileSystem, release } = await holding('orders')
  const steps = [core.createTopic('orders', 3)]
  await settled()
  steps.push(core.controller.deleteTopic('orders').then(() => undefined))
  await settled()
  steps.push(core.createTopic('orders', 2))
  await settled()
  release()
  await Promise.all(steps)
  const topic = core.controller.image.topicsByName.get('orders')
  assert.equal(core.partition('orders', 1).topicId.toString('hex'), topic?.topicId)
  assert.ok(core.registry.get('orders', 2) instanceof StratalogError)
  assert.equal((await core.produce('orders', clientBatch('a'))).kind, 'ok')
  assert.deepEqual(fileSystem.namesIn('/data/topics'), ['orders-0'])
  await core.stop()
})
