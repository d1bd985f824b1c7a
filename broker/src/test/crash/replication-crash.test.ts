/** Replicas under faults; see replication-crash-suite.ts. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fixedSeeds } from '@stratalog/test-support'
import { runFaults, runMemberChanges } from './replication-crash-suite.ts'

const SEEDS = fixedSeeds(9)
/** Runs in which the members change take longer. */
const CHANGING_SEEDS = fixedSeeds(3)

test('under random faults no acknowledged batch is lost, duplicated or reordered, and logs are identical', async (t) => {
  const acknowledged = await runFaults(SEEDS)
  t.diagnostic(`${acknowledged} batches were acknowledged in ${SEEDS.length} runs`)
  assert.ok(acknowledged > SEEDS.length * 5)
})

test('the same holds while members change and disks are lost, and the change is completed', async (t) => {
  const { acknowledged, lostCount } = await runMemberChanges(CHANGING_SEEDS)
  t.diagnostic(`${acknowledged} batches were acknowledged and ${lostCount} disks lost in ${CHANGING_SEEDS.length} runs`)
  assert.ok(acknowledged > CHANGING_SEEDS.length * 5)
  assert.ok(lostCount > CHANGING_SEEDS.length / 10)
})
