/** Reading and searching a history, compared with a scan of its records; and the detection of corruption. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { decodeBatchSync, iterateBatches } from '@stratalog/proto/records'
import { testRandom } from '@stratalog/test-support'
import { FakeLeader } from '../testing/fake-leader.ts'
import { MemoryStore } from '../testing/memory-store.ts'
import { type HistoryPiece, readHistory } from './history-reader.ts'
import { directAccess, findGreatestTimestamp, findOffsetForTime, splitHistory } from './history-search.ts'
import { walkObjects } from './history-walk.ts'
import type { History, Manifest } from './manifest.ts'
import { decodeManifest, encodeManifest } from './manifest-codec.ts'

interface Fixture {
  readonly store: MemoryStore
  readonly manifest: Manifest
  /** The same objects as a backup lists them: without blocks, pages or timestamps. */
  readonly flat: History
  readonly records: readonly { readonly offset: number; readonly timestamp: number; readonly leaderEpoch: number }[]
}

async function fixture(): Promise<Fixture> {
  const store = new MemoryStore()
  const leader = new FakeLeader(store)
  for (let epoch = 0; epoch < 5; epoch++) {
    leader.append(29, (offset) => 10 * offset + ((offset * 7919) % 300))
    leader.elect()
  }
  const { manifest } = await leader.upload()
  const entries = []
  for await (const { key, startOffset, endOffset, bytes, sha256 } of walkObjects(
    manifest,
    directAccess(store).loadPage,
  )) {
    entries.push({ key, startOffset, endOffset, bytes, sha256 })
  }
  const records = leader.batches.flatMap((batch) => {
    const { leaderEpoch } = [...iterateBatches(batch)][0]!.header
    return Array.from(decodeBatchSync(batch, 0), ({ offset, timestamp }) => ({ offset, timestamp, leaderEpoch }))
  })
  return { store, manifest, flat: { ...manifest, entries }, records }
}

async function piecesOf(
  store: MemoryStore,
  history: History,
  fromOffset = 0,
  endOffset = history.endOffset,
): Promise<HistoryPiece[]> {
  const pieces: HistoryPiece[] = []
  for await (const piece of readHistory(store, history, { fromOffset, endOffset, prefetchBytes: 5000 }))
    pieces.push(piece)
  return pieces
}

function offsetsOf(pieces: readonly HistoryPiece[]): number[] {
  return pieces.flatMap((piece) => {
    if (piece.kind === 'lost') return []
    const batches = [...iterateBatches(piece.bytes)]
    return batches.flatMap(({ position }) => Array.from(decodeBatchSync(piece.bytes, position), ({ offset }) => offset))
  })
}

test('reads, time lookups and splits of random ranges agree with a scan, with and without blocks', async () => {
  const { store, manifest, flat, records } = await fixture()
  const random = testRandom('history')
  for (let count = 0; count < 200; count++) {
    const history = count % 2 === 0 ? manifest : flat
    const startOffset = random.integer(0, manifest.endOffset)
    const range = { startOffset, endOffset: random.integer(startOffset + 1, manifest.endOffset + 1) }
    const isInRange = (offset: number): boolean => offset >= range.startOffset && offset < range.endOffset
    const expected = records.filter(({ offset }) => isInRange(offset))
    const read = offsetsOf(await piecesOf(store, history, startOffset, range.endOffset))
    assert.deepEqual(
      read.filter(isInRange),
      expected.map(({ offset }) => offset),
    )
    const access = directAccess(store)
    const timestampMs = random.integer(0, 5000)
    const hit = expected.find(({ timestamp }) => timestamp >= timestampMs) ?? null
    assert.deepEqual(await findOffsetForTime(access, history, range, timestampMs), hit)
    assert.equal(
      await findGreatestTimestamp(access, history, range),
      Math.max(-1, ...expected.map(({ timestamp }) => timestamp)),
    )
    const splits = await splitHistory(access, history, range, 3000)
    assert.deepEqual(
      [...splits.map((split) => split.startOffset), range.endOffset],
      [startOffset, ...splits.map((split) => split.endOffset)],
    )
    for (const split of splits) {
      assert.equal(split.leaderEpoch, records.find(({ offset }) => offset === split.startOffset)?.leaderEpoch ?? 0)
    }
  }
})

test('a flipped bit or a missing key in any object or page is reported as a lost range, and the rest is read', async () => {
  const { store, manifest, flat, records } = await fixture()
  for (const [key, object] of [...store.objects]) {
    if (key.startsWith('manifests/')) continue
    const flipped = Buffer.from(object.body)
    // In a batch this is the base offset, which its own CRC does not cover.
    flipped[7] = flipped[7]! ^ 1
    for (const body of [flipped, object.body.subarray(0, -1), null]) {
      if (body === null) store.objects.delete(key)
      else store.objects.set(key, { ...object, body })
      for (const history of key.endsWith('.log') ? [manifest, flat] : [manifest]) {
        const pieces = await piecesOf(store, history)
        const lost = pieces.filter((piece) => piece.kind === 'lost')
        assert.ok(lost.length > 0 && lost.every(({ error }) => error.message.includes(key)), key)
        const isLost = (offset: number): boolean =>
          lost.some((each) => offset >= each.startOffset && offset < each.endOffset)
        assert.deepEqual(
          offsetsOf(pieces),
          records.map(({ offset }) => offset).filter((offset) => !isLost(offset)),
        )
      }
    }
    store.objects.set(key, object)
  }
})

test('a manifest is rejected if any byte differs, or if it names a key outside its directory', async () => {
  const { manifest } = await fixture()
  const bytes = encodeManifest(manifest)
  assert.deepEqual(decodeManifest(bytes, 'url'), manifest)
  assert.equal(JSON.parse(bytes.toString()).endOffset, manifest.endOffset)
  for (let position = 0; position < bytes.length; position++) {
    const changed = Buffer.from(bytes)
    changed[position] = changed[position]! ^ 4
    assert.throws(() => decodeManifest(changed, 'url'), { code: 'OBJECT_CORRUPT' })
  }
  const entries = manifest.entries.map((entry) => ({ ...entry, key: `../1/${entry.key}` }))
  assert.throws(() => decodeManifest(encodeManifest({ ...manifest, entries }), 'url'), /entries\[0\]\.key is invalid/)
})
