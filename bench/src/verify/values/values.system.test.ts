import { test } from 'node:test'
import { temporaryDirectory, testSeedRange } from '@stratalog/test-support'
import { checkChains } from './check-chains.ts'

/** A nested field is dropped, and a later record's struct is kept in `_rest`. The field must not get its default. */
const DROPPED_FIELD_SEED = 141_370_377

test('consume, an export and sql with or without a table give the same values after random schema changes', async (t) => {
  await checkChains(temporaryDirectory(t), [DROPPED_FIELD_SEED, ...testSeedRange(3)])
})
