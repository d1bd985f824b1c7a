import assert from 'node:assert/strict'
import { appendFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { confStateOf } from 'raft-ts'
import { type StorageDriver, storageConformance } from 'raft-ts/testing'
import { FileStorage } from './file-storage.ts'

const MEMBERS = confStateOf([1, 2, 3])

const root = mkdtempSync(join(tmpdir(), 'raft-example-'))
after(() => rmSync(root, { recursive: true }))

function newPath(): string {
  return join(mkdtempSync(join(root, 'log-')), 'log.jsonl')
}

function open(path: string): StorageDriver<string> {
  const storage = new FileStorage<string>(path, MEMBERS)
  return {
    storage,
    write: (request) => storage.write(request),
    compactTo: (position) => storage.compact(position, 'state'),
    saveConfState: (confState, end) => storage.saveConfState(confState, end),
    reopen: () => open(path),
    close: () => {},
  }
}

const checks = storageConformance<string>({
  create: () => open(newPath()),
  payload: (base, end, term, bytes) => `${base}-${end}@${term}`.padEnd(bytes, '.'),
  equal: (a, b) => a === b,
})
for (const check of checks) test(check.name, check.run)

test('a torn last line is dropped, and any other invalid line is an error', () => {
  const path = newPath()
  new FileStorage(path, MEMBERS).saveConfState(confStateOf([1, 2]), 0)
  appendFileSync(path, '{"confState":')
  const reopened = new FileStorage(path, MEMBERS)
  assert.deepEqual(reopened.initialState().confState.voters, [1, 2])
  reopened.saveConfState(confStateOf([1]), 0)
  assert.deepEqual(new FileStorage(path, MEMBERS).initialState().confState.voters, [1])
  appendFileSync(path, '{"confState":\n')
  assert.throws(() => new FileStorage(path, MEMBERS), SyntaxError)
})
