/**
 * The cluster, its brokers and its groups over HTTP, on three brokers: answers are as described, whichever broker is
 * asked.
 */
import assert from 'node:assert/strict'
import { get } from 'node:http'
import { after, before, test } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { AdminService, GroupsService } from '@stratalog/proto'
import type { Cluster, Group, GroupDetails, GroupList, Problem, ResetAnswer } from '@stratalog/proto/http-api'
import { until } from '@stratalog/test-support'
import { GroupsClient } from '../../testing/clients/groups-client.ts'
import type { HttpRequest } from '../../testing/clients/http-request.ts'
import { WireClient } from '../../testing/clients/wire-client.ts'
import { callAndValidate } from '../../testing/described-api.ts'
import { startTestCluster, type TestCluster } from '../../testing/test-cluster.ts'

const GROUP_COUNT = 200

let cluster: TestCluster
let client: WireClient
let groups: GroupsClient
before(async () => {
  cluster = await startTestCluster()
  const addresses = cluster.brokers.map(({ bootstrap }) => bootstrap)
  client = new WireClient(addresses[0]!)
  groups = new GroupsClient(addresses)
  await client.call(AdminService.createTopic, { name: 'orders', partitionCount: 3, replicationFactor: 3 })
  await until(async () => (await ask<Cluster>('/v1/cluster')).problems.length === 0, 'a healthy cluster')
  const records = Array.from({ length: 100 }, (_, i) => ({ key: String(i), value: 'x' }))
  await send('POST', '/v1/topics/orders/records', { records })
})
after(async () => {
  client[Symbol.dispose]()
  groups[Symbol.dispose]()
  await cluster[Symbol.asyncDispose]()
})

/** @param broker of 0, 1, 2. */
async function send(method: string, path: string, body?: unknown, broker = 0, status = 200): Promise<unknown> {
  const request: HttpRequest = { method, ...(body === undefined ? {} : { body }) }
  const response = await callAndValidate(cluster.brokers[broker]!.bootstrap, path, request)
  assert.equal(response.status, status, `${method} ${path}: ${response.text.slice(0, 500)}`)
  return response.json
}

async function ask<Reply>(path: string, broker = 0): Promise<Reply> {
  return (await send('GET', path, undefined, broker)) as Reply
}

async function commit(groupId: string, offset: number, partitions = [0, 1, 2]): Promise<void> {
  const offsets = partitions.map((partition) => ({ topic: 'orders', partition, offset, leaderEpoch: -1, metadata: '' }))
  await groups.call(GroupsService.commitOffsets, { groupId, offsets })
}

test('the cluster and its quorum are the same at each broker', async () => {
  for (const broker of [0, 1, 2]) {
    const { brokerId, controllerId, brokers, partitions, problems } = await ask<Cluster>('/v1/cluster', broker)
    assert.deepEqual([brokerId, controllerId, problems], [broker + 1, 1, []])
    assert.deepEqual(
      brokers.map((each) => [each.brokerId, each.state, each.isController, Number(each.diskBytes) > 0]),
      [1, 2, 3].map((id) => [id, 'running', id === 1, true]),
    )
    assert.ok(partitions.total >= 3)
    await ask('/v1/cluster/quorum', broker)
  }
})

test('brokers are drained and decommissioned, first as a dry run', async () => {
  const state = async () => (await ask<Cluster>('/v1/cluster')).brokers[2]!.state
  await send('POST', '/v1/brokers/3/drain?dryRun=true', {})
  assert.equal(await state(), 'running')
  await send('POST', '/v1/brokers/3/drain', {})
  assert.equal(await state(), 'draining')
  await send('DELETE', '/v1/brokers/3/drain', undefined, 1)
  assert.equal(await state(), 'running')
  await send('POST', '/v1/brokers/77/drain', {}, 0, 404)
  await send('POST', '/v1/brokers/3/decommission?dryRun=true', undefined, 0, 400)
  await send('DELETE', '/v1/brokers/3/decommission')
  await send('POST', '/v1/cluster/upgrade?dryRun=true', {})
})

test('many groups are listed with their lag, in one response', async () => {
  const ids = Array.from({ length: GROUP_COUNT }, (_, i) => `group-${i}`)
  await commit(ids[0]!, 0)
  for (let first = 1; first < GROUP_COUNT; first += 50) {
    await Promise.all(ids.slice(first, first + 50).map((id, i) => commit(id, (first + i) % 10)))
  }
  const expected = ids.map((_, i) => [100 - 3 * (i % 10), ['orders'], 'empty'])
  let listed = new Map<string, GroupList['groups'][number]>()
  // Brokers may answer as they did some seconds ago, with the ends of partitions from before the records.
  const hasAll = async (): Promise<boolean> => {
    const { groups, errors } = await ask<GroupList>('/v1/groups', 2)
    listed = new Map(groups.map((group) => [group.group, group]))
    const found = ids.map((id) => listed.get(id)).map((group) => [group?.lagRecords, group?.topics, group?.state])
    return errors.length === 0 && isDeepStrictEqual(found, expected)
  }
  await until(hasAll, 'all groups')
  for (const id of ids) {
    const { lagMs } = listed.get(id)!
    assert.ok(lagMs !== null && lagMs >= 0 && lagMs < 600_000, String(lagMs))
  }
})

test('a stuck record is reported in its group and as a problem', async () => {
  await commit('stuck', 0)
  const stalls = [{ topicId: await topicId(), partition: 1, offset: 7, forMs: 90_000 }]
  await groups.heartbeat({ groupId: 'stuck', memberId: 'm1', subscription: { topics: ['orders'] }, owned: {} })
  await until(async () => {
    const members = (await ask<GroupDetails>('/v1/groups/stuck', 1)).members
    return members.length === 1
  }, 'the member')
  await groups.heartbeat({ groupId: 'stuck', memberId: 'm1', memberEpoch: await epoch('stuck'), stalls })
  let group: Group | undefined
  await until(async () => {
    group = (await ask<GroupList>('/v1/groups', 1)).groups.find((each) => each.group === 'stuck')
    return group?.stall != null
  }, 'the stall')
  const { sinceAtMs, ...place } = group!.stall!
  assert.deepEqual(place, { cause: 'record', isStuck: true, memberId: 'm1', topic: 'orders', partition: 1, offset: 7 })
  assert.ok(Math.abs(Date.now() - 90_000 - sinceAtMs) < 30_000)
  assert.deepEqual((await ask<GroupDetails>('/v1/groups/stuck', 2)).stalls.length, 1)
  let problem: Problem | undefined
  await until(async () => {
    problem = (await ask<Cluster>('/v1/cluster', 2)).problems.find(({ kind }) => kind === 'stuck-group')
    return problem !== undefined
  }, 'the problem')
  assert.deepEqual(problem!.place, { group: 'stuck', memberId: 'm1', topic: 'orders', partition: 1, offset: 7 })
  await send('DELETE', '/v1/groups/stuck', undefined, 0, 409)
})

async function topicId(): Promise<Uint8Array> {
  const { offsets } = await groups.call(GroupsService.fetchOffsets, { groupId: 'stuck' })
  return offsets[0]!.topicId ?? new Uint8Array()
}

async function epoch(group: string): Promise<number> {
  const { members } = await groups.call(GroupsService.describeGroup, { groupId: group })
  return members[0]!.memberEpoch ?? 0
}

test('a group that has read everything is at the end, also behind control batches', async () => {
  await client.call(AdminService.createTopic, { name: 'moved', partitionCount: 1, replicationFactor: 3 })
  await send('POST', '/v1/topics/moved/records', { records: [{ value: 'only' }] })
  // Each new leader appends a control batch, which takes an offset.
  for (const brokerId of [2, 3, 2, 3]) {
    const transfer = () => client.call(AdminService.transferLeader, { topic: 'moved', partition: 0, brokerId })
    await until(async () => (await transfer().catch(() => null)) !== null, `broker ${brokerId} leads`)
  }
  const offsets = [{ topic: 'moved', partition: 0, offset: 4, leaderEpoch: -1, metadata: '' }]
  await groups.call(GroupsService.commitOffsets, { groupId: 'at-end', offsets })
  const { partitions, reasons } = await ask<GroupDetails>('/v1/groups/at-end', 1)
  const [{ committedOffset, endOffset, lagRecords } = assert.fail()] = partitions
  assert.deepEqual([committedOffset, endOffset, lagRecords], [4, 4, 0])
  assert.deepEqual(reasons, [], 'a group without lag needs no members')
})

test('offsets are reset and deleted through any broker', async () => {
  for (const broker of [0, 1, 2]) {
    const path = `/v1/groups/moved-${broker}`
    await commit(`moved-${broker}`, 1)
    const reset = async (body: object, query = '') =>
      ((await send('PATCH', `${path}/offsets${query}`, body, broker)) as ResetAnswer).offsets
    const preview = await reset({ to: 'earliest' }, '?dryRun=true')
    assert.deepEqual(
      preview.map(({ partition, fromOffset, toOffset }) => [partition, fromOffset, toOffset]),
      [0, 1, 2].map((partition) => [partition, 1, 0]),
    )
    const [moved] = await reset({ to: '+2', partitions: [{ topic: 'orders', partitions: [2] }] })
    assert.deepEqual([moved!.partition, moved!.fromOffset, moved!.toOffset], [2, 1, 3])
    const [failed] = await reset({ to: '999', partitions: [{ topic: 'orders', partitions: [0] }] })
    assert.equal(failed!.error?.code, 'OFFSET_OUT_OF_RANGE')
    await send('PATCH', `${path}/offsets`, { to: 'yesterday' }, broker, 400)
    await send('PATCH', `${path}/offsets`, { to: '0', partitions: [{ topic: 'none' }] }, broker, 404)
    await send('DELETE', `${path}/offsets?topic=orders&partition=0`, undefined, broker, 204)
    const { partitions } = await ask<GroupDetails>(path, broker)
    assert.deepEqual(
      partitions.map(({ partition, committedOffset }) => [partition, committedOffset]),
      [
        [1, 1],
        [2, 3],
      ],
    )
    await send('DELETE', path, undefined, broker, 204)
    await send('GET', path, undefined, broker, 404)
  }
})

test('the other brokers report a lost broker as one problem, and send an event', async () => {
  const [, second, third] = cluster.brokers
  const events: string[] = []
  const watching = get(`http://${second!.bootstrap}/v1/events`, (response) => {
    response.on('data', (data: Buffer) => {
      for (const [, name] of data.toString().matchAll(/^event: (.*)$/gm)) events.push(name!)
    })
    response.on('error', () => undefined)
  })
  watching.on('error', () => undefined)
  await new Promise((resolve) => watching.once('response', resolve))
  await third!.stop()
  const ofBroker = ({ place }: Problem) => place.brokerId === 3
  for (const broker of [0, 1]) {
    let described: Cluster | undefined
    await until(async () => {
      described = await ask<Cluster>('/v1/cluster', broker)
      return described.problems.some(ofBroker) && described.partitions.leaderless === 0
    }, 'the loss')
    const { problems, brokers } = described!
    const [lost, ...others] = problems.filter(({ kind }) => !/group/.test(kind))
    assert.deepEqual([lost!.title, others], ['Broker 3 is unreachable', []])
    assert.ok(Date.now() - Number(lost!.sinceAtMs) < 60_000)
    assert.deepEqual([brokers[2]!.state, brokers[2]!.unreachableSinceAtMs], ['unreachable', lost!.sinceAtMs])
  }
  await until(() => events.includes('brokers') && events.includes('problems'), 'the events')
  watching.destroy()
  await second!.stop()
  let causes: readonly Problem[] = []
  await until(async () => {
    const { problems, partitions } = await ask<Cluster>('/v1/cluster')
    causes = problems.filter(({ kind }) => !/group/.test(kind))
    return partitions.leaderless >= 3 && causes.length === 1
  }, 'one problem for partitions that have lost their majority')
  assert.match(causes[0]!.title, /^\d+ partitions have no leader, as brokers 2 and 3 are unreachable$/)
})
