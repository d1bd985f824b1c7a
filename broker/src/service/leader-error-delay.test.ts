import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import type { PartitionLeader } from '../cluster/cluster-types.ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'
import { SYSTEM_CLOCK } from '../runtime/clock.ts'
import { LeaderErrorDelay } from './leader-error-delay.ts'
import { LeaderErrors } from './leader-errors.ts'

function open() {
  const topic = {
    name: 't',
    topicId: 'id',
    partitions: [0, 1].map((partition) => ({ partition, replicas: [1, 2, 3] })),
  }
  const brokers = new Map([[2, { brokerId: 2, host: 'host-2', port: 9402, rack: '' }]])
  const image = { topicsByName: new Map([['t', topic]]), brokers } as unknown as MetadataImage
  const leaders = new Map<number, PartitionLeader>()
  const listeners = new Set<() => void>()
  const cluster = {
    leaderOf: (_: string, partition: number) => leaders.get(partition) ?? { leaderId: null, leaderEpoch: 1 },
    onChange: (listener: () => void) => {
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
  }
  const errors = new LeaderErrors({ brokerId: 1, image: () => image, cluster })
  const served = new Set<number>()
  const isServing = (_: string, partition: number) => served.has(partition)
  const delay = new LeaderErrorDelay(errors, isServing, cluster, SYSTEM_CLOCK)
  const reported: string[] = []
  const report = (partition: number) =>
    delay.report(new StratalogError('LEADER_NOT_AVAILABLE', undefined, { topic: 't', partition }), (error) =>
      reported.push(`${partition} ${error.code} ${error.leader?.leaderId ?? 'none'}`),
    )
  const notify = () => {
    for (const listener of listeners) listener()
    return new Promise((resolve) => setImmediate(resolve))
  }
  const elect = (partition: number) => {
    leaders.set(partition, { leaderId: 2, leaderEpoch: 2 })
    return notify()
  }
  const begin = (partition: number) => {
    served.add(partition)
    return notify()
  }
  return { delay, reported, report, elect, begin, listeners }
}

test('a request during an election gets the address of the new leader', async () => {
  const { reported, report, elect, delay, listeners } = open()
  report(0)
  report(1)
  assert.deepEqual(reported, [])
  await elect(1)
  assert.deepEqual(reported, ['1 NOT_LEADER_OR_FOLLOWER 2'])
  report(1)
  assert.equal(reported.length, 2, 'a known leader is reported immediately')
  delay.close()
  assert.deepEqual(reported.slice(2), ['0 LEADER_NOT_AVAILABLE none'])
  assert.equal(listeners.size, 0)
})

test('an error is delayed until a new leader is ready, but not released by a leader that is transferring leadership', async () => {
  const { reported, report, begin, elect, delay } = open()
  report(0)
  await begin(0)
  assert.deepEqual(reported, ['0 LEADER_NOT_AVAILABLE none'])
  report(0)
  await begin(1)
  assert.equal(reported.length, 1)
  await elect(0)
  assert.deepEqual(reported.slice(1), ['0 NOT_LEADER_OR_FOLLOWER 2'])
  delay.close()
})

test('without an election the error is reported after the delay', async () => {
  const { reported, report, delay } = open()
  report(0)
  const deadlineMs = performance.now() + 60_000
  while (reported.length === 0 && performance.now() < deadlineMs)
    await new Promise((resolve) => setTimeout(resolve, 10))
  assert.deepEqual(reported, ['0 LEADER_NOT_AVAILABLE none'])
  delay.close()
})
