import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { FaultyFileSystem } from '../testing/disk/faulty-file-system.ts'
import { fileSystemConformance } from '../testing/disk/file-system-conformance.ts'
import type { FileSystem } from './file-system.ts'
import { RetryingFileSystem } from './retrying-file-system.ts'

function retrying(
  fileSystem: FileSystem,
  releases: string[] = [],
  shortages: (string | null)[] = [],
): RetryingFileSystem {
  return new RetryingFileSystem({
    fileSystem,
    clock: { schedule: (_delayMs, task) => setImmediate(task) },
    closeUnusedFiles: () => releases.push('release'),
    onShortage: (shortage) => shortages.push(shortage),
  })
}

fileSystemConformance('RetryingFileSystem', async () => {
  const fake = new FakeFileSystem()
  await fake.makeDirectory('/data')
  return { fileSystem: retrying(fake), directory: '/data', cleanUp: () => Promise.resolve() }
})

test('when file handles run out, idle files are closed and calls wait until handles are available', async () => {
  const faulty = new FaultyFileSystem(new FakeFileSystem())
  const releases: string[] = []
  const shortages: (string | null)[] = []
  const fileSystem = retrying(faulty, releases, shortages)
  await fileSystem.writeFileAtomic('/a', Buffer.from('sound'))
  faulty.setFaults({ hasNoHandles: true })
  const calls = Promise.all([
    fileSystem.readFile('/a'),
    fileSystem.open('/a'),
    fileSystem.writeFileAtomic('/b', Buffer.from('later')),
  ])
  while (releases.length < 10) await new Promise(setImmediate)
  assert.deepEqual(shortages, ['files'])
  faulty.setFaults({})
  const [bytes, file] = await calls
  assert.equal(bytes.toString(), 'sound')
  await file.close()
  assert.equal((await fileSystem.readFile('/b')).toString(), 'later')
  assert.deepEqual(shortages, ['files', null])
})

test('a failed sync is not retried, even if its error is a lack of memory', async () => {
  const fake = new FakeFileSystem()
  fake.failNextDatasync('ENOMEM')
  await assert.rejects(retrying(fake).writeFileAtomic('/a', Buffer.from('x')), { code: 'ENOMEM' })
})

test('other errors are not retried, and none is after close', async () => {
  const faulty = new FaultyFileSystem(new FakeFileSystem())
  const fileSystem = retrying(faulty)
  await assert.rejects(fileSystem.readFile('/missing'), { code: 'ENOENT' })
  faulty.setFaults({ isFull: true })
  await assert.rejects(fileSystem.writeFileAtomic('/a', Buffer.from('x')), { code: 'ENOSPC' })
  faulty.setFaults({ hasNoHandles: true })
  const waiting = assert.rejects(fileSystem.open('/a'), { code: 'EMFILE' })
  await new Promise(setImmediate)
  fileSystem.close()
  await waiting
})
