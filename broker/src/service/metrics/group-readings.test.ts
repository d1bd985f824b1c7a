import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { GroupProgress, TopicLag } from '../groups/group-progress.ts'
import { groupReadings } from './group-readings.ts'
import type { Reading } from './reading.ts'

const NOW_MS = 1_000_000

function groupOf(groupId: string, lagMs: number, others: Partial<GroupProgress> = {}): GroupProgress {
  const topics: TopicLag[] = [{ topic: 'orders', lagRecords: lagMs / 10, lagMs }]
  const stop = lagMs === 0 ? null : { topic: 'orders', partition: 0, offset: 1, sinceAtMs: NOW_MS - lagMs }
  const rest = { state: 'stable', memberCount: 1, stalls: [], emptySinceMs: null, lagRecords: lagMs / 10 } as const
  return { groupId, lagMs, topics, stop, ...rest, ...others }
}

function valuesOf(readings: Iterable<Reading>, name: string): Readonly<Record<string, unknown>> {
  const found = [...readings].filter((each) => each.name === `stratalog_${name}`)
  return Object.fromEntries(found.map(({ labels, value }) => [Object.values(labels).join(' '), value]))
}

test('the groups with the most lag have their own series, and the rest are aggregated', () => {
  const groups = Array.from({ length: 5000 }, (_, i) => groupOf(`g${i}`, i * 1000))
  const readings = [...groupReadings(groups, 2, NOW_MS)]
  assert.equal(readings.length, 3 + 2 * 3 + 2 * 3)
  assert.deepEqual(valuesOf(readings, 'group_lag_seconds'), {
    'g4999 orders': 4999,
    'g4998 orders': 4998,
    '(other) (other)': 4997,
  })
  assert.equal(valuesOf(readings, 'group_members')['(other)'], 4998)
  assert.deepEqual(valuesOf(readings, 'groups'), { stable: 5000, reconciling: 0, empty: 0 })
})

test('a group without members is behind, but not stuck', () => {
  const empty = groupOf('stopped', 60_000, { memberCount: 0, state: 'empty' })
  const readings = [...groupReadings([empty, groupOf('blocked', 30_000)], 10, NOW_MS)]
  assert.deepEqual(valuesOf(readings, 'group_lag_seconds'), { 'stopped orders': 60, 'blocked orders': 30 })
  assert.deepEqual(valuesOf(readings, 'group_stuck_seconds'), { stopped: 0, blocked: 30 })
})

test('series are unique for any group names', () => {
  const readings = [...groupReadings([groupOf('(other)', 10), groupOf('a', 5), groupOf('b', 4)], 1, NOW_MS)]
  const series = readings.map(({ name, labels }) => JSON.stringify([name, labels]))
  assert.equal(new Set(series).size, series.length)
})
