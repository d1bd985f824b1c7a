import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Topic } from '@stratalog/proto/http-api'
import { parseSort, sortTopics } from './topic-order.ts'

function topic(name: string, change: Partial<Topic> = {}): Topic {
  return {
    name,
    topicId: '0',
    isInternal: false,
    partitionCount: 3,
    replicationFactor: 3,
    recordsInPerSecond: 0,
    logBytes: 0,
    retentionMs: 1,
    cleanupPolicy: 'delete',
    groups: [],
    hasProblem: false,
    rights: [],
    ...change,
  } as Topic
}

test('topics are sorted by the chosen column, then by name', () => {
  const group = { group: 'g', lagMs: 10, lagRecords: 1, isStuck: false }
  const topics = [
    topic('b', { recordsInPerSecond: null, retentionMs: null }),
    topic('c', { recordsInPerSecond: 7, groups: [group] }),
    topic('a', { logBytes: 9, groups: [{ ...group, lagMs: 0, isStuck: true }] }),
  ]
  const names = (sort: string): string =>
    sortTopics(topics, parseSort(sort))
      .map(({ name }) => name)
      .join('')
  assert.deepEqual(['name', 'rate', 'size', 'retention', 'lag', 'partitions'].map(names), [
    'abc',
    'cab',
    'abc',
    'bac',
    'acb',
    'abc',
  ])
  assert.equal(parseSort('nonsense'), 'rate')
  assert.equal(parseSort(null), 'rate')
})
