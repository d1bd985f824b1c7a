import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testSeedRange } from '@stratalog/test-support'
import { simulateWriters } from './writer-simulation.ts'

test('deposed leaders and late writes never make the greatest manifest lose a record', async () => {
  let totalSweptCount = 0
  for (const seed of testSeedRange(30)) {
    const { violation, sweptCount } = await simulateWriters(seed)
    assert.equal(violation, null, `seed ${seed}: ${violation?.message}`)
    totalSweptCount += sweptCount
  }
  assert.ok(totalSweptCount > 0, 'nothing was swept')
})
