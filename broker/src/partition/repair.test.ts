/** Replicas that failed because of the disk are reopened, without unflushed records. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock, turn } from '@stratalog/test-support/manual-clock'
import { ReplicaRegistry } from '../replicas/replica-registry.ts'
import { BrokerCore } from '../testing/broker-core.ts'
import { clientBatch } from '../testing/client-batches.ts'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { MemoryStore } from '../testing/disk/memory-store.ts'
import { quietConfig } from '../testing/quiet-config.ts'
import { Partition } from './partition.ts'

const ASSIGNMENT = {
  topic: 'orders',
  topicId: 'ab'.repeat(16),
  config: quietConfig(),
  partitionCount: 1,
  partitions: [{ partition: 0, replicas: [{ brokerId: 1, generation: 0 }], target: null, isOnInitialBrokers: true }],
}

async function opened() {
  const [fileSystem, store, clock] = [new FakeFileSystem(), new MemoryStore(), new ManualClock()]
  const { environment } = await BrokerCore.start({ fileSystem, store, clock })
  const registry = new ReplicaRegistry({ topicsDirectory: '/data/topics', store, context: environment })
  await registry.start([ASSIGNMENT])
  const place = (): Partition => {
    const found = registry.get('orders', 0)
    assert.ok(found instanceof Partition, String(found))
    return found
  }
  const produce = async (label: string): Promise<string> => {
    return await new Promise((resolve) => {
      place().produce(clientBatch(label), { acks: 'all', timeoutMs: 1e9 }, (outcome) => {
        resolve(outcome.kind === 'ok' ? 'ok' : outcome.error.code)
      })
    })
  }
  const repairFor = async (ms: number): Promise<void> => {
    for (let passedMs = 0; passedMs < ms; passedMs += 500) {
      await registry.reopenFailed()
      await clock.advance(500, turn)
    }
  }
  return { fileSystem, registry, place, produce, repairFor }
}

test('after a failed sync the replica is reopened without unflushed records', async () => {
  const { fileSystem, registry, place, produce, repairFor } = await opened()
  assert.equal(await produce('kept'), 'ok')
  const end = place().bounds().logEndOffset
  const failed = place()
  fileSystem.failNextDatasync()
  assert.equal(await produce('lost'), 'STORAGE_ERROR')
  assert.equal(failed.problem()?.code, 'STORAGE_ERROR')
  await repairFor(3000)
  assert.notEqual(place(), failed)
  assert.equal(place().problem(), null)
  assert.ok(place().bounds().highWatermark >= end)
  assert.equal(await produce('after'), 'ok')
  const { chunks } = await place().read(0, 1 << 20)
  assert.ok(!Buffer.concat([...chunks]).includes('lost'), 'the page cache is not trusted')
  await registry.close()
})

test('retries back off while the disk keeps failing, and the replica is reopened once it recovers', async () => {
  const { fileSystem, registry, produce, repairFor, place } = await opened()
  assert.equal(await produce('kept'), 'ok')
  let syncCount = 0
  // The broker also probes a failing disk, at a rate of its own.
  fileSystem.shouldFail = (operation, path) => operation === 'sync' && (path.endsWith('disk-probe') || ++syncCount > 0)
  assert.equal(await produce('lost'), 'STORAGE_ERROR')
  await repairFor(120_000)
  assert.ok(syncCount > 4 && syncCount < 30, String(syncCount))
  assert.equal([...registry.problems()][0]?.error.code, 'STORAGE_ERROR')
  fileSystem.shouldFail = null
  await repairFor(61_000)
  assert.equal(await produce('after'), 'ok')
  assert.equal(place().problem(), null)
  await registry.close()
})
