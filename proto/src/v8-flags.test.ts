import assert from 'node:assert/strict'
import { test } from 'node:test'
import { v8Arguments } from './v8-flags.ts'

test('a flag is set only for versions of V8 that are known to have it', () => {
  const flags = {
    'scavenger-max-new-space-capacity-mb': 8,
    'external-memory-accounted-in-global-limit': true,
    turbofan: false,
  }
  const capacity = '--scavenger-max-new-space-capacity-mb=8'
  const external = '--external-memory-accounted-in-global-limit'
  assert.deepEqual(v8Arguments(flags, '11.3.244.8-node.19'), ['--no-turbofan'])
  assert.deepEqual(v8Arguments(flags, '12.4.254.21-node.27'), [capacity, '--no-turbofan'])
  assert.deepEqual(v8Arguments(flags, '13.6.233.17-node.53'), [capacity, external, '--no-turbofan'])
  assert.deepEqual(v8Arguments(flags, '14.1.146.11-node.25'), [external, '--no-turbofan'])
  assert.deepEqual(v8Arguments(flags, '99.0.1'), [])
})
