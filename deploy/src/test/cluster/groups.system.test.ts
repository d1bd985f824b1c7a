/**
 * Groups on three broker processes: coordinators that are killed, all brokers restarted, one that was away for long.
 */
import assert from 'node:assert/strict'
import { after, before, beforeEach, describe, it, test } from 'node:test'
import { GroupsClient } from '@stratalog/broker/testing'
import { GroupsService, type stratalog } from '@stratalog/proto'
import { ProcessCluster } from './process-cluster.ts'

const TOPIC = 'orders'
const PARTITION_COUNT = 3

type Beat = stratalog.v1.GroupHeartbeatResponse

function clientOf(cluster: ProcessCluster): GroupsClient {
  return new GroupsClient(cluster.brokers.map(({ address }) => address))
}

function join(groups: GroupsClient, groupId: string, memberId = 'm1'): Promise<Beat> {
  return groups.heartbeat({ groupId, memberId, memberEpoch: 0, subscription: { topics: [TOPIC] }, owned: {} })
}

async function commit(groups: GroupsClient, groupId: string, offset: number, memberEpoch: number): Promise<void> {
  const offsets = Array.from({ length: PARTITION_COUNT }, (_, partition) => ({ topic: TOPIC, partition, offset }))
  const response = await groups.call(GroupsService.commitOffsets, { groupId, memberId: 'm1', memberEpoch, offsets })
  assert.deepEqual(
    response.offsets.map(({ error }) => error?.reason),
    offsets.map(() => undefined),
  )
}

async function committed(groups: GroupsClient, groupId: string): Promise<number[]> {
  const { offsets } = await groups.call(GroupsService.fetchOffsets, { groupId })
  return offsets.map(({ offset }) => offset!)
}

describe('groups of one cluster', () => {
  let cluster: ProcessCluster
  before(async () => {
    cluster = await ProcessCluster.start()
    await cluster.createTopic(TOPIC)
  })
  after(() => cluster[Symbol.asyncDispose]())
  beforeEach(() => cluster.waitUntilHealthy())

  it('all brokers are killed and restarted: groups, members and offsets are preserved', async () => {
    using groups = clientOf(cluster)
    const names = Array.from({ length: 20 }, (_, i) => `group-${i}`)
    const epochs = new Map<string, number>()
    for (const [i, name] of names.entries()) {
      const { memberEpoch } = await join(groups, name)
      epochs.set(name, memberEpoch)
      await commit(groups, name, 100 + i, memberEpoch)
    }
    await Promise.all([1, 2, 3].map((id) => cluster.broker(id).kill()))
    await Promise.all([1, 2, 3].map((id) => cluster.restart(id)))
    for (const [i, name] of names.entries()) {
      assert.deepEqual(await committed(groups, name), Array(PARTITION_COUNT).fill(100 + i))
      await commit(groups, name, 200 + i, epochs.get(name)!)
    }
    const { address } = cluster.broker(1)
    let listed: string[] = []
    await cluster.until(
      async () => {
        const { groups: list } = await groups.connection(address).call(GroupsService.listGroups, {})
        listed = list.map(({ groupId }) => groupId!)
        return listed.length === names.length
      },
      () => `listed are ${listed.join()}`,
    )
    assert.deepEqual(listed, names.toSorted())
  })

  it('each coordinator in turn is killed: the next one continues with the members and offsets', async () => {
    using groups = clientOf(cluster)
    const joined = await join(groups, 'billing')
    const { memberEpoch } = joined
    for (const offset of [10, 20, 30]) {
      await commit(groups, 'billing', offset, memberEpoch)
      const { brokerId } = await groups.coordinatorOf('billing')
      await cluster.broker(brokerId).kill()
      assert.deepEqual(await committed(groups, 'billing'), [offset, offset, offset])
      assert.notEqual((await groups.coordinatorOf('billing')).brokerId, brokerId)
      const beat = await groups.heartbeat({
        groupId: 'billing',
        memberId: 'm1',
        memberEpoch,
        owned: joined.assignment!,
      })
      assert.equal(beat.memberEpoch, memberEpoch)
      await commit(groups, 'billing', offset + 5, memberEpoch)
      await cluster.restart(brokerId)
      await cluster.waitUntilHealthy()
    }
  })

  it('any broker describes a group and names its coordinator', async () => {
    using groups = clientOf(cluster)
    await cluster.send(TOPIC, 30)
    const { memberEpoch, assignment } = await join(groups, 'described')
    await commit(groups, 'described', 4, memberEpoch)
    await cluster.waitForPreferredLeaders()
    // Each broker learns of a new coordinator with a delay.
    let named: (number | null | undefined)[] = []
    await cluster.until(
      async () => {
        const describe = (address: string) =>
          groups.connection(address).call(GroupsService.describeGroup, { groupId: 'described' })
        const responses = await Promise.all(cluster.brokers.map(({ address }) => describe(address)))
        named = responses.map(({ coordinator }) => coordinator?.leaderId)
        return new Set(named).size === 1
      },
      () => `the brokers name different coordinators: ${named}`,
    )
    const brokerId = named[0]!
    for (const { address, brokerId: contactedBrokerId } of cluster.brokers) {
      const client = groups.connection(address)
      let described = await client.call(GroupsService.describeGroup, { groupId: 'described' })
      // Brokers also learn the partitions' end offsets with a delay.
      await cluster.until(
        async () => {
          // Without a recent heartbeat, `reasons` would report the member as silent.
          await groups.heartbeat({ groupId: 'described', memberId: 'm1', memberEpoch, owned: assignment! })
          described = await client.call(GroupsService.describeGroup, { groupId: 'described' })
          return described.partitions.every(({ lagRecords }) => lagRecords !== -1)
        },
        () => `broker ${contactedBrokerId} does not know the lag of all partitions`,
      )
      assert.equal(described.coordinator?.leaderId, brokerId)
      assert.deepEqual(
        described.partitions.map(({ partition, ownerMemberId, lagRecords }) => [partition, ownerMemberId, lagRecords]),
        [
          [0, 'm1', 6],
          [1, 'm1', 6],
          [2, 'm1', 6],
        ],
      )
      assert.deepEqual(described.reasons, [])
      if (contactedBrokerId === brokerId) continue
      const error = await client.failure(GroupsService.fetchOffsets, { groupId: 'described' })
      assert.equal(error.code, 'NOT_COORDINATOR')
      assert.equal(error.leader?.leaderId, brokerId)
      assert.equal(`${error.leader?.host}:${error.leader?.port}`, cluster.broker(brokerId).address)
    }
  })

  it('deleting a topic removes its offsets and revokes its partitions from the members', async () => {
    using groups = clientOf(cluster)
    const { memberEpoch, assignment } = await join(groups, 'leaving')
    await commit(groups, 'leaving', 10, memberEpoch)
    await cluster.client.admin.deleteTopic(TOPIC)
    await cluster.until(
      async () => (await committed(groups, 'leaving')).length === 0,
      'the offsets of a topic that is gone are still there',
    )
    const notification = await groups.heartbeat({ groupId: 'leaving', memberId: 'm1', memberEpoch, owned: assignment! })
    assert.deepEqual(notification.assignment?.partitions ?? [], [])
  })
})

test('a pending heartbeat moves to the next coordinator when its own is stopped or killed, and receives its update there', async () => {
  await using cluster = await ProcessCluster.start(3, { 'group.heartbeat.interval.ms': '60000' })
  await cluster.createTopic(TOPIC)
  using groups = clientOf(cluster)
  using others = clientOf(cluster)
  for (const end of ['stop', 'kill'] as const) {
    const groupId = `billing-${end}`
    const joined = await join(groups, groupId)
    const { memberEpoch } = joined
    let notification: Beat | null = null
    const waiting = groups.heartbeat({
      groupId,
      memberId: 'm1',
      memberEpoch,
      owned: joined.assignment!,
      maxWaitMs: 60_000,
    })
    const noted = waiting.then((response) => {
      notification = response
    })
    const { brokerId } = await others.coordinatorOf(groupId)
    await others.call(GroupsService.fetchOffsets, { groupId })
    await cluster.broker(brokerId)[end]()
    await committed(others, groupId)
    assert.equal(notification, null, 'the heartbeat is still pending')
    await join(others, groupId, 'm2')
    await noted
    const kept = notification!.assignment!.partitions!.flatMap(({ partitions }) => partitions!)
    assert.ok(kept.length < PARTITION_COUNT, 'some partitions are revoked from the member')
    await cluster.restart(brokerId)
    await cluster.waitForPreferredLeaders()
  }
})

test('checkpoints allow the log to be trimmed, and a broker that fell behind its start recovers all state', async () => {
  const settings = { 'offsets.topic.checkpoint.bytes': '65536', 'offsets.topic.partitions': '1' }
  await using cluster = await ProcessCluster.start(3, settings)
  await cluster.createTopic(TOPIC)
  using groups = clientOf(cluster)
  const { memberEpoch } = await join(groups, 'billing')
  await join(groups, 'forgotten')
  await groups.heartbeat({ groupId: 'forgotten', memberId: 'm1', memberEpoch: -1 })
  await commit(groups, 'billing', 1, memberEpoch)
  const { brokerId } = await groups.coordinatorOf('billing')
  const away = brokerId === 3 ? 2 : 3
  await cluster.broker(away).kill()
  await groups.call(GroupsService.deleteGroup, { groupId: 'forgotten' })
  const offsetsLog = async (): Promise<number> => {
    const partitions = await cluster.client.admin.describePartitions({ topics: ['__consumer_offsets'] })
    return partitions[0]!.logStartOffset!
  }
  let offset = 1
  await cluster.until(async () => {
    await Promise.all(Array.from({ length: 200 }, () => commit(groups, 'billing', ++offset, memberEpoch)))
    return (await offsetsLog()) > 0
  }, 'the log of the groups is not trimmed')
  await cluster.restart(away)
  await cluster.waitUntilHealthy()
  // To observe the state of the broker that was down, leave only it and the other follower up.
  await cluster.broker(brokerId).kill()
  await cluster.client.admin.transferLeader('__consumer_offsets', 0, away).catch(() => undefined)
  assert.deepEqual(await committed(groups, 'billing'), [offset, offset, offset])
  const { groups: listed } = await groups.connection(cluster.broker(away).address).call(GroupsService.listGroups, {})
  assert.deepEqual(
    listed.map(({ groupId }) => groupId),
    ['billing'],
  )
})

test('an offsets topic created by a single broker gains replicas when others join', async () => {
  await using cluster = await ProcessCluster.start(3)
  await cluster.createTopic(TOPIC)
  using groups = clientOf(cluster)
  // Two brokers are drained, so the groups' topic is created with one replica.
  const { admin } = cluster.client
  for (const id of [2, 3]) await admin.drainBroker(id, { force: true })
  const { memberEpoch } = await join(groups, 'billing')
  await commit(groups, 'billing', 10, memberEpoch)
  const copies = async (): Promise<number[]> => {
    const partitions = await admin.describePartitions({ topics: ['__consumer_offsets'] })
    return partitions.map(({ replicas }) => replicas.length)
  }
  assert.ok((await copies()).every((count) => count === 1))
  for (const id of [2, 3]) await admin.drainBroker(id, { undo: true })
  await cluster.until(
    async () => (await copies()).every((count) => count === 3),
    'the topic of the groups has not got its copies',
  )
  await cluster.waitUntilHealthy()
  await cluster.broker(1).kill()
  assert.deepEqual(await committed(groups, 'billing'), [10, 10, 10])
})
