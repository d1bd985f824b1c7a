import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { JOURNAL_BLOCK_BYTES, JOURNAL_FRAME_BYTES_MAX } from '@stratalog/proto/segment-files'
import { TemporaryDirectory } from '@stratalog/test-support'
import { NodeFileSystem } from './node-file-system.ts'

test('a file that bypasses the page cache takes frames of every size up to the largest', async () => {
  using directory = new TemporaryDirectory()
  const path = directory.join('journal')
  writeFileSync(path, Buffer.alloc(2 * JOURNAL_FRAME_BYTES_MAX))
  const file = await new NodeFileSystem().open(path, { isDirect: true })
  const memory = file.allocate?.(JOURNAL_FRAME_BYTES_MAX) ?? Buffer.alloc(JOURNAL_FRAME_BYTES_MAX)
  for (const [index, sizeBytes] of [JOURNAL_BLOCK_BYTES, JOURNAL_FRAME_BYTES_MAX].entries()) {
    const frame = memory.subarray(0, sizeBytes).fill(index + 1)
    await file.write([frame], JOURNAL_BLOCK_BYTES)
    await file.datasync()
    assert.ok(
      readFileSync(path)
        .subarray(JOURNAL_BLOCK_BYTES, JOURNAL_BLOCK_BYTES + sizeBytes)
        .equals(frame),
    )
  }
  await file.close()
})
