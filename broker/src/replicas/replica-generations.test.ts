import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { Partition } from '../partition/partition.ts'
import type { ProduceOutcome } from '../partition/produce-outcome.ts'
import { claimDirectory } from '../partition/replica-directory.ts'
import { raftGroupKey } from '../replication/raft-group-state-store.ts'
import { BrokerCore } from '../testing/broker-core.ts'
import { clientBatch } from '../testing/client-batches.ts'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { MemoryStore } from '../testing/disk/memory-store.ts'
import { quietConfig } from '../testing/quiet-config.ts'
import { ReplicaRegistry } from './replica-registry.ts'
import type { PartitionAssignment, TopicAssignment } from './topic-assignment.ts'

const TOPIC_ID = 'ab'.repeat(16)

interface World {
  readonly fileSystem: FakeFileSystem
  readonly store: MemoryStore
  readonly registry: ReplicaRegistry
}

/** The registry of broker 1 on this disk and store. */
async function registryOn(fileSystem: FakeFileSystem, store: MemoryStore): Promise<World> {
  const { environment } = await BrokerCore.start({ fileSystem, store, clock: new ManualClock() })
  const registry = new ReplicaRegistry({ topicsDirectory: '/data/topics', store, context: environment })
  return { fileSystem, store, registry }
}

function assignment(generations: readonly (number | null)[], isOnInitialBrokers = true): TopicAssignment {
  const held = generations.flatMap((generation, partition) => {
    const replicas = [{ brokerId: generation === null ? 2 : 1, generation: generation ?? 0 }]
    return [{ partition, replicas, target: null, isOnInitialBrokers }]
  })
  const partitionCount = generations.length
  return { topic: 'orders', topicId: TOPIC_ID, config: quietConfig(), partitionCount, partitions: held }
}

function codeAt(registry: ReplicaRegistry, partition: number): string {
  const found = registry.get('orders', partition)
  return found instanceof StratalogError ? found.code : found.state().kind
}

/** Writes a first record, which creates the replica's directory. */
async function write(registry: ReplicaRegistry, ...partitions: readonly number[]): Promise<void> {
  for (const partition of partitions) {
    const found = registry.get('orders', partition)
    assert.ok(found instanceof Partition)
    const { promise, resolve } = Promise.withResolvers<ProduceOutcome>()
    found.produce(clientBatch('a'), { acks: 'all', timeoutMs: 30_000 }, resolve)
    assert.equal((await promise).kind, 'ok')
  }
}

test('only replicas of this broker are opened, and get a directory with the first record', async () => {
  const { registry, fileSystem } = await registryOn(new FakeFileSystem(), new MemoryStore())
  await registry.start([assignment([0, null, 0])])
  assert.deepEqual([codeAt(registry, 0), codeAt(registry, 1)], ['serving', 'NOT_LEADER_OR_FOLLOWER'])
  assert.deepEqual(await fileSystem.readDirectory('/data/topics'), [])
  await write(registry, 0)
  assert.deepEqual(await fileSystem.readDirectory('/data/topics'), ['orders-0'])
  await registry.close()
})

const FIRST_REPLICA = { topic: 'orders', topicId: TOPIC_ID, partition: 0 }

test('an unassigned replica is closed, and loses its directory and its votes only once it is redundant', async () => {
  const { registry, fileSystem, store } = await registryOn(new FakeFileSystem(), new MemoryStore())
  await registry.start([assignment([0, 0])])
  await write(registry, 0, 1)
  await registry.removeRedundant(FIRST_REPLICA, 0)
  await registry.converge(assignment([null, 0]))
  assert.deepEqual([codeAt(registry, 0), codeAt(registry, 1)], ['NOT_LEADER_OR_FOLLOWER', 'serving'])
  await registry.removeRedundant(FIRST_REPLICA, 1)
  assert.deepEqual(await fileSystem.readDirectory('/data/topics'), ['orders-0', 'orders-1'])
  await registry.removeRedundant(FIRST_REPLICA, 0)
  assert.deepEqual(await fileSystem.readDirectory('/data/topics'), ['orders-1'])
  assert.equal(await store.get(raftGroupKey(TOPIC_ID, 0)), null)
  await registry.converge(assignment([null, 0]))
  await registry.close()
})

test('a removal that a crash interrupts at any step is finished after the next start', async () => {
  for (let step = 1, finished = false; !finished; step++) {
    const { registry, fileSystem, store } = await registryOn(new FakeFileSystem(), new MemoryStore())
    await registry.start([assignment([0, 0])])
    await write(registry, 0, 1)
    fileSystem.stopAtOperation(fileSystem.counters.mutations + step)
    await registry.converge(assignment([null, 0]))
    await registry.removeRedundant(FIRST_REPLICA, 0)
    finished = !fileSystem.stopped
    const loss = step % 2 === 0 ? ({ keep: 'none' } as const) : ({ keep: 'all' } as const)
    const next = await registryOn(fileSystem.crash(loss), store.crash())
    await next.registry.start([assignment([null, 0])])
    assert.deepEqual(next.registry.strayDirectories, [])
    await next.registry.removeRedundant(FIRST_REPLICA, 0)
    assert.deepEqual(await next.fileSystem.readDirectory('/data/topics'), ['orders-1'], `step ${step}`)
    assert.equal(await next.store.get(raftGroupKey(TOPIC_ID, 0)), null)
    assert.equal(codeAt(next.registry, 1), 'serving')
    await next.registry.close()
  }
})

test('the directory of an abandoned replica is renamed and kept until the next one is a voter', async () => {
  const { registry, fileSystem, store } = await registryOn(new FakeFileSystem(), new MemoryStore())
  await registry.start([assignment([0])])
  await write(registry, 0)
  await registry.converge(assignment([1], false))
  assert.equal(codeAt(registry, 0), 'unavailable')
  assert.deepEqual(await fileSystem.readDirectory('/data/topics'), ['orders-0.stale-g0'])
  assert.deepEqual(
    [...registry.problems()].map(({ error }) => error.code),
    ['LEADER_NOT_AVAILABLE'],
  )
  await registry.close()
  const next = await registryOn(fileSystem, store.crash())
  await next.registry.start([assignment([1], false)])
  assert.deepEqual(next.registry.strayDirectories, [])
  assert.deepEqual(await fileSystem.readDirectory('/data/topics'), ['orders-0.stale-g0'])
  await next.registry.converge(assignment([null]))
  await next.registry.removeRedundant(FIRST_REPLICA, 1)
  assert.deepEqual(await fileSystem.readDirectory('/data/topics'), [])
  await next.registry.close()
})

test('an abandoned replica is set aside by a recovery, whose log may be shorter', async () => {
  const { registry, fileSystem } = await registryOn(new FakeFileSystem(), new MemoryStore())
  await registry.start([assignment([0])])
  await write(registry, 0)
  await registry.converge(assignment([1], false))
  const recovery = {
    replica: { brokerId: 1, generation: 2 },
    sourceGeneration: 1,
    endOffset: 0,
    leaderEpoch: 100_000,
    isPending: true,
  }
  await registry.converge({ ...assignment([2], false), recoveries: new Map([[0, recovery]]) })
  await write(registry, 0)
  assert.deepEqual(await fileSystem.readDirectory('/data/topics'), ['orders-0'])
  assert.deepEqual(await fileSystem.readDirectory(`/data/set-aside/${TOPIC_ID}-g0/topics`), ['orders-0'])
  await registry.close()
})

test('replicas that were abandoned under the same generation are all set aside by a recovery', async () => {
  const { registry, fileSystem } = await registryOn(new FakeFileSystem(), new MemoryStore())
  await registry.start([assignment([0])])
  await write(registry, 0)
  // A store that was rolled back does not know about these.
  for (const directory of ['/data/topics/orders-0.stale-g0', '/data/topics/orders-0.stale-g1']) {
    await claimDirectory(fileSystem, { ...FIRST_REPLICA, directory }, true)
  }
  await registry.converge(assignment([1], false))
  const replica = { brokerId: 1, generation: 2 }
  const recovery = { replica, sourceGeneration: 1, endOffset: 0, leaderEpoch: 100_000, isPending: true }
  await registry.converge({ ...assignment([2], false), recoveries: new Map([[0, recovery]]) })
  assert.equal((await fileSystem.readDirectory('/data/set-aside')).length, 3)
  await registry.close()
})

test('an initial replica gets the initial voters however late it opens; a joining replica gets none', async () => {
  const first = (brokerId: number) => ({ brokerId, generation: 0 })
  const replicas = [{ brokerId: 2, generation: 1 }, first(1), first(3)]
  const open = async (placed: Pick<PartitionAssignment, 'replicas' | 'target'>): Promise<readonly number[]> => {
    const { registry } = await registryOn(new FakeFileSystem(), new MemoryStore())
    const partitions = [{ partition: 0, isOnInitialBrokers: true, ...placed }]
    await registry.start([{ ...assignment([0]), partitions }])
    const found = registry.get('orders', 0)
    assert.ok(found instanceof Partition)
    const { voters } = found.members()
    await registry.close()
    return voters
  }
  assert.deepEqual(await open({ replicas, target: null }), [1, 2, 3])
  assert.deepEqual(await open({ replicas, target: [first(1), first(3), first(4)] }), [1, 2, 3])
  assert.deepEqual(await open({ replicas: [first(2), first(3)], target: [first(1), first(3)] }), [])
  assert.deepEqual(await open({ replicas: [{ brokerId: 1, generation: 1 }, first(2), first(3)], target: null }), [])
})

test('a replica of a newer generation than in the metadata is not opened and not changed', async () => {
  const { registry, fileSystem, store } = await registryOn(new FakeFileSystem(), new MemoryStore())
  await registry.start([assignment([2], false)])
  await registry.close()
  const left = store.crash()
  const next = await registryOn(fileSystem, left)
  await next.registry.start([assignment([1], false)])
  assert.equal(codeAt(next.registry, 0), 'STORAGE_ERROR')
  assert.equal((await left.get(raftGroupKey(TOPIC_ID, 0)))?.toString().includes('"generation":2'), true)
  await next.registry.close()
})
