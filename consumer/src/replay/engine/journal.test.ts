import assert from 'node:assert/strict'
import { test } from 'node:test'
import { temporaryDirectory } from '@stratalog/test-support'
import { NODE_OUTPUT_FILES, type OutputFiles } from '../sinks/output-files.ts'
import { Journal, type JournalEntry, type JournalHeader } from './journal.ts'

const HEADER = { manifest: { splits: [] }, asked: {}, resolved: {}, startedAtMs: 0 } as unknown as JournalHeader
const COUNTS = { recordCount: 1, filteredCount: 0, rejectedCount: 0, missingCount: 0, readBytes: 1 }
const entry = (splitId: string): JournalEntry =>
  ({ splitId, ...COUNTS, gaps: [], file: null, rejects: null }) as unknown as JournalEntry

test('a journal appends nothing after a line torn by a full disk, and stays readable', async (t) => {
  const directory = temporaryDirectory(t)
  let isFull = false
  const files: OutputFiles = {
    ...NODE_OUTPUT_FILES,
    write(fd, bytes) {
      if (!isFull) return NODE_OUTPUT_FILES.write(fd, bytes)
      NODE_OUTPUT_FILES.write(fd, bytes.subarray(0, 5))
      throw Object.assign(new Error('ENOSPC: no space left on device, write'), { code: 'ENOSPC' })
    },
  }
  const journal = Journal.create(files, directory, HEADER)
  journal.append(entry('a'))
  isFull = true
  assert.throws(() => journal.append(entry('b')), /is full/)
  isFull = false
  assert.throws(() => journal.append(entry('c')), /is full/)
  journal.close()
  const loaded = Journal.load(files, directory)!
  assert.deepEqual(
    loaded.entries.map(({ splitId }) => splitId),
    ['a'],
  )
  loaded.journal.append(entry('b'))
  loaded.journal.close()
  const again = Journal.load(files, directory)!
  assert.equal(again.entries.length, 2)
  again.journal.close()
})
