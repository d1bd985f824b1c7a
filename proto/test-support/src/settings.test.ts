import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { FALLBACK_SEED, readDepth, readSeed, readStrict } from './settings.ts'
import { missingTool } from './skips.ts'
import { temporaryDirectory } from './temporary-directory.ts'

test('the seed is TEST_SEED, or a constant outside of a git checkout', (t) => {
  const root = temporaryDirectory(t)
  assert.equal(readSeed({ TEST_SEED: '0' }, root), 0)
  assert.equal(readSeed({ TEST_SEED: '' }, root), FALLBACK_SEED)
})

test('the default seed comes from the commit of the checkout, not from a repository around it', (t) => {
  const root = temporaryDirectory(t)
  const git = (...args: string[]) => spawnSync('git', args, { cwd: root, encoding: 'utf8' })
  if (git('init').error !== undefined) return t.skip(missingTool('git'))
  git(
    '-c',
    'user.name=test',
    '-c',
    'user.email=test@example.com',
    'commit',
    '--allow-empty',
    '--no-gpg-sign',
    '-m',
    'one',
  )
  assert.equal(readSeed({}, root).toString(16).padStart(7, '0'), git('rev-parse', 'HEAD').stdout.slice(0, 7))
  mkdirSync(join(root, 'unpacked'))
  assert.equal(readSeed({}, join(root, 'unpacked')), FALLBACK_SEED)
})

test('invalid values are rejected with the variable and its range', () => {
  for (const value of ['all', '0', '-1', '1.5', '1e3']) {
    assert.throws(() => readDepth({ TEST_DEPTH: value }), /for TEST_DEPTH: expected an integer from 1 to/)
  }
  assert.throws(() => readSeed({ TEST_SEED: String(2 ** 31) }, '.'), /for TEST_SEED/)
  assert.throws(() => readStrict({ TEST_STRICT: 'true' }), /for TEST_STRICT/)
})
