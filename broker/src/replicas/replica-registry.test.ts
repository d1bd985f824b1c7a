import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { ManualClock, settled } from '@stratalog/test-support/manual-clock'
import { BrokerCore, type BrokerCoreOptions } from '../testing/broker-core.ts'
import { clientBatch } from '../testing/client-batches.ts'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { MemoryStore } from '../testing/disk/memory-store.ts'

interface World extends BrokerCoreOptions {
  readonly fileSystem: FakeFileSystem
  readonly store: MemoryStore
  readonly clock: ManualClock
}

function newWorld(): World {
  return { fileSystem: new FakeFileSystem(), store: new MemoryStore(), clock: new ManualClock() }
}

function afterPowerLoss({ fileSystem, store }: World): World {
  return { fileSystem: fileSystem.crash({ keep: 'none' }), store: store.crash(), clock: new ManualClock() }
}

/**
 * Advances the clock until the command succeeds or fails, because without a disk the controller does not respond
 * immediately.
 */
async function ended({ clock }: World, command: Promise<unknown>): Promise<void> {
  let isEnded = false
  const end = (): void => {
    isEnded = true
  }
  command.then(end, end)
  for (await settled(); !isEnded;) await clock.advance(1_000)
}

function codeAt(core: BrokerCore, topic: string, partition: number, topicId?: Uint8Array): string {
  const found = core.registry.get(topic, partition, topicId)
  return found instanceof StratalogError ? found.code : 'open'
}

test('get returns the error for a wrong topic, partition or id', async () => {
  const core = await BrokerCore.start(newWorld())
  await core.createTopic('orders', 2)
  assert.equal(codeAt(core, 'orders', 1), 'open')
  assert.equal(codeAt(core, 'orders', 1, new Uint8Array(0)), 'open')
  assert.equal(codeAt(core, 'orders', 1, core.partition('orders').topicId), 'open')
  assert.equal(codeAt(core, 'orders', 1, new Uint8Array(16)), 'UNKNOWN_TOPIC_ID')
  assert.equal(codeAt(core, 'orders', 2), 'UNKNOWN_TOPIC_OR_PARTITION')
  assert.equal(codeAt(core, 'orders', -1), 'UNKNOWN_TOPIC_OR_PARTITION')
  assert.equal(codeAt(core, 'nothing', 0), 'UNKNOWN_TOPIC_OR_PARTITION')
  await core.stop()
})

test('added partitions are opened, and records survive a power loss', async () => {
  let world = newWorld()
  let core = await BrokerCore.start(world)
  await core.createTopic('orders', 1)
  await core.produce('orders', clientBatch('a'))
  await core.controller.addPartitions('orders', 3)
  assert.equal(codeAt(core, 'orders', 2), 'open')
  world = afterPowerLoss(world)
  core = await BrokerCore.start(world)
  assert.equal([...core.registry.all()].length, 3)
  assert.equal(core.partition('orders').bounds().visibleEnd, 1)
  await core.stop()
})

test('a deleted topic loses its directories, and a new one of the same name is empty', async () => {
  const world = newWorld()
  const core = await BrokerCore.start(world)
  await core.createTopic('orders', 2)
  await core.produce('orders', clientBatch('old'))
  const old = core.partition('orders')
  const states: string[] = []
  old.onAdvance(() => states.push(old.state().kind))
  await core.controller.deleteTopic('orders')
  assert.equal(states.at(-1), 'unavailable')
  await assert.rejects(old.read(0, 100), /deleted/)
  assert.deepEqual(
    world.fileSystem.paths.filter((path) => path.includes('orders')),
    [],
  )
  await core.createTopic('orders', 1)
  assert.equal(core.partition('orders').bounds().logEndOffset, 0)
  assert.equal(codeAt(core, 'orders', 0, old.topicId), 'UNKNOWN_TOPIC_ID')
  await core.stop()
})

test('a deletion that a crash interrupts at any step has not happened or is finished by the next start', async () => {
  let gone = 0
  let whole = 0
  for (let step = 1; ; step++) {
    const world = newWorld()
    const core = await BrokerCore.start(world)
    await core.createTopic('orders', 2)
    await core.createTopic('other', 1)
    await core.produce('orders', clientBatch('a'))
    const before = world.fileSystem.counters.mutations
    world.fileSystem.stopAtOperation(before + step)
    await ended(world, core.controller.deleteTopic('orders'))
    const finished = !world.fileSystem.stopped
    const restarted = await BrokerCore.start(afterPowerLoss(world))
    if (restarted.controller.image.topicsByName.has('orders')) {
      whole++
      assert.equal(restarted.partition('orders').bounds().visibleEnd, 1)
    } else {
      gone++
      assert.equal(codeAt(restarted, 'orders', 0), 'UNKNOWN_TOPIC_OR_PARTITION')
      assert.deepEqual(restarted.registry.strayDirectories, [])
      await restarted.createTopic('orders', 2)
      assert.equal(restarted.partition('orders').bounds().logEndOffset, 0)
    }
    assert.equal(codeAt(restarted, 'other', 0), 'open')
    await restarted.stop()
    if (finished) break
  }
  assert.ok(gone > 3 && whole > 0, `${gone} gone, ${whole} whole`)
})

test('a start removes the directories of interrupted deletions and no others', async () => {
  let leftovers = 0
  for (let step = 1; ; step++) {
    const world = newWorld()
    const core = await BrokerCore.start(world)
    await core.createTopic('orders', 2)
    await core.createTopic('other.deleted', 1)
    await core.produce('orders', clientBatch('a'))
    await core.produce('other.deleted', clientBatch('a'))
    world.fileSystem.stopAtOperation(world.fileSystem.counters.mutations + step)
    await ended(world, core.controller.deleteTopic('orders'))
    const finished = !world.fileSystem.stopped
    // Only the process was killed: its renames are in the page cache.
    const killed = { ...world, fileSystem: world.fileSystem.crash({ keep: 'all' }), store: world.store.crash() }
    const names = await killed.fileSystem.readDirectory('/data/topics')
    if (names.some((name) => /^orders-\d\.deleted$/.test(name))) leftovers++
    await killed.fileSystem.makeDirectory('/data/topics/forgotten-3.deleted')
    const restarted = await BrokerCore.start(killed)
    // The crash may have come before the deletion was in the metadata log.
    const kept = restarted.controller.image.topicsByName.has('orders') ? ['orders-0'] : []
    assert.deepEqual(await killed.fileSystem.readDirectory('/data/topics'), [...kept, 'other.deleted-0'])
    assert.equal(codeAt(restarted, 'other.deleted', 0), 'open')
    await restarted.stop()
    if (finished) break
  }
  assert.ok(leftovers > 0)
})

test('after a crash at any step of its creation a topic is empty or does not exist', async () => {
  let there = 0
  for (let step = 1; ; step++) {
    const world = newWorld()
    const core = await BrokerCore.start(world)
    world.fileSystem.stopAtOperation(world.fileSystem.counters.mutations + step)
    await ended(world, core.createTopic('orders', 2))
    const finished = !world.fileSystem.stopped
    const restarted = await BrokerCore.start(afterPowerLoss(world))
    if (restarted.controller.image.topicsByName.has('orders')) {
      there++
      assert.equal(codeAt(restarted, 'orders', 1), 'open', `step ${step}`)
      assert.equal(restarted.partition('orders').bounds().logEndOffset, 0)
    } else assert.ok(!finished, 'an acknowledged topic exists')
    await restarted.stop()
    if (finished) break
  }
  assert.ok(there > 0)
})

test('after a crash at any step of its first write a partition is open, with the record if it was acknowledged', async () => {
  const ends = new Set<number>()
  for (let step = 1, isWritten = false; !isWritten; step++) {
    for (const keep of ['none', 'all'] as const) {
      const world = newWorld()
      const core = await BrokerCore.start(world)
      await core.createTopic('orders', 1)
      world.fileSystem.stopAtOperation(world.fileSystem.counters.mutations + step)
      const producing = core.produce('orders', clientBatch('a'))
      await settled()
      isWritten = !world.fileSystem.stopped
      if (isWritten) assert.equal((await producing).kind, 'ok')
      const disk = { fileSystem: world.fileSystem.crash({ keep }), store: world.store.crash() }
      const restarted = await BrokerCore.start({ ...disk, clock: new ManualClock() })
      assert.equal(codeAt(restarted, 'orders', 0), 'open', `step ${step}, ${keep}`)
      const { visibleEnd } = restarted.partition('orders').bounds()
      if (isWritten) assert.equal(visibleEnd, 1)
      ends.add(visibleEnd)
      assert.equal((await restarted.produce('orders', clientBatch('b'))).kind, 'ok')
      await restarted.stop()
    }
  }
  assert.deepEqual([...ends].sort(), [0, 1])
})

test('a partition whose directory is gone after its first write is corrupt, not empty', async () => {
  const world = newWorld()
  const core = await BrokerCore.start(world)
  await core.createTopic('orders', 2)
  await core.produce('orders', clientBatch('a'))
  const disk = { fileSystem: world.fileSystem.crash({ keep: 'all' }), store: world.store.crash() }
  await disk.fileSystem.removeDirectory('/data/topics/orders-0')
  const restarted = await BrokerCore.start({ ...disk, clock: new ManualClock() })
  assert.deepEqual([codeAt(restarted, 'orders', 0), codeAt(restarted, 'orders', 1)], ['PARTITION_DAMAGED', 'open'])
  await restarted.stop()
})

test('directories of unknown topics are reported and not changed', async () => {
  const world = newWorld()
  await world.fileSystem.makeDirectory('/data/topics/stranger-0')
  await world.fileSystem.writeFileAtomic('/data/topics/stranger-0/keep', Buffer.from('me'))
  const core = await BrokerCore.start(world)
  assert.deepEqual(core.registry.strayDirectories, ['stranger-0'])
  assert.equal(core.logLines.filter(({ level }) => level === 'warn').length, 1)
  assert.ok(world.fileSystem.paths.includes('/data/topics/stranger-0/keep'))
  await core.stop()
})

test('a corrupt partition is reported, and the others are served', async () => {
  let world = newWorld()
  let core = await BrokerCore.start(world)
  await core.createTopic('orders', 2)
  await core.produce('orders', clientBatch('a'))
  await core.stop()
  world.fileSystem.flipBit('/data/topics/orders-0/partition.metadata', 14)
  world = { ...world, store: world.store.crash() }
  core = await BrokerCore.start(world)
  assert.equal(codeAt(core, 'orders', 0), 'PARTITION_DAMAGED')
  assert.equal(codeAt(core, 'orders', 1), 'open')
  assert.deepEqual(
    [...core.registry.problems()].map(({ topic, partition }) => `${topic}-${partition}`),
    ['orders-0'],
  )
  await core.stop()
})

test('a missing directory of a partition that has run is reported as corruption, not created again', async () => {
  const world = newWorld()
  let core = await BrokerCore.start(world)
  await core.createTopic('orders', 1)
  await core.produce('orders', clientBatch('a'))
  await core.stop()
  await world.fileSystem.removeDirectory('/data/topics/orders-0')
  core = await BrokerCore.start({ ...world, store: world.store.crash() })
  assert.equal(codeAt(core, 'orders', 0), 'PARTITION_DAMAGED')
  await core.stop()
})

test('retention deletes old segments, moves the log start and calls the listeners', async () => {
  const clock = new ManualClock()
  const world = { ...newWorld(), clock }
  const core = await BrokerCore.start(world)
  await core.createTopic('orders', 1, { 'retention.ms': '1000', 'segment.ms': '500' })
  await core.produce('orders', clientBatch('a', { timestamp: clock.nowMs() }))
  await clock.advance(5000)
  let callCount = 0
  const partition = core.partition('orders')
  partition.onAdvance(() => callCount++)
  await partition.enforceRetention()
  const { logStartOffset, visibleEnd, highWatermark } = partition.bounds()
  assert.deepEqual([logStartOffset, visibleEnd, highWatermark], [1, 1, 1])
  assert.ok(callCount > 0)
  await assert.rejects(partition.read(0, 100), /retention/)
  await core.stop()
  const restarted = await BrokerCore.start({ ...world, store: world.store.crash() })
  const after = restarted.partition('orders').bounds()
  assert.deepEqual([after.logStartOffset, after.visibleEnd], [1, 1])
  assert.equal((await restarted.partition('orders').read(1, 100)).bytes, null)
  await restarted.stop()
})

test('two hundred partitions open with few synced writes to the store, and close', async () => {
  const world = newWorld()
  const core = await BrokerCore.start(world)
  const before = world.store.syncCount
  await ended(world, core.createTopic('orders', 200))
  assert.equal([...core.registry.all()].length, 200)
  assert.deepEqual([...core.registry.problems()], [])
  assert.ok(world.store.syncCount - before < 60, `${world.store.syncCount - before} synced batches`)
  await core.stop()
})

test('with many idle partitions, startup serves the written ones first and opens the rest afterwards', async () => {
  const world = newWorld()
  let core = await BrokerCore.start(world)
  await ended(world, core.createTopic('idle', 1001))
  await core.createTopic('used')
  await core.produce('used', clientBatch('a'))
  await core.stop()
  core = await BrokerCore.start(world)
  assert.equal(codeAt(core, 'idle', 7), 'NOT_LEADER_OR_FOLLOWER')
  assert.equal(core.partition('used').bounds().visibleEnd, 1)
  await ended(world, core.registry.whenIdle('idle'))
  assert.equal([...core.registry.all()].length, 1002)
  await core.produce('idle', clientBatch('b'))
  assert.equal(core.partition('idle').bounds().visibleEnd, 1)
  await core.stop()
})

test('a sole replica that is reopened after a disk error announces its new leader epoch', async () => {
  const world = newWorld()
  const core = await BrokerCore.start(world)
  await core.createTopic('orders', 1)
  await core.produce('orders', clientBatch('a'))
  const failed = core.partition('orders')
  const failedEpoch = failed.bounds().leaderEpoch
  world.fileSystem.failNextDatasync()
  assert.notEqual((await core.produce('orders', clientBatch('b'))).kind, 'ok')
  while (core.registry.get('orders', 0) === failed || codeAt(core, 'orders', 0) !== 'open')
    await world.clock.advance(1_000)
  const announced = core.status.servingLeaderOf(failed.topicId.toString('hex'), 0)
  assert.deepEqual(announced, { leaderId: 1, leaderEpoch: failedEpoch + 1 })
  await core.stop()
})
