import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock, turn } from '@stratalog/test-support/manual-clock'
import { RaftGroupTable, type RoutableGroup } from './raft-group-table.ts'

const GROUP_COUNT = 1000

function tableOf(clock: ManualClock, usedCount = 1) {
  const table = new RaftGroupTable(clock)
  const heard: string[] = []
  for (let i = 0; i < GROUP_COUNT; i++) {
    const group: RoutableGroup = {
      key: String(i),
      leaderId: null,
      leaderEpoch: 0,
      isQuiescent: i < GROUP_COUNT - usedCount,
      isDormant: false,
      step: () => null,
      sendFailed: () => undefined,
      peerLost: (brokerId) => heard.push(`${i} lost ${brokerId}`),
      peerUp: (brokerId) => heard.push(`${i} found ${brokerId}`),
    }
    table.register(group)
  }
  return { table, heard }
}

test('thousands of groups learn of a lost broker in slices, those in use first', async () => {
  const clock = new ManualClock()
  const { table, heard } = tableOf(clock)
  table.peerLost(2)
  assert.equal(heard[0], `${GROUP_COUNT - 1} lost 2`)
  assert.ok(heard.length < GROUP_COUNT / 2)
  assert.equal(table.isUp(2), false)
  for (let i = 0; i < 10; i++) await clock.advance(100, turn)
  assert.equal(new Set(heard).size, GROUP_COUNT)
})

test('idle groups are notified with pauses between slices, and active groups immediately', async () => {
  const clock = new ManualClock()
  const { table, heard } = tableOf(clock, 600)
  table.peerLost(2)
  for (let i = 0; i < 10; i++) await clock.advance(0, turn)
  assert.ok(heard.length >= 600 && heard.length < GROUP_COUNT, `${heard.length} groups were notified`)
})

test('a reconnected broker is not reported as lost to groups that were not notified yet', async () => {
  const clock = new ManualClock()
  const { table, heard } = tableOf(clock)
  table.peerLost(2)
  const lostCount = heard.length
  table.peerUp(2)
  for (let i = 0; i < 10; i++) await clock.advance(100, turn)
  assert.equal(heard.filter((each) => each.includes('lost')).length, lostCount)
  assert.equal(heard.filter((each) => each.includes('found')).length, GROUP_COUNT)
})

test('a group that is needed before its turn learns of the loss immediately, and only once', async () => {
  const clock = new ManualClock()
  const { table, heard } = tableOf(clock)
  table.peerLost(2)
  table.deliverPeerEvents(table.get('900')!)
  table.step({ type: 'timeout-now', group: '901', from: 3, to: 1, term: 1 })
  assert.deepEqual(heard.slice(-2), ['900 lost 2', '901 lost 2'])
  for (let i = 0; i < 10; i++) await clock.advance(100, turn)
  assert.equal(heard.length, GROUP_COUNT)
})
