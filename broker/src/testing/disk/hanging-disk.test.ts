import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { FakeFileSystem } from './fake-file-system.ts'
import { FaultyFileSystem } from './faulty-file-system.ts'

test('a hanging disk holds all syncs, then loses the unsynced bytes and reports that once for each file', async () => {
  const warnings: string[] = []
  const logger = { info: () => undefined, warn: (_fields: object, message: string) => warnings.push(message) }
  const fileSystem = new FaultyFileSystem(new FakeFileSystem(), logger)
  const files = await Promise.all(['/a', '/b', '/c', '/d'].map((path) => fileSystem.open(path, { create: true })))
  for (const file of files) {
    await file.write([Buffer.from('kept')], 0)
    await file.datasync()
  }
  fileSystem.setFaults({ hangs: true })
  for (const file of files) await file.write([Buffer.from('lost')], 4)
  let failedCount = 0
  const syncs = files.map((file) => assert.rejects(file.datasync(), { code: 'EIO' }).then(() => failedCount++))
  await nextTurn()
  assert.equal(failedCount, 0)
  fileSystem.setFaults({})
  await Promise.all(syncs)
  assert.equal(warnings.length, 1, 'the shared sync reports the error')
  for (const file of files) {
    await file.datasync()
    assert.equal((await fileSystem.readFile(file.path)).toString(), 'kept\0\0\0\0')
  }
})
