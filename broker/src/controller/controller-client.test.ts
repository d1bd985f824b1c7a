import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isStratalogError } from '@stratalog/proto'
import { ManualClock, settled } from '@stratalog/test-support/manual-clock'
import { FEATURE_LEVEL_MAX } from '../config/feature-levels.ts'
import { BrokerCore } from '../testing/broker-core.ts'
import { ControllerCluster, registrationOf } from '../testing/controller-cluster.ts'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { MemoryStore } from '../testing/disk/memory-store.ts'

const command = (name: string, partitionCount = 1, replicationFactor = 1, configs: Record<string, string> = {}) => ({
  name,
  partitionCount,
  replicationFactor,
  configs: new Map(Object.entries(configs)),
})

async function assertRefused(refused: Promise<unknown>, code: string, text: RegExp): Promise<void> {
  await assert.rejects(refused, (error) => {
    assert.ok(isStratalogError(error), String(error))
    assert.equal(error.code, code, error.message)
    assert.match(error.message, text)
    return true
  })
}

test('invalid commands fail with a specific error, on the leader and on other brokers', async () => {
  const cluster = await ControllerCluster.bootstrapped([1, 2])
  await cluster.controller(1).createTopic(command('orders', 3))
  for (const controller of [cluster.controller(1), cluster.controller(2)]) {
    const refusals: [Promise<unknown>, string, RegExp][] = [
      [controller.createTopic(command('orders')), 'TOPIC_ALREADY_EXISTS', /orders/],
      [controller.createTopic(command('a b')), 'INVALID_TOPIC', /contains " "/],
      [controller.createTopic(command('..')), 'INVALID_TOPIC', /reserved directory name/],
      [controller.createTopic(command('x'.repeat(250))), 'INVALID_TOPIC', /250 characters/],
      [controller.createTopic(command('__stratalog_mine')), 'INVALID_TOPIC', /internal/],
      [controller.createTopic(command('t', 0)), 'INVALID_PARTITIONS', /1 to 10000/],
      [controller.createTopic(command('t', 10_001)), 'INVALID_PARTITIONS', /1 to 10000/],
      [controller.createTopic(command('t', 1, 3)), 'INVALID_REPLICATION_FACTOR', /1 to 2/],
      [
        controller.createTopic(command('t', 1, 1, { 'retention.m': '1' })),
        'INVALID_CONFIG',
        /did you mean retention.ms/,
      ],
      [controller.createTopic(command('t', 1, 1, { 'retention.ms': '-2' })), 'INVALID_CONFIG', /-2.*from -1/],
      [
        controller.createTopic(command('t', 1, 1, { 'flush.policy': 'maybe' })),
        'INVALID_CONFIG',
        /fsync or replicated/,
      ],
      [controller.deleteTopic('nope'), 'UNKNOWN_TOPIC_OR_PARTITION', /nope/],
      [controller.addPartitions('orders', 3), 'INVALID_PARTITIONS', /has 3/],
      [controller.alterTopicConfig({ name: 'orders', set: new Map(), unset: ['x.y'] }), 'INVALID_CONFIG', /x\.y/],
    ]
    for (const [refused, code, text] of refusals) await assertRefused(refused, code, text)
  }
  assert.deepEqual([...cluster.controller(1).image.topicsByName.keys()], ['orders'])
})

test('validateOnly returns the result and changes nothing', async () => {
  const cluster = await ControllerCluster.bootstrapped([1, 2])
  for (const brokerId of [1, 2]) {
    const topic = await cluster.controller(brokerId).createTopic(command('orders', 3), true)
    assert.equal(topic.partitions.length, 3)
    assert.equal(cluster.controller(brokerId).image.topicsByName.size, 0)
  }
})

test('acknowledged changes survive a power loss; changes that could not be stored never become visible', async () => {
  const cluster = await ControllerCluster.bootstrapped([1])
  const first = cluster.node(1)
  await first.controller.createTopic(command('orders', 2, 1, { 'retention.ms': '5' }))
  await first.controller.alterTopicConfig({
    name: 'orders',
    set: new Map([['segment.bytes', '2000000']]),
    unset: ['retention.ms'],
  })
  const topic = await first.controller.addPartitions('orders', 4)
  await first.metadataLog.close()
  const survivor = first.disk.crash()
  const second = await cluster.start(1, survivor)
  assert.deepEqual(second.controller.image, first.controller.image)
  assert.deepEqual(second.controller.image.topicsByName.get('orders'), topic)
  survivor.failWrites()
  await assertRefused(
    cluster.runUntilSettled(second.controller.createTopic(command('late'))),
    'STORAGE_ERROR',
    /cannot be applied/,
  )
  assert.equal(second.controller.image.topicsByName.has('late'), false)
  assert.match(String(second.failures), /could not be stored/)
})

test('commands that arrive together are executed one after another', async () => {
  const cluster = await ControllerCluster.bootstrapped([1])
  const results = await Promise.allSettled([1, 2, 3].map(() => cluster.controller(1).createTopic(command('orders'))))
  assert.deepEqual(
    results.map(({ status }) => status),
    ['fulfilled', 'rejected', 'rejected'],
  )
})

test('many commands share few batches, and each gets its own response', async () => {
  const cluster = await ControllerCluster.bootstrapped([1])
  const before = cluster.log.batches.length
  const names = Array.from({ length: 200 }, (_, i) => `topic-${i}`)
  const topics = await Promise.all(names.map((name) => cluster.controller(1).createTopic(command(name))))
  assert.deepEqual(
    topics.map(({ name }) => name),
    names,
  )
  assert.ok(cluster.log.batches.length - before < 10, `${cluster.log.batches.length - before} batches`)
})

test('at most 1,000 commands are pending; a further one is retried and completes later', async () => {
  const cluster = await ControllerCluster.bootstrapped([1])
  cluster.log.commitsManually = true
  const names = Array.from({ length: 1001 }, (_, i) => `topic-${i}`)
  const results = names.map((name) => cluster.controller(1).createTopic(command(name)))
  await settled()
  assert.deepEqual([...cluster.controller(1).image.topicsByName.keys()], [])
  cluster.log.commitsManually = false
  cluster.log.commit()
  await settled()
  assert.equal(cluster.controller(1).image.topicsByName.size, 1000, 'the last command waits for its retry')
  await cluster.runUntilSettled(Promise.all(results))
  assert.equal(cluster.controller(1).image.topicsByName.size, names.length)
})

test('producer ids are never issued twice, across brokers and crashes', async () => {
  const cluster = await ControllerCluster.bootstrapped([1, 2])
  const seen = new Set<number>()
  for (let round = 0; round < 3; round++) {
    for (const brokerId of [1, 2]) {
      const before = cluster.log.batches.length
      const { controller, metadataLog, disk } = cluster.node(brokerId)
      const identities = await Promise.all(Array.from({ length: 1500 }, () => controller.producerIds.allocate()))
      assert.ok(cluster.log.batches.length - before <= 2, 'one write per thousand producer ids')
      for (const { producerId, producerEpoch } of identities) {
        assert.equal(seen.has(producerId), false)
        assert.equal(producerEpoch, 0)
        seen.add(producerId)
      }
      await metadataLog.close()
      await cluster.start(brokerId, disk.crash())
      cluster.log.elect(1)
    }
  }
})

test('epochs are bumped until exhausted, also by a broker that does not know the producer id yet', async () => {
  const cluster = await ControllerCluster.bootstrapped([1, 2])
  const [leader, other] = [cluster.controller(1), cluster.controller(2)]
  cluster.node(2).log.setBehind(true)
  const { producerId } = await leader.producerIds.allocate()
  const raised = other.producerIds.nextEpoch(producerId, 0)
  await settled()
  cluster.node(2).log.setBehind(false)
  assert.deepEqual(await raised, { producerId, producerEpoch: 1 })
  const fresh = await leader.producerIds.nextEpoch(producerId, 32_767)
  assert.deepEqual([fresh.producerId === producerId, fresh.producerEpoch], [false, 0])
  await assertRefused(leader.producerIds.nextEpoch(2 ** 52, 0), 'UNKNOWN_PRODUCER_ID', /never issued/)
  await assertRefused(leader.producerIds.nextEpoch(producerId, -1), 'INVALID_REQUEST', /0 to 32767/)
})

test('listeners are called with each change once it is durable, and not after they unsubscribe', async () => {
  const cluster = await ControllerCluster.bootstrapped([1])
  const controller = cluster.controller(1)
  const received: string[] = []
  const stop = controller.onChange(({ records }) => received.push(...records.map(({ type }) => type)))
  await controller.createTopic(command('orders'))
  stop()
  await controller.deleteTopic('orders')
  assert.deepEqual(received, ['topic-created', 'command-executed'])
  controller.close()
  await assertRefused(controller.createTopic(command('x')), 'SHUTTING_DOWN', /stopping/)
})

test('on a real partition, commands are committed to its log and survive a power loss', async () => {
  const fileSystem = new FakeFileSystem()
  const store = new MemoryStore()
  const core = await BrokerCore.start({ fileSystem, store, clock: new ManualClock() })
  await core.createTopic('orders', 3)
  await core.controller.addPartitions('orders', 4)
  await core.controller.deleteTopic('orders')
  await core.createTopic('orders', 2)
  const { image } = core.controller
  const again = await BrokerCore.start({
    fileSystem: fileSystem.crash({ keep: 'none' }),
    store: store.crash(),
    clock: new ManualClock(),
  })
  assert.deepEqual(again.controller.image.topicsByName, image.topicsByName)
  assert.notEqual(again.controller.image.brokers.get(1)?.run, image.brokers.get(1)?.run)
  assert.equal(again.partition('orders', 1).state().kind, 'serving')
  await again.stop()
})

test('the completion of a move is ignored if a move has started since the metadata on which it is based', async () => {
  const cluster = await ControllerCluster.bootstrapped([1, 2, 3])
  const controller = cluster.controller(2)
  const topic = { name: 't', partitionCount: 1, replicationFactor: 2, configs: new Map(), assignments: [[1, 2]] }
  const { topicId } = await controller.createTopic(topic)
  await controller.movePartition('t', 0, [1])
  const { metadataOffset } = controller.image
  await controller.cancelMove('t', 0)
  await controller.movePartition('t', 0, [1])
  const target = [{ brokerId: 1, generation: 0 }]
  assert.equal(await controller.completeReassignment(topicId, 0, target, metadataOffset), false)
  assert.equal(await controller.completeReassignment(topicId, 0, target, controller.image.metadataOffset), true)
})

test('a leader that cannot confirm its leadership does not tell a broker that it has caught up', async () => {
  const cluster = await ControllerCluster.bootstrapped([1, 2, 3])
  cluster.node(1).log.confirmLeadership = () => undefined
  await assert.rejects(cluster.runUntilSettled(cluster.controller(2).catchUp(), 1000), { code: 'REQUEST_TIMED_OUT' })
})

test('a command that times out while it waits for leader reports never takes effect', async () => {
  const cluster = await ControllerCluster.bootstrapped([1, 2, 3])
  const controller = cluster.controller(2)
  const before = controller.image.brokers.get(3)
  const reports = Promise.withResolvers<void>()
  cluster.refreshLeaderReports = () => reports.promise
  const wiped = { ...registrationOf(3), directoryId: 'wiped' }
  await assert.rejects(cluster.runUntilSettled(controller.registerBroker(wiped, FEATURE_LEVEL_MAX), 1000), {
    code: 'REQUEST_TIMED_OUT',
  })
  await cluster.clock.advance(5000)
  reports.resolve()
  await cluster.runUntilSettled(controller.catchUp())
  assert.equal(controller.image.brokers.get(3), before)
})

test('a registration that a later change has undone fails with a retriable error', async () => {
  const cluster = await ControllerCluster.bootstrapped([1, 2])
  const leader = cluster.controller(1)
  cluster.node(2).log.setBehind(true)
  const registered = cluster.controller(2).registerBroker(registrationOf(3), FEATURE_LEVEL_MAX)
  await settled()
  await leader.decommissionBroker(3, true)
  assert.equal((await leader.maybeRemoveBroker(3)).removed, true)
  cluster.node(2).log.setBehind(false)
  await assertRefused(registered, 'BROKER_NOT_AVAILABLE', /broker 3 was removed/)
})
