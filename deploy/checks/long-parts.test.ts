import assert from 'node:assert/strict'
import { test } from 'node:test'
import { resolveParts, seedRanges } from './long-parts.ts'
import { readTestFiles } from './tidy/source-tree.ts'

test('every part of test:long has a unique name and names existing test files', () => {
  const names = resolveParts(readTestFiles()).map(({ name }) => name)
  assert.equal(new Set(names).size, names.length)
})

test('a seeded or long test that no part names runs in the last part', () => {
  const files = [
    { path: 'a/named.test.ts', text: 'fixedSeeds(3)' },
    { path: 'a/seeded.test.ts', text: 'fixedSeeds(3)' },
    { path: 'a/slow.long.test.ts', text: '' },
    { path: 'a/plain.test.ts', text: '' },
  ]
  const parts = resolveParts(files, [{ name: 'one', depth: 9, files: ['named'] }])
  assert.deepEqual(
    parts.map((part) => 'files' in part && part.files),
    [['a/named.test.ts'], ['a/seeded.test.ts', 'a/slow.long.test.ts']],
  )
  assert.throws(
    () => resolveParts(files, [{ name: 'one', depth: 9, files: ['moved'] }]),
    /no test file matches "moved"/,
  )
})

test('seed ranges cover each seed once', () => {
  assert.deepEqual(seedRanges(10, 1000, 2), ['10..509', '510..1009'])
  assert.deepEqual(seedRanges(0, 5, 4), ['0..1', '2..3', '4..4'])
  assert.deepEqual(seedRanges(7, 1, 2), ['7..7'])
})
