/** A restored cluster equals its source after any history: see random-history.ts. */
import { test } from 'node:test'
import { testSeedRange } from '@stratalog/test-support'
import { runRandomHistory, runTieredHistory } from './random-history.ts'

for (const seed of testSeedRange(4)) {
  test(`seed ${seed}: clients observe the same state in the restored cluster`, () => runRandomHistory(seed))
}

for (const seed of testSeedRange(2)) {
  test(`seed ${seed}: the same holds for a cluster that is restored from tiered history`, () => runTieredHistory(seed))
}
