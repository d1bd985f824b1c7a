import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { AssignedPartition } from './base-subscription.ts'
import { UNREAD_CHECK_MS, UnreadWatch } from './unread-watch.ts'

function partition(number: number, more: Partial<AssignedPartition> = {}): AssignedPartition {
  return { topic: 't', partition: number, position: 5, endOffset: null, lag: 3, paused: false, ...more }
}

/** At which looks partitions are found. */
function foundAt(at: (look: number) => readonly AssignedPartition[], isBusy: boolean): [number, number[], boolean][] {
  const watch = new UnreadWatch(4 * UNREAD_CHECK_MS, 10 * UNREAD_CHECK_MS)
  return Array.from({ length: 16 }, (_, look) => look).flatMap((look) =>
    watch
      .check(at(look), isBusy)
      .map(({ partitions, paused }): [number, number[], boolean] => [
        look,
        partitions.map(({ partition: number }) => number),
        paused,
      ]),
  )
}

test('partitions with unread records are reported once, and paused ones separately', () => {
  const partitions = [partition(0), partition(1, { lag: 0 }), partition(2), partition(3, { paused: true })]
  assert.deepEqual(
    foundAt(() => partitions, false),
    [
      [4, [3], true],
      [4, [0, 2], false],
    ],
  )
})

test('unread partitions are reported later while records are being processed', () => {
  assert.deepEqual(
    foundAt(() => [partition(0)], true),
    [[10, [0], false]],
  )
})

test('a partition that is being read is not reported, and is reported again if reading stops', () => {
  assert.deepEqual(
    foundAt((look) => [partition(0, { position: look })], false),
    [],
  )
  const found = foundAt((look) => [partition(0, { position: look < 7 ? 5 : 6 })], false)
  assert.deepEqual(found, [
    [4, [0], false],
    [11, [0], false],
  ])
})

test('a partition that has reached its requested end is not reported, whatever was written since', () => {
  const partitions = [partition(0, { endOffset: 5 }), partition(1, { endOffset: 6 })]
  assert.deepEqual(
    foundAt(() => partitions, false),
    [[4, [1], false]],
  )
})
