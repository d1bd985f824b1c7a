/** Rounds and sweeps against a store in memory: what the bucket holds after failures, elections and retention. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isStratalogError, StratalogError } from '@stratalog/proto'
import { readHistory } from '../format/history-reader.ts'
import { walkObjects } from '../format/history-walk.ts'
import { manifestKey } from '../format/keys.ts'
import { isPage } from '../format/manifest.ts'
import { decodeManifest, encodeManifest } from '../format/manifest-codec.ts'
import { withOrigin } from '../format/origin.ts'
import { stampOf } from '../format/stamp.ts'
import { readCurrentManifest, readPage } from '../format/verified-reads.ts'
import type { GetOptions, ObjectStore } from '../store/object-store.ts'
import { FakeLeader, KEEP_ALL } from '../testing/fake-leader.ts'
import { MemoryStore } from '../testing/memory-store.ts'

const DELAY_MS = 1000

class TestStore extends MemoryStore {
  /** Decides whether a request fails. A failed PUT is kept in `latePuts`. */
  fails: (kind: 'put' | 'get', key: string) => boolean = () => false
  readonly latePuts: (() => Promise<void>)[] = []
  readonly #written = new Map<string, Buffer>()

  override async put(key: string, body: Buffer): Promise<void> {
    assert.deepEqual(this.#written.get(key) ?? body, body, `${key} is written with two contents`)
    this.#written.set(key, body)
    if (!this.fails('put', key)) return await super.put(key, body)
    this.latePuts.push(() => super.put(key, body))
    throw new StratalogError('BUCKET_UNAVAILABLE')
  }

  override async get(key: string, options?: GetOptions): Promise<Buffer> {
    if (this.fails('get', key)) throw new StratalogError('BUCKET_REQUEST_REJECTED')
    return await super.get(key, options)
  }
}

function setUp(): { store: TestStore; leader: FakeLeader } {
  const store = new TestStore({ nowMs: () => leader.nowMs, pageKeysMax: 7 })
  const leader: FakeLeader = new FakeLeader(store)
  return { store, leader }
}

async function storedBytes(store: ObjectStore): Promise<Buffer> {
  const manifest = (await readCurrentManifest(store))!
  const pieces: Buffer[] = []
  for await (const piece of readHistory(store, manifest, {
    fromOffset: 0,
    endOffset: manifest.endOffset,
    prefetchBytes: 0,
  })) {
    if (piece.kind === 'lost') throw piece.error
    pieces.push(piece.bytes)
  }
  return Buffer.concat(pieces)
}

/** Sweeps once per delay until nothing is left to sweep. Returns the number of sweeps. */
async function sweepUntilClean(leader: FakeLeader, policy = KEEP_ALL): Promise<number> {
  let count = 0
  for (; leader.pointer!.sweepFromMs !== null; count++) {
    assert.ok(count < 5, 'the sweeps do not end')
    leader.nowMs += DELAY_MS
    const { manifest } = await leader.upload(policy, true)
    leader.pointer = (await leader.writer.sweep(manifest, DELAY_MS)).pointer
  }
  return count
}

async function assertOnlyNamedKeys(store: MemoryStore): Promise<void> {
  const manifest = (await readCurrentManifest(store))!
  const named = new Set([manifest.stamp, manifest.mark.stamp].map((stamp) => `manifests/${stamp}.json`))
  const loadPage: Parameters<typeof walkObjects>[1] = (page) => {
    named.add(page.key)
    return readPage(store, page)
  }
  let bytes = 0
  for await (const object of walkObjects(manifest, loadPage)) {
    named.add(object.key)
    bytes += object.bytes
  }
  assert.deepEqual([...store.objects.keys()].sort(), [...named].sort())
  assert.equal(manifest.bytes, bytes)
}

test('the bucket has every batch once, in a manifest whose size grows only with the depth of its pages', async () => {
  const { store, leader } = setUp()
  for (let round = 0; round < 30; round++) {
    leader.append(1 + ((round * 7) % 40))
    if (round % 4 === 3) leader.elect()
    const { manifest } = await leader.upload()
    assert.ok(manifest.entries.length <= 4 * 4)
  }
  assert.deepEqual(await storedBytes(store), Buffer.concat(leader.batches))
  assert.ok((await readCurrentManifest(store))!.entries.some((entry) => isPage(entry) && entry.level >= 3))
})

test('a slow partition replaces its small last object, and two sweeps remove the replaced ones', async () => {
  const { store, leader } = setUp()
  for (let round = 0; round < 6; round++) {
    leader.append(1)
    await leader.upload()
  }
  assert.equal(leader.pointer!.objectCount, 2)
  assert.equal(await sweepUntilClean(leader), 2)
  await assertOnlyNamedKeys(store)
  assert.deepEqual(await storedBytes(store), Buffer.concat(leader.batches))
})

test('an unchanged history causes no PUT', async () => {
  const { store, leader } = setUp()
  leader.append(3)
  await leader.upload()
  store.fails = (kind) => kind === 'put'
  await leader.upload()
})

test('a round that fails at any request, and whose PUT lands later, changes nothing', async () => {
  for (let failing = 0; ; failing++) {
    const { store, leader } = setUp()
    leader.append(20)
    await leader.upload()
    leader.append(20)
    let count = 0
    store.fails = () => count++ === failing
    const hasFailed = await leader.upload().then(
      () => false,
      () => true,
    )
    if (!hasFailed) return assert.ok(failing > 8)
    store.fails = () => false
    leader.append(3)
    if (failing % 2 === 0) leader.elect()
    await leader.upload()
    for (const land of store.latePuts) await land()
    assert.deepEqual(await storedBytes(store), Buffer.concat(leader.batches))
    await sweepUntilClean(leader)
    await assertOnlyNamedKeys(store)
  }
})

test('a leader that resumes after two sweeps of its successor harms nothing', async () => {
  const { store, leader } = setUp()
  const deposed = new FakeLeader(store)
  for (const each of [leader, deposed]) each.append(9)
  leader.pointer = (await deposed.upload()).pointer
  deposed.append(9)
  deposed.isLeading = false
  leader.append(9)
  leader.elect()
  leader.append(30)
  await leader.upload()
  await sweepUntilClean(leader)
  await assert.rejects(deposed.upload())
  await assert.rejects(deposed.upload())
  assert.deepEqual(await storedBytes(store), Buffer.concat(leader.batches))
})

test('sweeps end although every one has another leader', async () => {
  const { store, leader } = setUp()
  for (let round = 0; round < 3; round++) {
    leader.append(1)
    await leader.upload()
  }
  for (let count = 0; leader.pointer!.sweepFromMs !== null; count++) {
    assert.ok(count < 3)
    leader.leaderEpoch++
    leader.nowMs += DELAY_MS
    const { manifest } = await leader.upload(KEEP_ALL, true)
    leader.pointer = (await leader.writer.sweep(manifest, DELAY_MS)).pointer
  }
  await assertOnlyNamedKeys(store)
})

test("a sweep waits for the store's clock, deletes nothing if a page cannot be read, and reports missing objects", async () => {
  const { store, leader } = setUp()
  leader.append(61)
  await leader.upload()
  leader.nowMs += DELAY_MS - 1
  const early = await leader.writer.sweep((await leader.upload(KEEP_ALL, true)).manifest, DELAY_MS)
  assert.deepEqual([early.kind, early.kind === 'early' && early.remainingMs], ['early', 1])
  leader.nowMs += 1
  await leader.writer.sweep((await leader.upload(KEEP_ALL, true)).manifest, DELAY_MS)
  leader.nowMs += DELAY_MS
  const { manifest } = await leader.upload(KEEP_ALL, true)
  const keys = [...store.objects.keys()]
  store.fails = (kind, key) => kind === 'get' && key.endsWith('.1.json')
  await assert.rejects(leader.writer.sweep(manifest, DELAY_MS), { code: 'BUCKET_REQUEST_REJECTED' })
  assert.deepEqual([...store.objects.keys()], keys)
  store.fails = () => false
  store.objects.delete(keys.find((key) => key.endsWith('.log'))!)
  const result = await leader.writer.sweep(manifest, DELAY_MS)
  assert.ok(result.kind === 'swept' && result.missingCount === 1 && result.deletedCount > 0)
})

test('retention by size counts each object once, also after elections and failed rounds', async () => {
  const { store, leader } = setUp()
  leader.append(90)
  const totalBytes = Buffer.concat(leader.batches).length
  const policy = { ...KEEP_ALL, retentionBytes: Math.ceil(totalBytes / 0.9) }
  store.fails = (kind, key) => kind === 'put' && key.startsWith('manifests/')
  await assert.rejects(leader.upload(policy))
  store.fails = () => false
  for (let count = 0; count < 3; count++) {
    leader.elect()
    const { pointer } = await leader.upload(policy)
    assert.deepEqual([pointer.startOffset, pointer.bytes], [0, totalBytes])
  }
  const halved = { ...policy, retentionBytes: totalBytes / 2 }
  const { pointer } = await leader.upload(halved)
  assert.ok(pointer.bytes >= totalBytes / 2 && pointer.bytes - pointer.oldest!.bytes < totalBytes / 2)
  await sweepUntilClean(leader, halved)
  await assertOnlyNamedKeys(store)
})

test('retention by time stops at the offset that the policy protects', async () => {
  const { leader } = setUp()
  leader.append(30)
  await leader.upload()
  leader.nowMs += 101
  const policy = { ...KEEP_ALL, retentionMs: 100 }
  assert.equal((await leader.upload({ ...policy, expirableEnd: async () => 40 })).pointer.startOffset, 40)
  const { pointer } = await leader.upload(policy)
  assert.deepEqual([pointer.startOffset, pointer.bytes, pointer.oldest], [90, 0, null])
})

test('deleting the history empties the directory, and enabling it again starts at the local start', async () => {
  const { store, leader } = setUp()
  leader.append(30)
  await leader.upload()
  leader.localStartOffset = 60
  const deleting = { ...KEEP_ALL, mode: 'delete' as const }
  await leader.upload(deleting)
  await sweepUntilClean(leader, deleting)
  assert.ok([...store.objects.keys()].every((key) => key.startsWith('manifests/')))
  assert.equal((await leader.upload()).pointer.startOffset, 60)
  assert.deepEqual(await storedBytes(store), Buffer.concat(leader.batches.slice(20)))
})

test('a leader that has missed the deletion of the history begins a new one', async () => {
  const { store, leader } = setUp()
  leader.append(30)
  const { pointer } = await leader.upload()
  await leader.upload({ ...KEEP_ALL, mode: 'delete' })
  leader.pointer = pointer
  leader.localStartOffset = 60
  leader.elect()
  assert.equal((await leader.upload()).pointer.startOffset, 60)
  assert.deepEqual(await storedBytes(store), Buffer.concat(leader.batches.slice(20)))
})

test('a leader writes nothing if the bucket lacks its trimmed records, or contradicts its log', async () => {
  const conflictOf = async (change: (store: TestStore, leader: FakeLeader) => void): Promise<string | undefined> => {
    const { store, leader } = setUp()
    leader.append(10)
    await leader.upload()
    leader.append(10)
    await leader.upload()
    leader.localStartOffset = 45
    leader.elect()
    change(store, leader)
    store.fails = (kind) => kind === 'put'
    const error = await leader.upload().catch((thrown: unknown) => thrown)
    assert.equal(store.latePuts.length, 0)
    return isStratalogError(error) ? error.metadata['conflict'] : undefined
  }
  assert.equal(await conflictOf((store) => store.objects.clear()), 'behind')
  assert.equal(
    await conflictOf((store, { pointer }) => store.objects.delete(`manifests/${pointer!.stamp}.json`)),
    'behind',
  )
  const truncate = (_: TestStore, leader: FakeLeader): void => {
    leader.batches.length = 17
    leader.logEndOffset = 51
  }
  assert.equal(await conflictOf(truncate), 'diverged')
  const rewrite = (store: TestStore, leader: FakeLeader): void => {
    truncate(store, leader)
    leader.append(10)
  }
  assert.equal(await conflictOf(rewrite), 'diverged')
  const depose = (store: TestStore, leader: FakeLeader): void => {
    const stamp = stampOf(100_002, 0)
    const manifest = decodeManifest(store.objects.get(manifestKey(leader.pointer!.stamp))!.body, '')
    void store.put(manifestKey(stamp), encodeManifest({ ...manifest, stamp }))
  }
  assert.equal(await conflictOf(depose), 'superseded')
})

test('a fork copies the borrowed objects and pages across failures and elections, and then needs no origin', async () => {
  const source = setUp()
  source.leader.append(400)
  const { pointer } = await source.leader.upload()
  const { store, leader } = setUp()
  const origin = { directory: `cluster/topics/orders/${'0'.repeat(32)}/0`, store: source.store, stamp: pointer.stamp }
  Object.assign(leader, { origin, pointer, localStartOffset: pointer.endOffset, logEndOffset: pointer.endOffset })
  let putCount = 0
  store.fails = (kind) => kind === 'put' && ++putCount % 61 === 0
  const expected = (): Buffer => Buffer.concat([...source.leader.batches, ...leader.batches])
  let roundCount = 0
  for (; roundCount === 0 || leader.pointer!.isBorrowing; roundCount++) {
    leader.elect()
    leader.append(3)
    leader.nowMs += DELAY_MS
    const { manifest } = await leader.upload().catch(() => leader.upload())
    assert.equal(((await leader.writer.sweep(manifest, DELAY_MS)) as { missingCount?: number }).missingCount ?? 0, 0)
    assert.deepEqual(await storedBytes(withOrigin(store, origin, 'origin')), expected())
  }
  assert.ok(roundCount > 2 && store.latePuts.length > 0)
  store.fails = () => false
  source.store.fails = () => true
  for (const put of store.latePuts) await put()
  await sweepUntilClean(leader)
  assert.deepEqual(await storedBytes(store), expected())
  await assertOnlyNamedKeys(store)
})
