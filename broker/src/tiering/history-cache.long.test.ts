import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { type Entry, FORMAT_LIMITS, type Manifest, pointerOf, sha256Of } from '@stratalog/bucket'
import { encodeManifest, encodePage, MemoryStore } from '@stratalog/bucket/testing'
import { crc32c } from '@stratalog/proto/records'
import { SYSTEM_CLOCK } from '../runtime/clock.ts'
import { createPace } from '../runtime/token-bucket.ts'
import { HistoryCache } from './history-cache.ts'
import type { Lookup } from './load-cache.ts'

const MIB = 1024 * 1024
const STAMP = '0000000001-0000000000'
const BLOCK = Buffer.alloc(MIB)
const BLOCK_CRC = crc32c(BLOCK)
const { pageEntryCount } = FORMAT_LIMITS
const OBJECT_COUNT = 4 * pageEntryCount ** 3
const READER_COUNT = 500

/** Returns an entry whose objects have one offset each, and stores its pages. */
function entryOf(store: MemoryStore, startOffset: number, level: number): Entry {
  const count = pageEntryCount ** level
  const name = `${String(startOffset).padStart(20, '0')}.${STAMP}`
  const totals = { startOffset, endOffset: startOffset + count, bytes: count * MIB, recordCount: count }
  const entry = { ...totals, maxTimestamp: 0, newestMs: 0, sha256: '0'.repeat(64) }
  if (level === 0) return { ...entry, key: `${name}.log`, blocks: [[startOffset, MIB, 0, 1, BLOCK_CRC]] }
  const childAt = (index: number): Entry => entryOf(store, startOffset + (index * count) / pageEntryCount, level - 1)
  const body = encodePage(Array.from({ length: pageEntryCount }, (_, index) => childAt(index)))
  store.objects.set(`${name}.${level}.json`, { body, modifiedMs: 0 })
  return { ...entry, key: `${name}.${level}.json`, level, sha256: sha256Of(body) }
}

test('500 readers of a million objects all advance within the smallest memory limit', async (t) => {
  const store = new MemoryStore()
  const manifest: Manifest = {
    clusterId: 'cluster',
    topic: 'orders',
    topicId: '0'.repeat(32),
    partition: 0,
    stamp: STAMP,
    writtenAtMs: 0,
    startOffset: 0,
    endOffset: OBJECT_COUNT,
    endEpoch: 1,
    visibleEnd: OBJECT_COUNT,
    bytes: OBJECT_COUNT * MIB,
    objectCount: OBJECT_COUNT,
    mark: { stamp: STAMP, writtenAtMs: 0 },
    entries: [0, 1, 2, 3].map((index) => entryOf(store, (index * OBJECT_COUNT) / 4, 3)),
  }
  const body = encodeManifest(manifest)
  await store.put(`manifests/${STAMP}.json`, body)
  const pointer = pointerOf(manifest, sha256Of(body), null)
  const { signal } = t
  const limits = { indexBytes: 4 * MIB, blockBytes: 20 * MIB }
  const pace = createPace(SYSTEM_CLOCK, 0, signal)
  const onLoaded = (_: string, error: unknown): void => assert.ifError(error)
  const cache = new HistoryCache({ ...limits, clock: SYSTEM_CLOCK, pace, signal, limits: FORMAT_LIMITS, onLoaded })
  let peakBytes = 0
  const get = store.get.bind(store)
  store.get = async (key, options) => {
    peakBytes = Math.max(peakBytes, cache.usedBytes)
    await nextTurn()
    return key.endsWith('.log') ? BLOCK : await get(key, options)
  }
  const found = async <Value>(lookUp: () => Lookup<Value>): Promise<Value> => {
    for (let result = lookUp(); ; result = lookUp()) {
      if ('value' in result) return result.value
      await result.done
    }
  }
  const read = async (firstOffset: number): Promise<void> => {
    for (let offset = firstOffset; offset < firstOffset + 3; offset++) {
      const object = (await found(() => cache.lookUpObject(store, pointer, offset)))!
      assert.equal(object.startOffset, offset)
      await found(() => cache.lookUpBlock(store, object, 0))
      cache.releaseBlock(store, object, 0)
    }
  }
  await Promise.all(
    Array.from({ length: READER_COUNT }, (_, index) => read(Math.floor((index * OBJECT_COUNT) / READER_COUNT))),
  )
  assert.ok(peakBytes > limits.blockBytes && peakBytes <= limits.indexBytes + limits.blockBytes, String(peakBytes))
})
