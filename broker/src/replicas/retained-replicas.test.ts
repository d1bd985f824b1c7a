/** The directories of a deleted topic, on one broker with a fake disk. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock, settled } from '@stratalog/test-support/manual-clock'
import { keysWithPrefix } from '../storage/key-value-store.ts'
import { BrokerCore } from '../testing/broker-core.ts'
import { clientBatch } from '../testing/client-batches.ts'
import type { CrashLoss } from '../testing/disk/fake-disk.ts'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { MemoryStore } from '../testing/disk/memory-store.ts'

const GRACE_MS = 60_000
const TOPICS_DIRECTORY = '/data/topics'

interface Host {
  readonly fileSystem: FakeFileSystem
  readonly store: MemoryStore
  readonly clock: ManualClock
}

/** Starts a broker whose topic `orders` has two records in partition 0 and none in partition 1. */
async function start(): Promise<{ host: Host; core: BrokerCore; topicId: string }> {
  const host = { fileSystem: new FakeFileSystem(), store: new MemoryStore(), clock: new ManualClock() }
  const core = await BrokerCore.start(host)
  await core.createTopic('orders', 2)
  for (const value of ['a', 'b']) await core.produce('orders', clientBatch(value))
  return { host, core, topicId: core.partition('orders').topicId.toString('hex') }
}

async function retain(core: BrokerCore, { clock }: Host, name = 'orders'): Promise<void> {
  await core.controller.retainTopic({ name, deletedAtMs: clock.nowMs(), expiresAtMs: clock.nowMs() + GRACE_MS })
}

function visibleEnd(core: BrokerCore, topic: string): number {
  return core.partition(topic).bounds().visibleEnd
}

async function storedKeys({ store }: Host, topicId: string): Promise<string[]> {
  const keys: string[] = []
  for (const prefix of ['local/', 'meta/', 'raft/']) {
    for await (const [key] of store.iterate(keysWithPrefix(prefix))) if (key.includes(topicId)) keys.push(key)
  }
  return keys
}

test('a topic with the same name and the deleted topic do not affect each other', async () => {
  const { host, core, topicId } = await start()
  await retain(core, host)
  await core.createTopic('orders', 1)
  await core.produce('orders', clientBatch('new'))
  await core.controller.undeleteTopic(topicId, 'old-orders')
  assert.deepEqual([visibleEnd(core, 'orders'), visibleEnd(core, 'old-orders')], [1, 2])
  await retain(core, host, 'old-orders')
  await core.controller.purgeTopic({ topicId })
  await core.registry.whenIdle('old-orders')
  assert.deepEqual(host.fileSystem.namesIn(TOPICS_DIRECTORY), ['orders-0'])
  assert.deepEqual(await storedKeys(host, topicId), [])
  await core.stop()
})

test('the files and rows are removed when the grace period expires', async () => {
  const { host, core, topicId } = await start()
  await retain(core, host)
  await host.clock.advance(GRACE_MS - 1000, settled)
  assert.deepEqual(host.fileSystem.namesIn(TOPICS_DIRECTORY), [`${topicId}-0.retained`])
  await host.clock.advance(2000, settled)
  assert.deepEqual(host.fileSystem.namesIn(TOPICS_DIRECTORY), [])
  assert.deepEqual(await storedKeys(host, topicId), [])
  await core.stop()
})

for (const loss of [{ keep: 'none' }, { keep: 'all' }] satisfies CrashLoss[]) {
  test(`after a crash at any step (keep ${loss.keep}), the topic is either intact or entirely removed`, async () => {
    const outcomes = new Set<string>()
    for (let step = 1, isComplete = false; !isComplete; step++) {
      const { host, core, topicId } = await start()
      host.fileSystem.stopAtOperation(host.fileSystem.counters.mutations + step)
      let hasEnded = false
      const steps = async (): Promise<void> => {
        await retain(core, host)
        await core.createTopic('orders', 1)
        await core.produce('orders', clientBatch('new'))
        await core.controller.undeleteTopic(topicId, 'renamed')
        await retain(core, host, 'renamed')
        await core.controller.purgeTopic({ topicId })
        await core.registry.whenIdle('renamed')
      }
      void Promise.allSettled([steps()]).then(() => {
        hasEnded = true
      })
      for (await settled(); !hasEnded && !host.fileSystem.stopped;) await host.clock.advance(100, settled)
      isComplete = !host.fileSystem.stopped
      const crashed = { fileSystem: host.fileSystem.crash(loss), store: host.store.crash(), clock: new ManualClock() }
      outcomes.add(await checkRestart(crashed, topicId))
    }
    assert.deepEqual([...outcomes].sort(), ['orders', 'purged', 'renamed', 'retained'])
  })
}

/** @returns the name of the topic after the restart, or else `retained` or `purged`. */
async function checkRestart(host: Host, topicId: string): Promise<string> {
  const core = await BrokerCore.start(host)
  const { topicsById, retainedTopics } = core.controller.image
  const outcome = topicsById.get(topicId)?.name ?? (retainedTopics.has(topicId) ? 'retained' : 'purged')
  assert.deepEqual(core.registry.strayDirectories, [])
  if (outcome === 'retained') await core.controller.undeleteTopic(topicId, outcome)
  if (outcome === 'purged') {
    assert.deepEqual(host.fileSystem.namesIn(TOPICS_DIRECTORY), ['orders-0'])
    assert.deepEqual(await storedKeys(host, topicId), [])
  } else {
    assert.equal(visibleEnd(core, outcome), 2)
  }
  assert.deepEqual([...core.registry.problems()], [])
  await core.stop()
  return outcome
}
