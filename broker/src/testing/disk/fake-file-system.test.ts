/** Tests how the fake disk reports write-back errors to shared and separate syncs. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { PAUSE_MS_MIN } from '../../storage/shared-sync-policy.ts'
import { FakeFileSystem } from './fake-file-system.ts'

/** Two files with unsynced bytes, on a disk that shares every sync. */
async function open() {
  const fileSystem = new FakeFileSystem()
  const clock = new ManualClock()
  const warnings: string[] = []
  const logger = { info: () => undefined, warn: (_fields: object, message: string) => warnings.push(message) }
  fileSystem.shareSyncs({ separateCountMax: 1, sharedCountMin: 1, clock, logger })
  const a = await fileSystem.open('/a', { create: true })
  const b = await fileSystem.open('/b', { create: true })
  for (const file of [a, b]) await file.write([Buffer.from('data')], 0)
  return { fileSystem, clock, warnings, a, b }
}

test('after a shared sync that failed, each file that lost bytes by it fails its next sync, once', async () => {
  const { fileSystem, clock, a, b } = await open()
  fileSystem.failNextDatasync()
  await assert.rejects(a.datasync(), { code: 'EIO' })
  await clock.advance(PAUSE_MS_MIN)
  await assert.rejects(b.datasync(), { code: 'EIO' })
  await b.datasync()
  assert.equal(fileSystem.inode('/b')?.durable.length, 0)
})

test('a failed write-back is reported by one shared sync, and by the affected files only', async () => {
  const { fileSystem, clock, warnings, a, b } = await open()
  fileSystem.failWriteBack((path) => path === '/b')
  await a.datasync()
  await clock.advance(PAUSE_MS_MIN)
  await a.datasync()
  assert.equal(warnings.length, 1)
  await assert.rejects(b.datasync(), { code: 'EIO' })
  assert.equal(fileSystem.inode('/a')?.durable.toString(), 'data')
  assert.equal(fileSystem.inode('/b')?.durable.length, 0)
  assert.equal(fileSystem.contentOf('/b').toString(), 'data')
})
