import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkNodeVersion } from './node-version.ts'

test('a Node that is too old gets an error that names the required version', () => {
  for (const node of ['18.20.8', '24.21.0'])
    assert.throws(() => checkNodeVersion({ node }), /Node (\S+) is too old for Stratalog: it needs Node 26/)
  for (const versions of [{ node: '26.0.0' }, { node: '24.3.0', bun: '1.5.0' }]) checkNodeVersion(versions)
})
