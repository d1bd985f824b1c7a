import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fileSystemConformance } from '../testing/disk/file-system-conformance.ts'
import { registerBasicStoreTests } from '../testing/disk/store-conformance.ts'
import { fileErrorCode } from './file-system.ts'
import { StoreError } from './key-value-store.ts'
import { MemoryBudget } from './memory-budget.ts'
import { MemoryFileSystem } from './memory-file-system.ts'
import { MemoryStore } from './memory-store.ts'

const MIB = 1024 * 1024

fileSystemConformance('memory', async () => {
  const fileSystem = new MemoryFileSystem(new MemoryBudget(64 * MIB))
  await fileSystem.makeDirectory('/data')
  return { fileSystem, directory: '/data', cleanUp: () => Promise.resolve() }
})

registerBasicStoreTests('memory', async () => {
  const store = new MemoryStore(new MemoryBudget(64 * MIB))
  return { store, reopen: () => Promise.resolve(store), dispose: () => Promise.resolve() }
})

test('files and rows share one memory budget, and release it when deleted', async () => {
  const room = new MemoryBudget(MIB)
  const files = new MemoryFileSystem(room)
  const store = new MemoryStore(room)
  await files.makeDirectory('/a')
  const file = await files.open('/a/log', { create: true })
  await file.write([Buffer.alloc(MIB - 100_000)], 0)
  const row = { kind: 'put' as const, key: 'k', value: Buffer.alloc(200_000) }
  await assert.rejects(store.batch([row]), (error) => error instanceof StoreError && error.retriable)
  await assert.rejects(file.write([Buffer.alloc(200_000)], MIB), (error) => fileErrorCode(error) === 'ENOSPC')
  await files.remove('/a/log')
  assert.ok((await files.space()).freeBytes < 100_000, 'an open file keeps its bytes')
  await file.close()
  assert.deepEqual(await files.space(), { freeBytes: MIB, totalBytes: MIB })
  await store.batch([row])
  await store.batch([row, { kind: 'delete', key: 'k' }])
  assert.equal((await files.space()).freeBytes, MIB)
})
