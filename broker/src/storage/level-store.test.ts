import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { Level } from 'level'
import { MemoryStore } from '../testing/disk/memory-store.ts'
import { registerStoreTests } from '../testing/disk/store-conformance.ts'
import { StoreError } from './key-value-store.ts'
import { LevelStore, sealValue, unsealValue } from './level-store.ts'

const execFileAsync = promisify(execFile)

async function temporaryDirectory(): Promise<string> {
  return mkdtemp(join(tmpdir(), 'stratalog-store-'))
}

/**
 * Limits the size of every file of this process, in bytes; null for no limit.
 * @returns false where that is impossible.
 */
async function limitFileSize(bytes: number | null): Promise<boolean> {
  const limit = `--fsize=${bytes ?? 'unlimited'}:`
  return await execFileAsync('prlimit', ['--pid', String(process.pid), limit]).then(
    () => true,
    () => false,
  )
}

async function logBytes(path: string): Promise<number> {
  const log = (await readdir(path)).find((name) => name.endsWith('.log'))!
  return (await stat(join(path, log))).size
}

// Its default action is to end the process.
process.on('SIGXFSZ', () => undefined)

registerStoreTests('LevelStore', async () => {
  const directory = await temporaryDirectory()
  let store = await LevelStore.open(join(directory, 'store'))
  return {
    store,
    reopen: async () => {
      await store.close()
      store = await LevelStore.open(join(directory, 'store'))
      return store
    },
    failWrites: async (failing) => limitFileSize(failing ? await logBytes(join(directory, 'store')) : null),
    dispose: async () => {
      await store.close()
      await rm(directory, { recursive: true })
    },
  }
})

registerStoreTests('MemoryStore', async () => {
  const store = new MemoryStore()
  return {
    store,
    reopen: async () => store.crash(),
    failWrites: async (failing) => {
      store.shouldFail = (step) => failing && step !== 'read'
      return true
    },
    dispose: async () => undefined,
  }
})

test('reopen does not create a missing directory again', async () => {
  const directory = await temporaryDirectory()
  const path = join(directory, 'store')
  const store = await LevelStore.open(path)
  await store.batch([{ kind: 'put', key: 'k', value: Buffer.from('value') }], { sync: true })
  await rm(path, { recursive: true })
  await assert.rejects(store.reopen(), (error) => error instanceof StoreError && !error.retriable)
  assert.deepEqual(await readdir(directory), [])
  await store.close()
  await rm(directory, { recursive: true })
})

test('a store in use is rejected with STORE_LOCKED', async () => {
  const directory = await temporaryDirectory()
  const store = await LevelStore.open(join(directory, 'store'))
  await assert.rejects(LevelStore.open(join(directory, 'store')), (error) => {
    assert.ok(error instanceof StoreError)
    assert.equal(error.code, 'STORE_LOCKED')
    assert.match(error.hint, /another data directory/)
    return true
  })
  await store.close()
  await rm(directory, { recursive: true })
})

test('a path that is not a directory is rejected with STORE_OPEN_FAILED', async () => {
  const directory = await temporaryDirectory()
  await writeFile(join(directory, 'file'), 'in the way')
  await assert.rejects(LevelStore.open(join(directory, 'file')), (error) => {
    assert.ok(error instanceof StoreError)
    assert.equal(error.code, 'STORE_OPEN_FAILED')
    return true
  })
  await rm(directory, { recursive: true })
})

test('a changed value fails its checksum', async () => {
  const directory = await temporaryDirectory()
  const path = join(directory, 'store')
  const store = await LevelStore.open(path)
  await store.batch([{ kind: 'put', key: 'k', value: Buffer.from('value') }], { sync: true })
  await store.close()
  const raw = new Level<string, Buffer>(path, { valueEncoding: 'buffer' })
  const sealed = (await raw.get('k'))!
  sealed[7]! ^= 1
  await raw.put('k', sealed)
  await raw.close()
  const again = await LevelStore.open(path)
  await assert.rejects(again.get('k'), (error) => error instanceof StoreError && error.code === 'STORE_VALUE_CORRUPT')
  await again.close()
  await rm(directory, { recursive: true })
})

test('the envelope rejects every flipped bit, other keys and other versions', () => {
  const sealed = sealValue('key', Buffer.from('payload'))
  assert.equal(unsealValue('p', 'key', sealed).toString(), 'payload')
  assert.throws(() => unsealValue('p', 'other', sealed), StoreError)
  assert.throws(() => unsealValue('p', 'key', sealed.subarray(0, 3)), StoreError)
  for (let bit = 0; bit < sealed.length * 8; bit++) {
    const damaged = Buffer.from(sealed)
    damaged[bit >> 3]! ^= 1 << (bit & 7)
    assert.throws(() => unsealValue('p', 'key', damaged), StoreError)
  }
})
