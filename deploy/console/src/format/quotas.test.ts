import assert from 'node:assert/strict'
import { test } from 'node:test'
import { entityOptions, parseQuotaValue, quotaOwner } from './quotas.ts'

test('a null name is the default entity, and an absent one is not part of the entity', () => {
  const quota = { user: 'shop', clientId: null, key: 'producer_byte_rate', value: 1 }
  assert.equal(quotaOwner(quota), 'user shop, every other client')
  assert.deepEqual(entityOptions(quota), ['--user', 'shop', '--client-defaults'])
})

test('only byte rates take a unit, and text that is not a number is rejected', () => {
  assert.equal(parseQuotaValue('producer_byte_rate', ' 1.5 MiB'), 1_572_864)
  assert.equal(parseQuotaValue('controller_mutation_rate', '0.5'), 0.5)
  assert.equal(parseQuotaValue('controller_mutation_rate', '1 MiB'), null)
  for (const text of ['', 'fast', '10 MB', '1,5', '-1', '0x10', '9'.repeat(400)]) {
    assert.equal(parseQuotaValue('producer_byte_rate', text), null, text)
  }
})
