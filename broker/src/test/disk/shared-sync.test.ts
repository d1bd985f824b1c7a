/** A broker whose `syncfs` always fails, as it does when another program's files cannot be written back. */
import assert from 'node:assert/strict'
import { release, tmpdir } from 'node:os'
import { type TestContext, test } from 'node:test'
import { AdminService, ProduceService } from '@stratalog/proto'
import { isOnKnownFileSystem } from '../../storage/known-file-systems.ts'
import { reportsAllSyncErrors } from '../../storage/shared-sync.ts'
import { DurabilityFixture } from '../../testing/durability-fixture.ts'

const PARTITION_COUNT = 64
const canShare = isOnKnownFileSystem(tmpdir()) && reportsAllSyncErrors(release())
const skip = !canShare && 'syncfs is used only on ext4 and XFS, from Linux 5.17'

/**
 * Writes to all partitions concurrently, and requires that each acknowledges.
 * @returns the number of `syncfs` calls.
 */
async function produce(t: TestContext, settings: Record<string, boolean>): Promise<number> {
  let callCount = 0
  const syncFileSystem = async (): Promise<boolean> => {
    callCount++
    throw Object.assign(new Error('syncfs has failed'), { code: 'EIO' })
  }
  const kept = await DurabilityFixture.start(t, {
    settings: { ...settings, 'flush.concurrency.max': 1 },
    dependencies: { syncFileSystem },
  })
  await kept.client.call(AdminService.createTopic, { name: 'wide', partitionCount: PARTITION_COUNT })
  // Enough distinct keys to reach every partition.
  const records = Array.from({ length: 8 * PARTITION_COUNT }, (_, index) => ({ key: Buffer.from(String(index)) }))
  // The first round also elects the leaders, so its syncs may be spread out.
  for (let round = 0; round < 2; round++) {
    const { acks } = await kept.client.call(ProduceService.produceRecords, { topic: 'wide', records })
    assert.equal(acks.filter(({ error }) => !error).length, records.length)
  }
  await kept.assertHealthy()
  return callCount
}

test("another program's write-back error fails no partition", { skip }, async (t) => {
  assert.ok((await produce(t, {})) > 0)
})

test('with flush.syncfs.enabled=false, syncfs is never called', { skip }, async (t) => {
  assert.equal(await produce(t, { 'flush.syncfs.enabled': false }), 0)
})
