/** A full disk, as clients and operators meet it: on one that is real, and on one in memory. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { FakeFileSystem } from '../../testing/disk/fake-file-system.ts'
import { smallDiskSkipReason, spawnWithSmallDisks } from '../../testing/disk/small-disk.ts'
import { startTestBroker } from '../../testing/test-broker.ts'
import { runFullDiskScenario } from './full-disk-scenario.ts'

const EXTENSION = import.meta.filename.slice(-3)
const DISK_BYTES = 24 * 1024 * 1024

test('on a real full disk, writes are rejected, all else continues, and every way to free space works', async (t) => {
  const reason = smallDiskSkipReason()
  if (reason !== null) {
    t.skip(`no small disk can be mounted here: ${reason}`)
    return
  }
  const conditions = EXTENSION === '.ts' ? ['--conditions=typescript-source'] : []
  const worker = join(import.meta.dirname, `full-disk-worker${EXTENSION}`)
  const child = spawnWithSmallDisks([...conditions, worker], { stdio: 'pipe' })
  const said = text(child.stderr!)
  const [status] = await once(child, 'exit')
  assert.equal(status, 0, await said)
})

test('the same on an in-memory disk', async () => {
  const fileSystem = new FakeFileSystem()
  fileSystem.resizeDisk(DISK_BYTES)
  await using broker = await startTestBroker({ dependencies: { fileSystem } })
  await runFullDiskScenario(broker, DISK_BYTES)
})
