/** A queue behaves as its model does in any history: see run-history.ts. */
import { test } from 'node:test'
import { testSeedRange } from '@stratalog/test-support'
import { runQueueHistory } from './run-history.ts'

for (const seed of testSeedRange(5)) {
  test(`seed ${seed}: the queue agrees with its model`, () => runQueueHistory(seed))
}
