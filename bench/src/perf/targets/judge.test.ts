import { deepEqual, equal } from 'node:assert/strict'
import { test } from 'node:test'
import type { Sample } from '../results/samples.ts'
import { judge } from './judge.ts'
import type { Target } from './target.ts'

const sample = (contender: string, round: number, value: number, cell = '1 KiB'): Sample => ({
  contender,
  round,
  durabilityClass: 'majority-fsync',
  cell,
  figures: { writeRecordsPerSecond: value, produceP50Microseconds: value },
})

const target: Target = {
  says: 'as fast as Kafka',
  workload: 'w',
  case: '1 KiB',
  class: 'majority-fsync',
  figure: 'writeRecordsPerSecond',
  of: 'stratalog',
  over: { contenders: ['kafka', 'kafka/kafkajs'] },
  direction: 'at least',
  bar: 1,
  aim: 3,
}

test('each round is compared with the best competitor of that round', () => {
  const samples = [
    ...[sample('stratalog', 1, 20), sample('kafka', 1, 10), sample('kafka/kafkajs', 1, 5)],
    ...[sample('stratalog', 2, 20), sample('kafka', 2, 10), sample('kafka/kafkajs', 2, 40)],
    ...[sample('stratalog', 3, 40), sample('kafka/kafkajs', 3, 10)],
  ]
  const verdict = { target, status: 'met', isAimReached: false, case: '1 KiB', values: [2, 0.5, 4] }
  deepEqual(judge(target, samples), verdict)
})

test('if lower is better, the lowest competitor is the best and the bar is an upper bound', () => {
  const latency: Target = { ...target, figure: 'produceP50Microseconds', direction: 'at most', aim: 0.6 }
  const samples = [sample('stratalog', 1, 20), sample('kafka', 1, 10), sample('kafka/kafkajs', 1, 80)]
  deepEqual(judge(latency, samples), {
    target: latency,
    status: 'missed',
    isAimReached: false,
    case: '1 KiB',
    values: [2],
  })
})

test('a target without a case applies to all cases, and the worst is shown', () => {
  const all: Target = { ...target, case: undefined, over: 10, bar: 2 }
  const verdict = judge(all, [sample('stratalog', 1, 30, 'a'), sample('stratalog', 1, 10, 'b')])
  deepEqual(verdict, { target: all, status: 'missed', isAimReached: false, case: 'b', values: [1] })
})

test('a case can be compared with another case, and a figure with a fixed number', () => {
  const samples = [sample('stratalog', 1, 30, 'empty'), sample('stratalog', 1, 33, 'full')]
  const cost: Target = { ...target, case: 'full', over: { case: 'empty' }, direction: 'at most', bar: 1.2 }
  equal(judge(cost, samples).status, 'met')
  const plain: Target = { ...target, case: 'full', over: undefined, bar: 34 }
  equal(judge(plain, samples).status, 'missed')
})

test('a target is not measured if its durability class or its competitors have no samples', () => {
  equal(judge({ ...target, class: 'majority-memory' }, [sample('stratalog', 1, 1)]).status, 'not measured')
  equal(judge(target, [sample('stratalog', 1, 1)]).status, 'not measured')
})

test('a target can compare with another durability class', () => {
  const samples = [
    sample('stratalog', 1, 20),
    { ...sample('kafka', 1, 10), durabilityClass: 'majority-memory' as const },
  ]
  equal(judge(target, samples).status, 'not measured')
  equal(judge({ ...target, over: { contenders: ['kafka'], class: 'majority-memory' } }, samples).status, 'met')
})
