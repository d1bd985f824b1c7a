import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { temporaryDirectory } from '@stratalog/test-support'
import { readTree } from './source-tree.ts'

test('output directories are skipped by their full path, so sources in a directory of the same name are found', (t) => {
  const root = temporaryDirectory(t)
  const found = ['broker/src/generated/a.ts', 'broker/src/out/a.ts', 'broker/src/server/data-connection/a.test.ts']
  const skipped = [
    'data/a.ts',
    'bench/out/a.ts',
    'proto/generated/a.ts',
    'broker/dist/a.ts',
    'broker/node_modules/a.ts',
  ]
  for (const path of [...found, ...skipped]) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), '')
  }
  assert.deepEqual(
    readTree(['.ts'], root).map(({ path }) => path),
    found,
  )
})
