import assert from 'node:assert/strict'
import { test } from 'node:test'
import { foundingIdOf } from './founding-id.ts'
import type { MetadataRecord } from './metadata-records.ts'

const FOUNDED: MetadataRecord = {
  type: 'cluster-founded',
  clusterId: 'production',
  controllers: [{ brokerId: 1, generation: 0 }],
  featureLevel: 1,
}

function executed(commandId: string): MetadataRecord {
  return { type: 'command-executed', commandId, result: {} }
}

test('the founding id is derived from the founding command alone, identically in every release', () => {
  const foundingId = 'ba7816bf8f01cfea414140de5dae2223'
  assert.equal(foundingIdOf([FOUNDED, executed('abc')]), foundingId)
  assert.equal(foundingIdOf([executed('earlier'), FOUNDED, executed('abc'), executed('later')]), foundingId)
  assert.notEqual(foundingIdOf([FOUNDED, executed('abd')]), foundingId)
  assert.equal(foundingIdOf([executed('abc')]), null)
})
