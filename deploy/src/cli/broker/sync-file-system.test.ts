import assert from 'node:assert/strict'
import { open, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { syncFileSystem } from './sync-file-system.ts'

test('the file system of an open file is synced, and a bad descriptor is an error', {
  skip: process.platform !== 'linux' && 'needs syncfs',
}, async () => {
  const path = join(tmpdir(), `stratalog-sync-${process.pid}`)
  await writeFile(path, 'x')
  const file = await open(path)
  try {
    assert.equal(await syncFileSystem(file.fd), true)
  } finally {
    await file.close()
    await rm(path)
  }
  await assert.rejects(syncFileSystem(-1), { code: 'EIO' })
})
