/** The rules of the section "Public API" in CONTRIBUTING.md. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { test } from 'node:test'
import { readLayers } from '../tidy/layers.ts'
import { ROOT } from '../tidy/source-tree.ts'

interface Manifest {
  readonly name: string
  readonly exports?: Readonly<Record<string, string | { readonly 'typescript-source': string }>>
}

const RELEASED_NAMES = 'deploy/src/test/compat/testdata/api/library.txt'
/** The public entry points besides those of the root package. */
const RAFT_ENTRIES = ['raft-ts', 'raft-ts/testing']

function read(path: string): string {
  return readFileSync(join(ROOT, path), 'utf8')
}

test('every entry point lists its exports by name, except generated ones', () => {
  const directories = Object.keys(readLayers().packages).filter((directory) => !directory.endsWith('test-support'))
  const sources = directories.flatMap((directory) => {
    const { exports = {} } = JSON.parse(read(`${directory}/package.json`)) as Manifest
    const targets = Object.values(exports).filter((target) => typeof target === 'object')
    return targets.map((target) => posix.join(directory, target['typescript-source']))
  })
  assert.ok(sources.includes('deploy/src/exports/producer.ts'))
  const withStar = sources.filter((source) => /^export (type )?\*(?! from '\.\/generated\/)/m.test(read(source)))
  assert.deepEqual(withStar, [])
})

test('the baseline has no names of internal entry points', () => {
  const { name, exports = {} } = JSON.parse(read('package.json')) as Manifest
  const publicEntries = new Set([...Object.keys(exports).map((entry) => posix.join(name, entry)), ...RAFT_ENTRIES])
  const lines = read(RELEASED_NAMES).trimEnd().split('\n')
  const internal = lines.filter((line) => !publicEntries.has(line.split(' ')[0]!))
  assert.deepEqual(internal, [])
})
