import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeFileSystem } from '../testing/disk/fake-file-system.ts'
import { OpenFileCache } from './open-file-cache.ts'

const CREATE = { create: true }

async function cacheOf(openFilesMax: number): Promise<OpenFileCache> {
  const fileSystem = new FakeFileSystem()
  await fileSystem.makeDirectory('/d')
  return new OpenFileCache({ fileSystem, openFilesMax })
}

/** The handle that the cache has for a file; another one shows that the file was closed meanwhile. */
function handleOf(cache: OpenFileCache, name: string): Promise<object> {
  return cache.withFile(`/d/${name}`, async (file) => file, CREATE)
}

test('the least recently used file is closed first', async () => {
  const cache = await cacheOf(3)
  const [a, b, c] = [await handleOf(cache, 'a'), await handleOf(cache, 'b'), await handleOf(cache, 'c')]
  await handleOf(cache, 'b')
  await handleOf(cache, 'a')
  await handleOf(cache, 'd')
  assert.equal(cache.openCount, 3)
  assert.equal(await handleOf(cache, 'a'), a)
  assert.equal(await handleOf(cache, 'b'), b)
  assert.notEqual(await handleOf(cache, 'c'), c)
})

test('leased files stay open beyond the limit, until their last lease ends', async () => {
  const cache = await cacheOf(1)
  const leases = await Promise.all(['a', 'a', 'b', 'c'].map((name) => cache.acquire(`/d/${name}`, CREATE)))
  const counts = leases.map((lease) => {
    lease.release()
    return cache.openCount
  })
  assert.deepEqual(counts, [3, 2, 1, 1])
})

test('forgetting a file, or failing to open one, preserves the LRU order of the others', async () => {
  const cache = await cacheOf(3)
  const [a, , c] = [await handleOf(cache, 'a'), await handleOf(cache, 'b'), await handleOf(cache, 'c')]
  cache.invalidate('/d/b')
  await assert.rejects(cache.acquire('/d/missing'), { code: 'ENOENT' })
  const leased = await cache.acquire('/d/a')
  cache.invalidate('/d/a')
  assert.notEqual(await handleOf(cache, 'a'), a)
  leased.release()
  assert.equal(await handleOf(cache, 'c'), c)
  assert.equal(cache.openCount, 2)
  cache.closeIdle()
  assert.equal(cache.openCount, 0)
})

test('a file that is already open is leased synchronously, and stays open during that lease', async () => {
  const cache = await cacheOf(1)
  const opening = handleOf(cache, 'a')
  assert.equal(cache.acquireIfOpen('/d/a'), null)
  const a = await opening
  const lease = cache.acquireIfOpen('/d/a')!
  assert.equal(lease.file, a)
  await handleOf(cache, 'b')
  assert.equal(await handleOf(cache, 'a'), a)
  lease.release()
  await handleOf(cache, 'b')
  assert.equal(cache.acquireIfOpen('/d/a'), null)
})
