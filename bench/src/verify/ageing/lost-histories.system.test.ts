/** Our clients keep running while their cluster loses its history in every way. */
import { test } from 'node:test'
import { testSeedRange } from '@stratalog/test-support'
import { runLostHistories } from './test/lost-histories.ts'
import { STRATALOG_CLIENTS } from './test/running-clients.ts'

for (const seed of testSeedRange(1)) {
  test(`running clients lose and skip nothing of the surviving history, seed ${seed}`, () =>
    runLostHistories(seed, STRATALOG_CLIENTS))
}
