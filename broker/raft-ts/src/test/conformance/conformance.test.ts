/** etcd/raft's 41 scripts as a test: every directive must match, except for log lines. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { runScripts, scriptsDirectory } from './score.ts'

const directory = scriptsDirectory()
const skip = directory === null ? 'RAFT_CONFORMANCE_DIR is not set' : false

test('743 of 743 directives of the conformance scripts', { skip }, () => {
  const score = runScripts(directory!)
  assert.deepEqual(score.failures, [])
  assert.equal(score.scripts, 41)
  assert.equal(score.semantic, 743)
})
