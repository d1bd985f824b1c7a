/** The simulation of whole brokers in CI, with the loss of the active site. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fixedSeeds } from '@stratalog/test-support'
import { assertSeeds } from './assert-seeds.ts'
import { SITE_LOSS_SEEDS } from './regression-seeds.ts'

test('no standby or client continues a history that a rollback or promotion has ended', async () => {
  const reports = await assertSeeds({ seeds: [...fixedSeeds(8), ...SITE_LOSS_SEEDS.keys()], faults: 'siteLosses' })
  const kinds = ['fencedStandbys', 'keptStandbys', 'brokersFencedByBucket', 'logsFromBucket', 'emptyRestarts'] as const
  const missing = kinds.filter((kind) => reports.every(({ sites }) => sites![kind] === 0))
  assert.deepEqual(missing, [], 'states that never occur')
})
