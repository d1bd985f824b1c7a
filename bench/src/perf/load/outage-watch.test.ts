import { deepEqual } from 'node:assert/strict'
import { test } from 'node:test'
import { OutageWatch } from './outage-watch.ts'

test('an outage has the longest gap of any partition, and ends when the last partition recovers', () => {
  const watch = new OutageWatch(2)
  for (const [partition, atNs] of [
    [0, 100],
    [1, 110],
    [0, 120],
    [0, 900],
    [1, 950],
    [0, 910],
    [1, 960],
  ] as const) {
    watch.recordAck(partition, atNs)
  }
  deepEqual(watch.outage(), { longestNs: 840, endedAtNs: 950 })
})
