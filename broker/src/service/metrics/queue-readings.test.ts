import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Backlog } from '../queues/backlog.ts'
import { queueReadings } from './queue-readings.ts'

function backlog(queue: string, ready: number, oldestAtMs: number | null): Backlog {
  const counts = { ready, taken: 0, delayed: 0, oldestAtMs }
  return { queue, groupId: queue, isPaused: false, workerCount: 1, waitingWorkerCount: 0, counts }
}

function seriesOf(backlogs: readonly Backlog[], pairsMax: number): string[] {
  const outcomes = { completed: 0, retried: 0, deadLettered: 0 }
  return [
    ...queueReadings(
      backlogs.map((each) => ({ ...each, outcomes })),
      pairsMax,
      10_000,
    ),
  ]
    .filter(({ labels }) => (labels['state'] ?? labels['outcome'] ?? 'ready') === 'ready')
    .map(({ name, labels, value }) => `${name.replace('stratalog_queue_', '')} ${labels['queue']} ${value}`)
}

test('the groups with the oldest jobs and the queues with the most dead letters have their own series', () => {
  const groups = [backlog('empty', 0, null), backlog('young', 5, 9000), backlog('old', 1, 1000)]
  const dead = [backlog('empty.dead', 2, 0), backlog('young.dead', 7, 0), backlog('old.dead', 1, 0)]
  assert.deepEqual(seriesOf([...groups, ...dead], 1), [
    'workers old 1',
    'paused old 0',
    'jobs old 1',
    'oldest_job_seconds old 9',
    'workers (other) 2',
    'paused (other) 0',
    'jobs (other) 5',
    'oldest_job_seconds (other) 1',
    'dead_letters young 7',
    'dead_letters (other) 3',
  ])
})

test('unknown counts are omitted, not reported as 0', () => {
  const unknown = ['mail', 'mail.dead'].map((queue) => ({ ...backlog(queue, 0, null), counts: null }))
  assert.deepEqual(seriesOf(unknown, 10), ['workers mail 1', 'paused mail 0'])
})
