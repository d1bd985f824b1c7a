import { equal, match } from 'node:assert/strict'
import { test } from 'node:test'
import { noiseNotes, type TurnRecord } from './turn-record.ts'

const turn = (round: number, stealShare: number): TurnRecord => ({
  contender: 'stratalog',
  durabilityClass: 'majority-fsync',
  round,
  seconds: 1,
  noise: { stealShare, ioWaitShare: 0.1 },
})

test('the noise warning lists only rounds that ran on a noisy machine', () => {
  equal(noiseNotes([turn(1, 0.01)]).warning, null)
  match(noiseNotes([turn(1, 0.01), turn(2, 0.08)]).warning ?? '', /up to 8\.0.% in round 2\./)
  equal(noiseNotes([{ ...turn(1, 0), noise: null }]).warning, null)
})
