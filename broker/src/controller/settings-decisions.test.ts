import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StratalogError } from '@stratalog/proto'
import { REVOKED_CERTIFICATES } from '../config/revoked-certificates.ts'
import { EMPTY_IMAGE } from '../metadata/metadata-image.ts'
import { decideChangeBrokerSettings } from './settings-decisions.ts'

function decide(present: string, text: string) {
  const brokerSettings = new Map([['all' as const, new Map([[REVOKED_CERTIFICATES, present]])]])
  const command = {
    type: 'change-broker-settings',
    broker: 'all',
    set: { [REVOKED_CERTIFICATES]: text },
    unset: [],
  } as const
  return decideChangeBrokerSettings({ ...EMPTY_IMAGE, brokerSettings }, command)
}

test('the list of revocations cannot grow beyond its limit', () => {
  const entries = (first: number): string[] => Array.from({ length: 1500 }, (_, index) => `serial:${first + index}`)
  const decision = decide(entries(10_000).join(), `+${entries(20_000).join(',+')}`)
  assert.ok(decision instanceof StratalogError)
  assert.match(decision.message, /the limit is 32000/)
})
