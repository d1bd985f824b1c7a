/** Offsets of several groups that are committed with one call. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AdminService, GroupsService, type stratalog } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { WireClient } from '../testing/clients/wire-client.ts'
import { startTestBroker } from '../testing/index.ts'

const PLACE = { topic: 'orders', partition: 0 }

function summaryOf({ error, offsets }: stratalog.v1.GroupCommitResult.$Properties): (string | number)[] {
  if (error) return [error.reason!]
  return offsets!.map((each) => each.error?.reason ?? each.offset!)
}

test('each group gets its own result, as if it had committed alone', async () => {
  await using broker = await startTestBroker({ settings: { 'offsets.topic.partitions': 3 } })
  using client = new WireClient(broker.bootstrap)
  await client.call(AdminService.createTopic, { name: 'orders', partitionCount: 1 })
  const groupIds = ['a', 'b', 'c', 'd', 'e']
  for (const groupId of groupIds) {
    await client.call(GroupsService.findCoordinator, { groupId })
    const isLoaded = (): Promise<boolean> =>
      client.call(GroupsService.fetchOffsets, { groupId }).then(
        () => true,
        () => false,
      )
    await until(isLoaded, 'the groups are loaded')
  }
  const joined = { groupId: 'e', memberId: 'm', memberEpoch: 0, subscription: { topics: ['orders'] }, owned: {} }
  const { memberEpoch } = await client.call(GroupsService.heartbeat, joined)
  const outside = { memberEpoch: -1 }
  const { results } = await client.call(GroupsService.commitGroups, {
    commits: [
      { ...outside, groupId: 'a', offsets: [{ ...PLACE, offset: 5 }] },
      { ...outside, groupId: '', offsets: [{ ...PLACE, offset: 5 }] },
      {
        ...outside,
        groupId: 'b',
        offsets: [
          { ...PLACE, offset: 6 },
          { topic: 'nothing', partition: 0, offset: 1 },
        ],
      },
      { ...outside, groupId: 'e', offsets: [{ ...PLACE, offset: 7 }] },
      { groupId: 'e', memberId: 'm', memberEpoch, offsets: [{ ...PLACE, offset: 8 }] },
      { groupId: 'e', memberId: 'm', memberEpoch, offsets: [{ ...PLACE, offset: 9 }] },
      { ...outside, groupId: 'c', offsets: [] },
      { ...outside, groupId: 'd', offsets: [{ ...PLACE, offset: 10 }] },
    ],
  })
  const expected = [
    [5],
    ['INVALID_GROUP_ID'],
    [6, 'UNKNOWN_TOPIC_OR_PARTITION'],
    ['GROUP_NOT_EMPTY'],
    [8],
    [9],
    [],
    [10],
  ]
  assert.deepEqual(results.map(summaryOf), expected)
  const committed = await Promise.all(
    groupIds.map(async (groupId) => (await client.call(GroupsService.fetchOffsets, { groupId })).offsets[0]?.offset),
  )
  assert.deepEqual(committed, [5, 6, undefined, 10, 9])
  assert.deepEqual((await client.call(GroupsService.commitGroups, {})).results, [])
})
