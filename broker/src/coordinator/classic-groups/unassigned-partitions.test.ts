import assert from 'node:assert/strict'
import { test } from 'node:test'
import { assignmentOf } from '../consumer-groups/assignment.ts'
import { writeAssignment } from './consumer-protocol.ts'
import { ClassicFixture, consumerJoinFields, expectJoined, TOPICS } from './test/classic-fixture.ts'

/** A stable group whose only member has been assigned these of the four partitions. */
function groupWith(instanceId: string | null, partitions: readonly number[]): ClassicFixture {
  const group = new ClassicFixture()
  const { memberId, generation } = expectJoined(group.join('', { ...consumerJoinFields(), instanceId }))
  const assignment = writeAssignment(assignmentOf([[TOPICS.byName.get('orders')!.topicId, partitions]]), 1, TOPICS)
  group.sync(memberId, generation, { [memberId]: assignment }, instanceId)
  assert.equal(group.state, 'stable')
  return group
}

test('a restarted static leader skips the assignment only if every partition is assigned', () => {
  const restartWith = (partitions: readonly number[]): unknown[] => {
    const joined = expectJoined(groupWith('i', partitions).join('', { ...consumerJoinFields(), instanceId: 'i' }))
    return [joined.generation, joined.skipsAssignment]
  }
  assert.deepEqual(restartWith([0, 1, 2, 3]), [1, true])
  assert.deepEqual(restartWith([0, 1, 2]), [2, false])
})

test('new partitions start a rebalance only if the leader is static', () => {
  const stateAfterGrowth = (instanceId: string | null): string => {
    const group = groupWith(instanceId, [0, 1, 2, 3])
    group.growTopic(5)
    return group.state
  }
  assert.deepEqual([stateAfterGrowth('i'), stateAfterGrowth(null)], ['preparing', 'stable'])
})

test('an assignment in a format of its own is kept', () => {
  const group = new ClassicFixture()
  const fields = { ...consumerJoinFields(), instanceId: 'i' }
  group.createStableGroup(1, () => fields)
  assert.ok(expectJoined(group.join('', fields)).skipsAssignment)
})
