import { deepEqual, throws } from 'node:assert/strict'
import { test } from 'node:test'
import { ArrivalCounter } from './arrival-counter.ts'

test('distinguishes lost records from duplicates', () => {
  const arrivals = new ArrivalCounter(5)
  for (const sequence of [0, 1, 1, 1, 4, 3, 3]) arrivals.recordArrival(sequence)
  deepEqual(arrivals.audit(), { lostCount: 1, repeatedCount: 2 })
  throws(() => arrivals.recordArrival(5), /never written/)
})
