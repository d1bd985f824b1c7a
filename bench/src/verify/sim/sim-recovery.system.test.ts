/** The simulation of whole brokers in CI, with tiered storage and disasters. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { TieringCoverage } from '@stratalog/broker/simulation'
import { fixedSeeds } from '@stratalog/test-support'
import { assertSeeds } from './assert-seeds.ts'
import { ROLLBACK_SEEDS, TIERING_DISASTER_SEEDS } from './regression-seeds.ts'

test('tiered topics keep exactly their committed records under faults of brokers and bucket', async () => {
  const seeds = fixedSeeds(5)
  const reports = await assertSeeds({ seeds: [...seeds, seeds[0]!], faults: 'everyBucketFault' })
  assert.equal(reports.at(-1)?.hash, reports[0]?.hash)
  const coverages = reports.flatMap(({ tiering }) => tiering ?? [])
  const kinds = Object.keys(coverages[0]!) as (keyof TieringCoverage)[]
  const missing = kinds.filter((kind) => coverages.every((coverage) => coverage[kind] === 0))
  assert.deepEqual(missing, [], 'states that never occur')
})

test('a cluster that has lost a majority is recovered, and keeps what the plan promised', async () => {
  const seeds = fixedSeeds(3)
  const reports = await assertSeeds({ seeds, faults: 'disasters' })
  assert.equal(reports.length, seeds.length)
})

test('tiered topics continue from the bucket after a disaster, and keep their records after a restore', async () => {
  await assertSeeds({ seeds: [...fixedSeeds(1), ...TIERING_DISASTER_SEEDS.keys()], faults: 'tieringDisasters' })
  await assertSeeds({ seeds: [...fixedSeeds(1), ...ROLLBACK_SEEDS.keys()], faults: 'rollbacks' })
})
