/**
 * Partition handover by long-polled heartbeats. The heartbeat intervals here are so long that a test fails if it waits
 * for one.
 */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { completes, NEVER_MS, until } from '@stratalog/test-support'
import { GroupWorld, range, type TestMember } from './group-world.ts'

const INTERVAL_MS = NEVER_MS
const SESSION_MS = 2 * NEVER_MS
const MEMBER_COUNT = 8
const PARTITION_COUNT = 32

const PATIENT = { sessionTimeoutMs: SESSION_MS, autoCommitIntervalMs: 1_000, closeTimeoutMs: 30_000 }

function isSettled(members: readonly TestMember[]): boolean {
  const owned = members.flatMap((member) => member.owned)
  const share = PARTITION_COUNT / members.length
  return new Set(owned).size === PARTITION_COUNT && members.every((member) => member.owned.length === share)
}

it('does not wait for a heartbeat interval when members join, leave or close', async () => {
  await using world = await GroupWorld.start(6, INTERVAL_MS)
  const first = await world.join(PATIENT)
  await until(() => first.owned.length === 6, 'the first one has all')
  const second = await world.join(PATIENT)
  const third = await world.join(PATIENT)
  const three = [first, second, third]
  await until(() => three.every(({ owned }) => owned.length === 2), 'three share')
  assert.equal(new Set(three.flatMap(({ owned }) => owned)).size, 6)
  await completes(second.subscription.close({ timeoutMs: NEVER_MS }), 'close with a parked heartbeat')
  await until(() => first.owned.length === 3 && third.owned.length === 3, 'two share')
  await world.client.admin.addPartitions('t', 8)
  await until(() => first.owned.length === 4 && third.owned.length === 4, 'they have the new partitions')
})

it('keeps its partitions when the broker restarts during a heartbeat', async () => {
  await using world = await GroupWorld.start(2, INTERVAL_MS, { 'shutdown.grace.ms': NEVER_MS })
  const events: string[] = []
  const member = await world.join({ ...PATIENT, onLost: () => void events.push('lost') })
  await until(() => member.owned.length === 2, 'it has all')
  await completes(world.broker.stop(), 'stop with a parked heartbeat')
  await world.broker.restart()
  const second = await world.join(PATIENT)
  await until(() => member.owned.length === 1 && second.owned.length === 1, 'they share')
  assert.deepEqual(events, [])
})

it('hands over every partition in a rolling restart of all members, and repeats no record', async () => {
  await using world = await GroupWorld.start(PARTITION_COUNT, INTERVAL_MS)
  const handled: number[] = []
  const running: Promise<void>[] = []
  const join = async (): Promise<TestMember> => {
    const member = await world.join(PATIENT)
    running.push(member.subscription.run({ handler: ({ value }) => handled.push(Number(value)) }))
    return member
  }
  let members: TestMember[] = []
  for (let count = 0; count < MEMBER_COUNT; count++) members.push(await join())
  let next = 0
  for (const leaving of [...members]) {
    const writing = Promise.all(range(0, PARTITION_COUNT).map((partition) => world.write(partition, [next++])))
    await leaving.subscription.close()
    members = [...members.filter((member) => member !== leaving), await join()]
    await writing
    await until(() => isSettled(members) && handled.length >= next, 'all share again, and have handled the records')
  }
  for (const { subscription } of members) await subscription.close()
  await Promise.all(running)
  assert.deepEqual(
    handled.sort((a, b) => a - b),
    range(0, next),
  )
})
