/** The conformance suite for key-value stores, run against the real and the fake implementations. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type KeyValueStore, keysWithPrefix, StoreError } from '../../storage/key-value-store.ts'

/** A store under test. `reopen` closes the store and opens a new instance on the same data. */
export interface StoreUnderTest {
  readonly store: KeyValueStore
  reopen(): Promise<KeyValueStore>
  /**
   * Turns write failures, as on a full disk, on or off. Returns false if this machine cannot inject them. Omit this
   * method for a store whose writes block instead of failing.
   */
  failWrites?(failing: boolean): Promise<boolean>
  dispose(): Promise<void>
}

async function rowsOf(store: KeyValueStore, prefix: string): Promise<[string, string][]> {
  const rows: [string, string][] = []
  for await (const [key, value] of store.iterate(keysWithPrefix(prefix))) rows.push([key, value.toString()])
  return rows
}

const put = (key: string, value: string) => ({ kind: 'put' as const, key, value: Buffer.from(value) })

/** Registers the suite. */
export function registerStoreTests(name: string, open: () => Promise<StoreUnderTest>): void {
  registerBasicStoreTests(name, open)
  registerWriteFailureTests(name, open)
}

/** Registers the tests that apply to every store, including one whose writes wait instead of failing. */
export function registerBasicStoreTests(name: string, open: () => Promise<StoreUnderTest>): void {
  test(`${name}: values can be read back; missing ones are null`, async () => {
    const { store, dispose } = await open()
    await store.batch([put('a/1', 'one'), put('a/2', '')], { sync: true })
    assert.equal((await store.get('a/1'))?.toString(), 'one')
    assert.equal((await store.get('a/2'))?.length, 0)
    assert.equal(await store.get('a/3'), null)
    await dispose()
  })

  test(`${name}: a batch applies in order; iteration is sorted and keeps to its range`, async () => {
    const { store, dispose } = await open()
    await store.batch(
      [put('b/2', 'x'), put('a/9', 'x'), put('b/1', 'y'), { kind: 'delete', key: 'b/2' }, put('c/1', 'z')],
      {
        sync: false,
      },
    )
    await store.batch([put('b/3', '3')], { sync: true })
    assert.deepEqual(await rowsOf(store, 'b/'), [
      ['b/1', 'y'],
      ['b/3', '3'],
    ])
    await dispose()
  })

  test(`${name}: synced values survive reopening`, async () => {
    const { store, reopen, dispose } = await open()
    await store.batch(
      Array.from({ length: 2500 }, (_, i) => put(`k/${String(i).padStart(5, '0')}`, String(i))),
      { sync: true },
    )
    const reopened = await reopen()
    const rows = await rowsOf(reopened, 'k/')
    assert.equal(rows.length, 2500)
    assert.deepEqual(rows[2499], ['k/02499', '2499'])
    await dispose()
  })
}

function registerWriteFailureTests(name: string, open: () => Promise<StoreUnderTest>): void {
  test(`${name}: after a failed write and a reopen, acknowledged writes survive the next start`, async (t) => {
    const { store, reopen, failWrites, dispose } = await open()
    await store.batch([put('k/before', '1')], { sync: true })
    await store.batch([put('k/unsynced', '1')], { sync: false })
    if (failWrites === undefined || !(await failWrites(true))) {
      await dispose()
      t.skip('writes cannot be made to fail here')
      return
    }
    await assert.rejects(store.batch([put('k/failed', 'x'.repeat(300))], { sync: true }), isRetriable)
    await assert.rejects(store.reopen(), isRetriable)
    assert.equal((await store.get('k/before'))?.toString(), '1', 'existing values can be read on a full disk')
    await failWrites(false)
    const visited: string[] = []
    for await (const [key] of store.iterate(keysWithPrefix('k/'))) {
      if (visited.length === 0) await store.reopen()
      visited.push(key)
    }
    assert.deepEqual(visited.slice(0, 1), ['k/before'])
    for (let i = 0; i < 20; i++) await store.batch([put(`k/after${i}`, 'x'.repeat(300))], { sync: true })
    const kept = new Map(await rowsOf(await reopen(), 'k/'))
    assert.deepEqual(
      ['k/before', 'k/unsynced', ...Array.from({ length: 20 }, (_, i) => `k/after${i}`)].filter(
        (key) => !kept.has(key),
      ),
      [],
    )
    await dispose()
  })
}

function isRetriable(error: unknown): boolean {
  return error instanceof StoreError && error.retriable
}
