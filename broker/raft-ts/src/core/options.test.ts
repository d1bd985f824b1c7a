import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryStorage } from '../memory-storage.ts'
import { resolveOptions } from './options.ts'

const REQUIRED = { id: 1, storage: new MemoryStorage(), electionTicks: 10, heartbeatTicks: 1, random: () => 0 }

test('the deprecated options mayStand and mayForget still apply', () => {
  const options = resolveOptions({ ...REQUIRED, mayStand: () => false, mayForget: () => true })
  assert.equal(options.canCampaign(), false)
  assert.equal(options.hasUnsyncedEntries(), true)
})

test('an option takes precedence over its deprecated name', () => {
  const options = resolveOptions({
    ...REQUIRED,
    canCampaign: () => false,
    mayStand: () => true,
    hasUnsyncedEntries: () => true,
    mayForget: () => false,
  })
  assert.equal(options.canCampaign(), false)
  assert.equal(options.hasUnsyncedEntries(), true)
})
