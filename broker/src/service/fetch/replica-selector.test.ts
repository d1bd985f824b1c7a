import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import type { MetadataImage } from '../../metadata/metadata-image.ts'
import { REDIRECT_COUNT_MAX, REDIRECT_COUNT_TTL_MS, ReplicaSelector } from './replica-selector.ts'

/** On broker 1, which leads. Broker 5 is not caught up. */
function setUp(selectsReplicas = true) {
  const racks = ['a', 'a', 'b', 'b', 'c', '']
  const brokers = new Map(racks.map((rack, index) => [index + 1, { rack }])) as unknown as MetadataImage['brokers']
  const clock = new ManualClock()
  const selector = new ReplicaSelector({ rack: 'a', selectsReplicas, image: () => ({ brokers }), clock })
  const announced: number[] = []
  const partition = {
    readableFollowers: () => [2, 3, 4, 6],
    announceCommitsTo: (id: number) => void announced.push(id),
  }
  const select = (rack: string, connection = {}, offset = 0) => selector.select(partition, { rack, connection }, offset)
  return { selector, clock, announced, select }
}

test('clients are spread over the followers in their rack, unless the leader is there', () => {
  const { select, announced } = setUp()
  assert.deepEqual(
    ['a', 'b', 'b', 'c', '', 'x'].map((rack) => select(rack)),
    [null, 3, 4, null, null, null],
  )
  assert.deepEqual(announced, [3, 4])
})

test('without a selector, leaders serve all clients', () => {
  const { select, selector } = setUp(false)
  assert.deepEqual(
    [select('b'), selector.mayServeFromFollower('a'), setUp().selector.mayServeFromFollower('a')],
    [null, false, true],
  )
})

test('a client that keeps returning at the same offset is served by the leader for a while', async () => {
  const { select, clock } = setUp()
  const connection = {}
  for (let offset = 0; offset < 2 * REDIRECT_COUNT_MAX; offset++) assert.notEqual(select('b', connection, offset), null)
  for (let count = 0; count < REDIRECT_COUNT_MAX; count++) assert.notEqual(select('b', connection, 50), null)
  assert.deepEqual([select('b', connection, 50), select('b', connection, 51)], [null, null])
  assert.notEqual(select('b', {}, 50), null)
  await clock.advance(REDIRECT_COUNT_TTL_MS)
  assert.notEqual(select('b', connection, 51), null)
})
