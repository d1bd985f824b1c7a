import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { BrokerCore } from '../testing/broker-core.ts'
import { clientBatch } from '../testing/client-batches.ts'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { MemoryStore } from '../testing/disk/memory-store.ts'

test('client batches are counted per partition and in total, excluding duplicates, rejections and internal topics', async () => {
  const core = await BrokerCore.start({
    fileSystem: new FakeFileSystem(),
    store: new MemoryStore(),
    clock: new ManualClock(),
  })
  await core.createTopic('orders', 2)
  const producer = { recordCount: 3, producerId: 5 }
  const batches = [clientBatch('a', producer), clientBatch('a', producer), clientBatch('b')]
  const bytes = batches.map(({ length }) => length)
  await core.produce('orders', batches[0]!)
  await core.produce('orders', batches[1]!)
  assert.equal((await core.produce('orders', Buffer.alloc(100))).kind, 'error')
  await new Promise((resolve) =>
    core.partition('orders', 1).produce(batches[2]!, { acks: 'leader', timeoutMs: 1000 }, resolve),
  )
  const counted = [core.partition('orders', 0).traffic, core.partition('orders', 1).traffic, core.environment.traffic]
  assert.deepEqual(
    counted.map(({ recordsIn, bytesIn, bytesOut }) => [recordsIn, bytesIn, bytesOut]),
    [
      [3, bytes[0], 0],
      [1, bytes[2], 0],
      [4, bytes[0]! + bytes[2]!, 0],
    ],
  )
  assert.equal(core.environment.traffic.produceLatency.count, 3, 'duplicates are acknowledged too')
  assert.ok(core.environment.internalTraffic.recordsIn > 0, "the topic's metadata records count as internal traffic")
  await core.stop()
})
