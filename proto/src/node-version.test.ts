import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkNodeVersion } from './node-version.ts'

test('a Node that is too old gets an error that names the required version', () => {
  for (const version of ['16.20.2', '18.20.8', '20.11.1']) {
    assert.throws(() => checkNodeVersion(version), /Node (\S+) is too old for Stratalog: it needs Node 20\.12/)
  }
  for (const version of ['20.12.0', '22.0.0', '24.1.0']) checkNodeVersion(version)
})
