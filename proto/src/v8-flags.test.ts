import assert from 'node:assert/strict'
import { test } from 'node:test'
import { v8Arguments } from './v8-flags.ts'

test('a flag is set only for versions of V8 that are known to have it', () => {
  const flags = { 'heap-growing-percent': 8, maglev: true, turbofan: false }
  assert.deepEqual(v8Arguments(flags, '14.6.202.34-node.59'), ['--heap-growing-percent=8', '--maglev', '--no-turbofan'])
  assert.deepEqual(v8Arguments(flags, '99.0.1'), [])
})
