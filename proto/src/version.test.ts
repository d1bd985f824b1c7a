import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { VERSION } from './version.ts'

test('the version is that of every package', () => {
  for (const directory of ['proto', 'proto/client', 'producer', 'consumer', 'broker', 'deploy']) {
    const manifest = JSON.parse(readFileSync(new URL(`../../${directory}/package.json`, import.meta.url), 'utf8'))
    assert.equal(manifest.version, VERSION, directory)
  }
})
