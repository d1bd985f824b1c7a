import assert from 'node:assert/strict'
import { mkdtemp, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { temporaryDirectory } from '@stratalog/test-support'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { fileSystemConformance } from '../testing/disk/file-system-conformance.ts'
import { NodeFileSystem } from './node-file-system.ts'
import { PAUSE_MS_MIN } from './shared-sync-policy.ts'
import { SyncQueue } from './sync-queue.ts'

/** Shares every sync that may be shared. */
function sharingQueue(syncAll: () => Promise<boolean>, clock: ManualClock = new ManualClock()): SyncQueue {
  const logger = { info: () => undefined, warn: () => undefined }
  return new SyncQueue({ separateCountMax: 1, sharedCountMin: 1, syncAll, clock, logger })
}

fileSystemConformance('node', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'stratalog-fs-'))
  return { fileSystem: new NodeFileSystem(), directory, cleanUp: () => rm(directory, { recursive: true }) }
})

fileSystemConformance('node with shared syncs', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'stratalog-fs-'))
  const queue = sharingQueue(async () => true)
  const fileSystem = new NodeFileSystem({ syncs: { device: (await stat(directory)).dev, queue } })
  return { fileSystem, directory, cleanUp: () => rm(directory, { recursive: true }) }
})

test('after a failed shared sync, open files, reopened files and directories are synced separately', async (t) => {
  const directory = temporaryDirectory(t)
  const clock = new ManualClock()
  let sharedCount = 0
  const queue = sharingQueue(async () => {
    if (++sharedCount === 1) throw new Error('EIO')
    return true
  }, clock)
  const fileSystem = new NodeFileSystem({ syncs: { device: (await stat(directory)).dev, queue } })
  const create = (name: string) => fileSystem.open(join(directory, name), { create: true })
  const [first, idle, closed] = await Promise.all([create('first'), create('idle'), create('closed')])
  await closed.close()
  await first.datasync()
  await clock.advance(PAUSE_MS_MIN)
  const reopened = await create('closed')
  await Promise.all([idle.datasync(), reopened.datasync(), fileSystem.syncDirectory(directory)])
  assert.equal(sharedCount, 1)
  for (const file of [first, idle, reopened]) {
    await file.datasync()
    await file.close()
  }
  assert.equal(sharedCount, 4)
})

fileSystemConformance('fake', async () => {
  const fileSystem = new FakeFileSystem()
  await fileSystem.makeDirectory('/data')
  return { fileSystem, directory: '/data', cleanUp: () => Promise.resolve() }
})
