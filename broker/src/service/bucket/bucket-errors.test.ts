import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { BrokerStatus } from '../../cluster/cluster-types.ts'
import { featureLevelError } from './bucket-errors.ts'

test('the feature level error names the brokers of an earlier release', () => {
  const { message, hint } = featureLevelError([
    { brokerId: 1, featureLevelMax: 3, report: { version: '0.3.0' } },
    { brokerId: 2, featureLevelMax: 2, report: { version: '0.2.0' } },
    { brokerId: 3, featureLevelMax: null, report: null },
  ] as BrokerStatus[])
  assert.equal(message, 'tiered storage needs feature level 3, which is not supported by broker 2 (0.2.0)')
  assert.match(hint, /release 0\.3\.0 or later, then run `stratalog cluster upgrade`/)
})
