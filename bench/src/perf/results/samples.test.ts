import { deepEqual } from 'node:assert/strict'
import { test } from 'node:test'
import { ratiosOf, type Sample, valuesOf } from './samples.ts'

const sample = (contender: string, round: number, value: number): Sample => ({
  contender,
  round,
  durabilityClass: 'majority-fsync',
  cell: '1 KiB',
  figures: { writeMegabytesPerSecond: value },
})
const keyOf = (contender: string) => ({ contender, durabilityClass: 'majority-fsync', cell: '1 KiB' }) as const

test('ratios are formed within a round, and rounds that lack one side are left out', () => {
  const samples = [sample('a', 1, 30), sample('b', 1, 10), sample('b', 2, 5), sample('a', 2, 20), sample('a', 3, 1)]
  deepEqual(valuesOf(samples, keyOf('a'), 'writeMegabytesPerSecond'), [30, 20, 1])
  deepEqual(ratiosOf(samples, 'writeMegabytesPerSecond', { of: keyOf('a'), over: keyOf('b') }), [3, 4])
})

test('samples of different durability classes are not compared', () => {
  const samples = [sample('a', 1, 30), { ...sample('b', 1, 10), durabilityClass: 'majority-memory' } as const]
  deepEqual(ratiosOf(samples, 'writeMegabytesPerSecond', { of: keyOf('a'), over: keyOf('b') }), [])
})

test('there is no ratio when the denominator is zero', () => {
  const samples = [sample('a', 1, 30), sample('b', 1, 0)]
  deepEqual(ratiosOf(samples, 'writeMegabytesPerSecond', { of: keyOf('a'), over: keyOf('b') }), [])
})
