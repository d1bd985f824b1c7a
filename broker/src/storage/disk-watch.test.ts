/** What the watch sees of a file system's operations. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { DiskWatch, watchedFileSystem } from './disk-watch.ts'

const IDLE = { oldestTicks: 0, oldestReadTicks: 0, hasFailed: false, spaceError: null, readError: null }

async function openWatched() {
  const [disk, watch] = [new FakeFileSystem(), new DiskWatch()]
  const fileSystem = watchedFileSystem(disk, watch)
  return { disk, watch, fileSystem, file: await fileSystem.open('/a', { create: true }) }
}

test('the age is that of the oldest operation, however many later ones complete', async () => {
  const { disk, watch, file } = await openWatched()
  const resume = disk.holdSyncs()
  const synced = file.datasync()
  for (const oldestTicks of [1, 2, 3]) {
    await file.write([Buffer.alloc(1)], 0)
    assert.deepEqual(watch.tick(), { ...IDLE, oldestTicks })
  }
  resume()
  await synced
  assert.deepEqual(watch.tick(), IDLE)
})

test('the sync of a very large write may take any time', async () => {
  const { disk, watch, file } = await openWatched()
  await file.write([Buffer.alloc(33 * 1024 * 1024)], 0)
  disk.holdSyncs()
  void file.datasync()
  await turn()
  assert.deepEqual(watch.tick(), IDLE)
})

test('reads are tracked apart from writes', async () => {
  const watch = new DiskWatch()
  const { promise, reject } = Promise.withResolvers<number>()
  const read = watch.watchRead(promise)
  assert.deepEqual(watch.tick(), { ...IDLE, oldestReadTicks: 1 })
  reject(Object.assign(new Error('EIO: read'), { code: 'EIO' }))
  await assert.rejects(read)
  assert.deepEqual(watch.tick(), { ...IDLE, readError: 'EIO: read' })
  assert.deepEqual(watch.tick(), IDLE)
})

test('errors are reported once, and a missing file is none', async () => {
  const { disk, watch, fileSystem, file } = await openWatched()
  await assert.rejects(fileSystem.open('/missing'))
  assert.deepEqual(watch.tick(), IDLE)
  disk.diskFullAfterBytes(0)
  assert.throws(() => file.writeSync([Buffer.alloc(1)], 0))
  assert.deepEqual(watch.tick(), { ...IDLE, hasFailed: true, spaceError: "ENOSPC: write '/a'" })
  disk.failNextDatasync()
  await assert.rejects(file.datasync())
  assert.deepEqual(watch.tick(), { ...IDLE, hasFailed: true })
  assert.deepEqual(watch.tick(), IDLE)
})
