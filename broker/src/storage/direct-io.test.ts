import assert from 'node:assert/strict'
import {
  constants,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { JOURNAL_BLOCK_BYTES, JOURNAL_FRAME_BYTES_MAX } from '@stratalog/proto/segment-files'
import { TemporaryDirectory } from '@stratalog/test-support'
import { isKnownFileSystem, isOnKnownFileSystem } from './known-file-systems.ts'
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

/** Opens a file below `parent` for direct I/O, and tells how its writes become durable. */
async function durabilityIn(t: TestContext, parent: string): Promise<{ hasSyncFlag: boolean; callsSync: boolean }> {
  const directory = realpathSync(mkdtempSync(join(parent, 'stratalog-test-')))
  t.after(() => rmSync(directory, { recursive: true }))
  const path = join(directory, 'journal')
  writeFileSync(path, Buffer.alloc(JOURNAL_BLOCK_BYTES))
  const file = await new NodeFileSystem().open(path, { isDirect: true })
  const descriptor = readdirSync('/proc/self/fd').find(
    (name) => existsSync(`/proc/self/fd/${name}`) && readlinkSync(`/proc/self/fd/${name}`) === path,
  )
  const flags = /^flags:\s+(\d+)$/m.exec(readFileSync(`/proc/self/fdinfo/${descriptor}`, 'utf8'))![1]!
  await file.close()
  // Only a real `fdatasync` notices that the descriptor is closed.
  const callsSync = await file.datasync().then(
    () => false,
    () => true,
  )
  return { hasSyncFlag: (Number.parseInt(flags, 8) & constants.O_DSYNC) !== 0, callsSync }
}

test('on ext4 and XFS, a direct write needs no separate sync', {
  skip: !isOnKnownFileSystem(tmpdir()) && 'needs ext4 or XFS',
}, async (t) => {
  assert.deepEqual(await durabilityIn(t, tmpdir()), { hasSyncFlag: true, callsSync: false })
})

test('on another file system, a sync follows a direct write', {
  skip: process.platform !== 'linux' && 'needs the tmpfs of Linux',
}, async (t) => {
  assert.deepEqual(await durabilityIn(t, '/dev/shm'), { hasSyncFlag: false, callsSync: true })
})

test('only ext4 and XFS on a block device are known', () => {
  const [ext4, xfs, fuse, nfs, overlay] = [0xef53, 0x58465342, 0x65735546, 0x6969, 0x794c7630]
  const [nvme, anonymous, highAnonymous] = [0x10301, 0x2f, 0x100012]
  for (const type of [ext4, xfs]) {
    assert.ok(isKnownFileSystem(type, nvme))
    assert.ok(!isKnownFileSystem(type, anonymous) && !isKnownFileSystem(type, highAnonymous))
  }
  for (const type of [fuse, nfs, overlay, 0]) assert.ok(!isKnownFileSystem(type, nvme))
})
