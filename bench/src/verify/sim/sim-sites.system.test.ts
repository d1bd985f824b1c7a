/** The simulation of whole brokers in CI, with a standby site. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fixedSeeds } from '@stratalog/test-support'
import { assertSeeds } from './assert-seeds.ts'
import { SITE_SEEDS } from './regression-seeds.ts'

test('a standby site keeps up through its faults, is switched to, and is promoted', async () => {
  const seeds = fixedSeeds(5)
  const reports = await assertSeeds({ seeds: [...seeds, ...SITE_SEEDS.keys(), seeds[0]!], faults: 'sites' })
  assert.equal(reports.at(-1)?.hash, reports[0]?.hash)
  const kinds = [
    'absentStandbys',
    'standbysBehindLogStart',
    'rebuiltStandbys',
    'standbyCountChanges',
    'standbyOutages',
    'groupCommits',
    'completedSwitches',
    'promotions',
    'truncatedLogs',
    'fencedRunningBrokers',
  ] as const
  const missing = kinds.filter((kind) => reports.every(({ sites }) => sites![kind] === 0))
  assert.deepEqual(missing, [], 'states that never occur')
})
