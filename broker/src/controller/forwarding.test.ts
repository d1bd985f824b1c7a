import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isStratalogError } from '@stratalog/proto'
import { decodeBatchSync, iterateBatches } from '@stratalog/proto/records'
import * as fc from '@stratalog/test-support/fast-check'
import { settled } from '@stratalog/test-support/manual-clock'
import { ControllerCluster, identityOf, registrationOf } from '../testing/controller-cluster.ts'
import { MemoryStore } from '../testing/disk/memory-store.ts'
import { CONTROLLER_REQUEST } from './peer-requests.ts'

const topic = (name: string, partitionCount = 1, replicationFactor = 1) => {
  return { name, partitionCount, replicationFactor, configs: new Map<string, string>() }
}

test('any broker accepts a command, and its image includes the change when it responds', async () => {
  const cluster = await ControllerCluster.bootstrapped([1, 2, 3])
  for (const brokerId of [1, 2, 3]) {
    const controller = cluster.controller(brokerId)
    const created = await controller.createTopic(topic(`from-${brokerId}`, 3, 2))
    assert.deepEqual(controller.image.topicsByName.get(`from-${brokerId}`), created)
    await controller.movePartition(`from-${brokerId}`, 0, [3, 1])
  }
  assert.equal(cluster.controller(3).leaderId, 1)
  assert.deepEqual(cluster.controller(2).image, cluster.controller(1).image)
})

test('a broker that is behind responds once it has caught up', async () => {
  const cluster = await ControllerCluster.bootstrapped([1, 2])
  const { controller, log } = cluster.node(2)
  log.setBehind(true)
  let hasResponse = false
  const created = controller.createTopic(topic('a')).finally(() => {
    hasResponse = true
  })
  await settled()
  assert.equal(cluster.controller(1).image.topicsByName.has('a'), true)
  assert.equal(hasResponse, false)
  log.setBehind(false)
  await created
  assert.equal(controller.image.topicsByName.has('a'), true)
})

test('a command is retried after a lost response, and takes effect once', async () => {
  const cluster = await ControllerCluster.bootstrapped([1, 2])
  let losses = 3
  cluster.fault = () => (losses-- > 0 ? 'answer-lost' : null)
  const created = await cluster.runUntilSettled(cluster.controller(2).createTopic(topic('a')))
  assert.equal(cluster.controller(1).image.topicsByName.get('a')?.topicId, created.topicId)
  losses = 2
  await cluster.runUntilSettled(cluster.controller(2).deleteTopic('a'))
  losses = 2
  const { storageLost } = await cluster.runUntilSettled(cluster.register(2, { runs: ['run-2', 'second'] }))
  assert.equal(storageLost, false)
  losses = 1
  const first = await cluster.runUntilSettled(cluster.controller(2).producerIds.allocate())
  const second = await cluster.controller(2).producerIds.allocate()
  assert.equal(second.producerId, first.producerId + 1)
  assert.equal(cluster.controller(1).image.nextProducerId, first.producerId + 1000)
})

test('a command is forwarded shortly before its deadline, when the remaining time is not a whole number', async () => {
  const cluster = await ControllerCluster.bootstrapped([1, 2, 3])
  cluster.log.depose()
  const waiting = cluster.controller(2).createTopic(topic('a'))
  await cluster.clock.advance(12_000.5)
  cluster.log.elect(3)
  await cluster.runUntilSettled(waiting)
  assert.equal(cluster.controller(3).image.topicsByName.has('a'), true)
})

test('without a leader a command waits for one, up to its deadline', async () => {
  const cluster = await ControllerCluster.bootstrapped([1, 2, 3])
  cluster.log.depose()
  const waiting = cluster.controller(2).createTopic(topic('a'))
  await cluster.clock.advance(5000)
  cluster.log.elect(3)
  await cluster.runUntilSettled(waiting)
  assert.equal(cluster.controller(3).image.topicsByName.has('a'), true)
  cluster.log.depose()
  await assert.rejects(cluster.runUntilSettled(cluster.controller(2).createTopic(topic('b'))), (error) =>
    isStratalogError(error, 'NOT_CONTROLLER'),
  )
  const startedMs = cluster.clock.nowMs()
  cluster.log.elect(1)
  cluster.fault = () => 'lost'
  await assert.rejects(cluster.runUntilSettled(cluster.controller(2).createTopic(topic('b'))), (error) =>
    isStratalogError(error, 'BROKER_NOT_AVAILABLE'),
  )
  assert.ok(cluster.clock.nowMs() - startedMs <= 15_100)
})

test('a command in flight during a leader change takes effect once or not at all', async () => {
  for (const uncommitted of ['kept', 'lost'] as const) {
    for (const contactedBrokerId of [1, 2, 3]) {
      const cluster = await ControllerCluster.bootstrapped([1, 2, 3])
      cluster.log.commitsManually = true
      const waiting = cluster.controller(contactedBrokerId).createTopic(topic('a', 2))
      await settled()
      cluster.log.elect(2, uncommitted)
      cluster.log.commitsManually = false
      const created = await cluster.runUntilSettled(waiting)
      assert.equal(cluster.controller(3).image.topicsByName.get('a')?.topicId, created.topicId)
      assert.equal(cluster.controller(3).image.commands.size, 5)
    }
  }
})

test('a new leader decides only once it has applied all that was committed before', async () => {
  const cluster = await ControllerCluster.bootstrapped([1, 2])
  cluster.node(2).log.setBehind(true)
  await cluster.controller(1).createTopic(topic('a'))
  cluster.log.elect(2)
  const refused = cluster.controller(2).createTopic(topic('a'))
  refused.catch(() => undefined)
  await cluster.clock.advance(1000)
  cluster.node(2).log.setBehind(false)
  await assert.rejects(cluster.runUntilSettled(refused), (error) => isStratalogError(error, 'TOPIC_ALREADY_EXISTS'))
})

test('no decision is made while the outcome of a batch is unknown', async () => {
  const cluster = await ControllerCluster.bootstrapped([1])
  cluster.log.commitsManually = true
  const first = cluster.controller(1).createTopic(topic('a'))
  const second = cluster.controller(1).createTopic(topic('a'))
  first.catch(() => undefined)
  second.catch(() => undefined)
  const batches = cluster.log.batches.length
  await assert.rejects(cluster.runUntilSettled(first), (error) => isStratalogError(error, 'REQUEST_TIMED_OUT'))
  assert.equal(cluster.log.batches.length, batches)
  cluster.log.commitsManually = false
  cluster.log.commit()
  await assert.rejects(second)
  await settled()
  assert.equal(cluster.controller(1).image.topicsByName.has('a'), true)
})

test('a request is forwarded at most once', async () => {
  const cluster = await ControllerCluster.bootstrapped([1, 2, 3])
  const registration = { ...registrationOf(9), clusterId: null }
  const request = {
    commandId: 'join',
    command: { type: 'register-broker', registration, featureLevelMax: 6 },
    validateOnly: false,
    timeoutMs: 5000,
    mayForward: true,
  } as const
  const newcomer = { ...identityOf(9), clusterId: null }
  const response = await cluster.controller(2).receive(request, newcomer)
  assert.equal(response.clusterId, 'the-cluster')
  assert.equal(cluster.controller(3).image.brokers.has(9), true)
  const direct = { ...request, commandId: 'other', mayForward: false }
  await assert.rejects(cluster.controller(2).receive(direct, newcomer), (error) => {
    assert.ok(isStratalogError(error, 'NOT_CONTROLLER'))
    assert.equal(error.leader?.leaderId, 1)
    return true
  })
  await assert.rejects(cluster.controller(1).receive(request, { ...newcomer, clusterId: 'another' }), (error) =>
    isStratalogError(error, 'INCONSISTENT_CLUSTER_ID'),
  )
})

test('a controller whose log is shorter than its image stops its broker', async () => {
  const cluster = await ControllerCluster.bootstrapped([1])
  const { disk, metadataLog } = cluster.node(1)
  await metadataLog.close()
  const empty = new ControllerCluster()
  const node = await empty.start(1, disk.crash())
  empty.log.elect(1)
  const refused = node.controller.createTopic(topic('a'))
  await assert.rejects(empty.runUntilSettled(refused))
  assert.match(String(node.failures[0]), /known up to offset \d+, but the log of its leader ends at 0/)
})

test('closing settles the commands in flight', async () => {
  const cluster = await ControllerCluster.bootstrapped([1, 2])
  cluster.log.commitsManually = true
  const local = cluster.controller(1).createTopic(topic('a'))
  const forwarded = cluster.controller(2).createTopic(topic('b'))
  await settled()
  cluster.controller(2).close()
  cluster.controller(1).close()
  for (const result of [local, forwarded]) {
    await assert.rejects(result, (error) => isStratalogError(error, 'SHUTTING_DOWN'))
  }
})

test('an upgrade is forwarded, and can be validated first', async () => {
  const cluster = await ControllerCluster.bootstrapped([1, 2])
  const raised = { featureLevel: 7, previousFeatureLevel: 6 }
  assert.deepEqual(await cluster.controller(2).upgradeCluster(0, true), raised)
  assert.equal(cluster.controller(2).image.featureLevel, 6)
  assert.deepEqual(await cluster.controller(2).upgradeCluster(0), raised)
  assert.equal(cluster.controller(2).image.featureLevel, 7)
  assert.deepEqual(cluster.node(1).failures, [])
})

test('property: arbitrary bytes decode to a request or fail with INVALID_REQUEST', async () => {
  const request = {
    commandId: 'c',
    command: { type: 'barrier' },
    validateOnly: false,
    timeoutMs: 1,
    mayForward: true,
  } as const
  const valid = CONTROLLER_REQUEST.request.encode(request)
  assert.deepEqual(CONTROLLER_REQUEST.request.decode(valid), request)
  const mutated = fc.tuple(fc.nat(valid.length - 1), fc.nat(255)).map(([at, byte]) => {
    const bytes = Buffer.from(valid)
    bytes[at] = byte
    return bytes
  })
  await fc.assert(
    fc.property(
      fc.oneof(
        fc.uint8Array(),
        fc.json().map((text) => Buffer.from(`\u0002${text}`)),
        mutated,
      ),
      (bytes) => {
        try {
          CONTROLLER_REQUEST.request.decode(Buffer.from(bytes))
        } catch (error) {
          assert.ok(isStratalogError(error, 'INVALID_REQUEST'), String(error))
        }
      },
    ),
  )
})

test('property: under lost requests, lost responses and leader changes, every command takes effect once or is refused', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.constantFrom(1, 2, 3), fc.nat(3), fc.nat(5)), { minLength: 1, maxLength: 12 }),
      fc.iterator(fc.constantFrom(null, null, 'lost' as const, 'answer-lost' as const)),
      async (steps, faults) => {
        const cluster = await ControllerCluster.bootstrapped([1, 2, 3])
        const created: string[] = []
        cluster.controller(1).onChange(({ records }) => {
          for (const record of records) if (record.type === 'topic-created') created.push(record.name)
        })
        cluster.fault = () => faults.next().value ?? null
        const outcomes = steps.map(async ([brokerId, name, event], i) => {
          for (let turn = 0; turn < i; turn++) await settled()
          if (event === 0) cluster.log.elect((i % 3) + 1, 'kept')
          if (event === 1) cluster.log.elect((i % 3) + 1, 'lost')
          return cluster.controller(brokerId).createTopic(topic(`topic-${name}`))
        })
        const results = await cluster.runUntilSettled(Promise.allSettled(outcomes))
        await settled()
        assert.equal(new Set(created).size, created.length, 'no topic is created twice')
        for (const [i, result] of results.entries()) {
          const name = `topic-${steps[i]![1]}`
          if (result.status === 'fulfilled') {
            assert.equal(result.value.topicId, cluster.controller(1).image.topicsByName.get(name)?.topicId)
          } else {
            assert.ok(isStratalogError(result.reason), String(result.reason))
          }
        }
        // Of the commands for a name exactly one was answered with the topic: a repetition is no refusal.
        const names = new Set(steps.map(([, name]) => `topic-${name}`))
        for (const name of names) {
          const answered = results.filter((result) => result.status === 'fulfilled' && result.value.name === name)
          assert.equal(answered.length, 1, name)
        }
      },
    ),
    { numRuns: 60 },
  )
})

test('a restarted broker catches up on metadata, from its own disk or from an empty one', async () => {
  const cluster = await ControllerCluster.bootstrapped([1, 2])
  await cluster.controller(1).createTopic(topic('a'))
  const { metadataLog, disk } = cluster.node(2)
  await metadataLog.close()
  await cluster.controller(1).createTopic(topic('b'))
  const again = await cluster.start(2, disk.crash())
  await again.metadataLog.whenApplied(cluster.log.committedEnd)
  assert.deepEqual(again.metadataLog.image, cluster.controller(1).image)
  const wiped = await cluster.start(2, new MemoryStore())
  await wiped.metadataLog.whenApplied(cluster.log.committedEnd)
  assert.deepEqual(wiped.metadataLog.image, cluster.controller(1).image)
})

test('the log records the time and user of a change, whichever broker received it', async () => {
  const cluster = await ControllerCluster.bootstrapped([1, 2])
  const client = cluster.controller(2)
  await client.changeAs('mara', () => client.createTopic(topic('a')))
  await client.createTopic(topic('b'))
  const { chunks } = await cluster.controller(1).readMetadataLog(0, 1_000_000)
  const records = chunks.flatMap((chunk) =>
    [...iterateBatches(chunk)].flatMap(({ position }) => [...decodeBatchSync(chunk, position)]),
  )
  const users = records.slice(-4).map(({ headers }) => headers.map(({ key, value }) => `${key}=${value}`))
  assert.deepEqual(users, [[], ['user=mara'], [], []])
  assert.ok(records.every(({ timestamp }) => timestamp >= 0))
})
