/** What is specific to files. conformance.test.ts covers the requests. */
import assert from 'node:assert/strict'
import { chmodSync, linkSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { temporaryDirectory } from '@stratalog/test-support'
import { DirectoryStore } from './directory-store.ts'

test('a PUT replaces the file, so a hard link keeps the old bytes', async (t) => {
  const root = temporaryDirectory(t)
  const store = new DirectoryStore(root)
  await store.put('key', Buffer.from('old'))
  linkSync(join(root, 'key'), join(root, 'link'))
  await store.put('key', Buffer.from('new'))
  assert.equal(readFileSync(join(root, 'link'), 'utf8'), 'old')
})

test('a DELETE removes directories that become empty, but not the root', async (t) => {
  const root = join(temporaryDirectory(t), 'root')
  const store = new DirectoryStore(root)
  await store.put('a/b/key', Buffer.alloc(1))
  await store.delete('a/b/key')
  assert.deepEqual(readdirSync(root), [])
})

test('a PUT succeeds while a DELETE removes its directory', async (t) => {
  const store = new DirectoryStore(temporaryDirectory(t))
  const churn = async (key: string): Promise<void> => {
    for (let count = 0; count < 15; count++) {
      await store.put(key, Buffer.alloc(0))
      await store.delete(key)
    }
  }
  await Promise.all(['a/b/1', 'a/b/2', 'a/c/1', 'a/c/2'].map(churn))
})

test('a private store is readable only by its owner', {
  skip: process.platform === 'win32' && 'no modes',
}, async (t) => {
  const root = join(temporaryDirectory(t), 'root')
  await new DirectoryStore(root, { isPrivate: true }).put('a/key', Buffer.alloc(1))
  const modes = ['', 'a', 'a/key'].map((path) => statSync(join(root, path)).mode & 0o777)
  assert.deepEqual(modes, [0o700, 0o700, 0o600])
})

test('other users cannot read a root that was missing or empty, nor what is added to a shared one', {
  skip: process.platform === 'win32' && 'no modes',
}, async (t) => {
  const parent = temporaryDirectory(t)
  const roots = ['missing', 'empty', 'shared'].map((name) => join(parent, name))
  for (const root of roots.slice(1)) {
    mkdirSync(root)
    chmodSync(root, 0o755)
  }
  writeFileSync(join(parent, 'shared', 'photo.jpg'), 'cat')
  await Promise.all(
    roots.flatMap((root) => ['a/key', 'key'].map((key) => new DirectoryStore(root).put(key, Buffer.alloc(1)))),
  )
  const paths = ['missing', 'empty', 'shared', 'shared/a', 'shared/key']
  assert.deepEqual(
    paths.filter((path) => (statSync(join(parent, path)).mode & 0o007) !== 0),
    ['shared'],
  )
})

test('a root that is a file is an error, not an empty store', async (t) => {
  const root = join(temporaryDirectory(t), 'file')
  writeFileSync(root, '')
  const store = new DirectoryStore(root)
  const expected = { code: 'BUCKET_REQUEST_REJECTED', hint: /mounted and writable/ }
  await assert.rejects(store.put('key', Buffer.alloc(1)), expected)
  await assert.rejects(store.get('key'), expected)
  await assert.rejects(store.list(''), expected)
})
