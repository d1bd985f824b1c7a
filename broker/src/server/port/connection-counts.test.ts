import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ConnectionCounts } from './connection-counts.ts'

test('one address cannot use up all connections', () => {
  const warnings: object[] = []
  const logger = { info: () => {}, warn: (fields: object) => warnings.push(fields), error: () => {} }
  const counts = new ConnectionCounts({ connectionsMax: 5, addressConnectionsMax: 3 }, logger)
  const taken = Array.from({ length: 10 }, () => counts.add('10.0.0.1'))
  assert.deepEqual(taken.filter(Boolean).length, 3)
  assert.deepEqual(warnings[0], { address: '10.0.0.1', addressConnectionsMax: 3, refusedCount: 1 })
  assert.ok(counts.add('10.0.0.2'))
  assert.ok(counts.add('10.0.0.3'))
  assert.ok(!counts.add('10.0.0.4'), 'the total connection limit applies')
  counts.remove('10.0.0.1')
  assert.ok(counts.add('10.0.0.1'))
  // Of eight refusals the first, second, fourth and eighth are logged.
  assert.equal(warnings.length, 4)
})
