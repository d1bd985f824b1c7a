import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { QueueEvent } from './job-event.ts'
import { FIRST_PROBE_JOB } from './job-plan.ts'
import { QueueChecker } from './queue-checker.ts'

type Line = readonly [source: string, event: QueueEvent]

const DELIVERY = { id: '0@7', attempt: 1, serial: 1 }

function kindsOf(...lines: readonly Line[]): string[] {
  const checker = new QueueChecker({ attemptsMax: 5, waitMsMax: 1000 })
  for (const [source, event] of lines) checker.add(source, event)
  return checker.finish().violations.map(({ kind }) => kind)
}

const put = (at: number, job = 1, delayMs = 0): Line[] => [
  ['putter', { kind: 'put', at, job, delayMs }],
  ['putter', { kind: 'stored', at: at + 1, job }],
]
const begun = (source: string, at: number, job = 1, delivery = DELIVERY): Line => {
  return [source, { kind: 'begun', at, job, ...delivery }]
}
const done = (source: string, at: number, job = 1, delivery = DELIVERY): Line[] => [
  [source, { kind: 'ending', how: 'done', at, job, ...delivery }],
  [source, { kind: 'ended', how: 'done', refusal: null, at: at + 1, job, ...delivery }],
]
const fault = (at: number): Line => ['run', { kind: 'fault', phase: 'begin', id: 0, fault: 'kill', detail: '', at }]

test('a job that is enqueued and completed is valid, and one that is never completed is reported', () => {
  assert.deepEqual(kindsOf(...put(0), begun('a', 5), ...done('a', 10)), [])
  assert.deepEqual(kindsOf(...put(0), begun('a', 5)), ['not-done'])
  assert.deepEqual(kindsOf(...put(0), ['run', { kind: 'dead', at: 50, job: 1, attempt: 5 }]), [])
  assert.deepEqual(kindsOf(...put(0), ['run', { kind: 'dead', at: 50, job: 1, attempt: 2 }]), ['dead-early'])
})

test('a completed job must not be redelivered, unless its worker received it before it was paused', () => {
  const again = [...put(0), begun('a', 5), ...done('a', 10), begun('b', 20)]
  assert.deepEqual(kindsOf(...again), ['done-again'])
  const paused: Line = ['run', { kind: 'process', source: 'b', what: 'paused', at: 4 }]
  assert.deepEqual(kindsOf(paused, ...again), [])
})

test('two workers have a job at the same time only after a fault', () => {
  const both = [...put(0), begun('a', 5), begun('b', 8), ...done('b', 10)]
  assert.deepEqual(kindsOf(...both), ['two-holders'])
  assert.deepEqual(kindsOf(fault(6), ...both), [])
  assert.deepEqual(kindsOf(fault(1), ['run', { kind: 'calm', at: 4 }], ...both), ['two-holders'])
})

test('jobs that are delivered early or late, enqueued twice, or attempted too often are reported', () => {
  assert.deepEqual(kindsOf(...put(0, 1, 100), begun('a', 50), ...done('a', 60)), ['too-early'])
  const job = FIRST_PROBE_JOB
  assert.deepEqual(kindsOf(...put(0, job), begun('a', 2000, job), ...done('a', 2001, job)), ['late'])
  const other = { id: '0@8', attempt: 1, serial: 2 }
  const twice = [...put(0), begun('a', 5), ...done('a', 10), begun('a', 7, 1, other), ...done('a', 8, 1, other)]
  assert.ok(kindsOf(...twice).includes('put-twice'))
  const sixth = { id: '0@7', attempt: 6, serial: 1 }
  assert.deepEqual(kindsOf(...put(0), begun('a', 5, 1, sixth), ...done('a', 10, 1, sixth)), ['too-often'])
})
