import assert from 'node:assert/strict'
import { chmodSync, chownSync, mkdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { temporaryDirectory } from '@stratalog/test-support'
import { restrictDirectory } from './private-directory.ts'

const WITH_MODES = { skip: process.platform === 'win32' && 'no modes' }
const AS_ROOT = { skip: process.getuid?.() !== 0 && 'needs root to change the owner' }
const NOBODY = 65_534

function modeOf(path: string): string {
  return (statSync(path).mode & 0o7777).toString(8)
}

/** A directory with the entries `topics` and `journal`, as a umask of 022 leaves them. */
function filled(t: TestContext, mode: number): { path: string; modes: () => string[] } {
  const path = temporaryDirectory(t)
  const [topics, journal] = [join(path, 'topics'), join(path, 'journal')]
  mkdirSync(topics)
  writeFileSync(journal, '')
  chownSync(path, process.geteuid!(), process.getegid!())
  chmodSync(topics, 0o755)
  chmodSync(journal, 0o644)
  chmodSync(path, mode)
  return { path, modes: () => [path, topics, journal].map(modeOf) }
}

test('the group keeps only access that was granted on purpose, and entries stay as they are', WITH_MODES, async (t) => {
  const cases = { 755: '700', 711: '700', 750: '750', 751: '750', 775: '770', 777: '770', 2755: '2750', 2770: '2770' }
  for (const [before, after] of Object.entries(cases)) {
    const { path, modes } = filled(t, Number.parseInt(before, 8))
    assert.deepEqual(await restrictDirectory(path), [])
    assert.deepEqual(modes(), [after, '755', '644'], before)
  }
})

test('a directory that was given to another group stays readable for it', AS_ROOT, async (t) => {
  const { path } = filled(t, 0o755)
  chownSync(path, 0, NOBODY)
  await restrictDirectory(path)
  assert.equal(modeOf(path), '750')
})

test('a sticky directory, or one with foreign entries, has its own entries restricted', WITH_MODES, async (t) => {
  const sticky = filled(t, 0o1777)
  assert.deepEqual(await restrictDirectory(sticky.path), [])
  assert.deepEqual(sticky.modes(), ['1777', '750', '640'])
  const shared = filled(t, 0o755)
  assert.deepEqual(await restrictDirectory(shared.path, (name) => name === 'topics'), [])
  assert.deepEqual(shared.modes(), ['755', '750', '644'])
})

test('the target of a link is restricted too', WITH_MODES, async (t) => {
  const [{ path }, otherDisk] = [filled(t, 0o755), filled(t, 0o755)]
  symlinkSync(otherDisk.path, join(path, 'key-index'))
  symlinkSync(join(path, 'missing'), join(path, 'broken'))
  assert.deepEqual(await restrictDirectory(path), [])
  assert.equal(modeOf(otherDisk.path), '750')
})
