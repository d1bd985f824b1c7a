import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Problem } from '@stratalog/proto/http-api'
import { availabilityText, healthHeadline, lagText } from './health-texts.ts'

const partitions = { total: 3, leaderless: 0, underReplicated: 0, moving: 0, fragile: 0 }
const HEALTHY = { partitions, problems: [], incidents: [], areProblemsHidden: false }
const FULL_DISK: Problem = {
  kind: 'disk-full',
  severity: 'urgent',
  consequence: 'unavailable',
  title: '',
  text: '',
  sinceAtMs: null,
  place: {},
  command: null,
}

test('a cluster is called healthy only if its problems are visible and its partitions are in sync', () => {
  assert.equal(healthHeadline(HEALTHY), 'Everything is healthy')
  assert.equal(healthHeadline({ ...HEALTHY, areProblemsHidden: true }), 'Cluster health is not visible to you')
  assert.equal(healthHeadline({ ...HEALTHY, problems: [FULL_DISK] }), '1 problem needs attention')
  const incidents = [{ problem: { ...FULL_DISK, kind: 'recovery' as const }, partitions: [] }]
  assert.match(healthHeadline({ ...HEALTHY, incidents }), /records may have been lost/)
  const recovering = { ...HEALTHY, partitions: { ...partitions, underReplicated: 1 } }
  assert.equal(healthHeadline(recovering), 'Partitions are recovering')
})

test('writes are promised only if no disk can be full, and nothing is claimed about lost records', () => {
  assert.equal(availabilityText(HEALTHY), 'All partitions accept reads and writes.')
  assert.equal(availabilityText({ ...HEALTHY, problems: [FULL_DISK] }), 'All partitions have a leader.')
  assert.equal(availabilityText({ ...HEALTHY, areProblemsHidden: true }), 'All partitions have a leader.')
})

test('groups keep up only if all are listed and their lag is known', () => {
  const current = { lagMs: 0, lagRecords: 0 }
  const error = { code: 'COORDINATOR_NOT_AVAILABLE', message: '', hint: '', retriable: true }
  assert.equal(lagText({ groups: [current], errors: [] }), 'all keep up')
  assert.equal(lagText({ groups: [current], errors: [error] }), 'the list is incomplete')
  assert.equal(lagText({ groups: [current, { lagMs: null, lagRecords: null }], errors: [] }), '1 with unknown lag')
  assert.equal(lagText({ groups: [{ lagMs: 20_000, lagRecords: 5 }], errors: [error] }), 'highest lag 20 s')
})
