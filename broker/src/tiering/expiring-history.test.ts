import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isPage, type PageLoader, readPage } from '@stratalog/bucket'
import { FakeLeader, KEEP_ALL, MemoryStore } from '@stratalog/bucket/testing'
import { expiredHistoryBytes } from './expiring-history.ts'

test('the estimate equals what a round then deletes, and reads one page per level', async () => {
  const store = new MemoryStore({ nowMs: () => leader.nowMs })
  const leader: FakeLeader = new FakeLeader(store)
  for (let round = 0; round < 40; round++) {
    leader.nowMs += 1000
    leader.append(6)
    await leader.upload()
  }
  let { manifest } = await leader.upload(KEEP_ALL, true)
  const levelCount = Math.max(...manifest.entries.filter(isPage).map(({ level }) => level))
  assert.ok(levelCount >= 2)
  const limits = [{ retentionMs: 37_500 }, { retentionBytes: 50_000 }, { retentionMs: 9500 }, { retentionBytes: 0 }]
  for (const limit of limits) {
    let readCount = 0
    const loadPage: PageLoader = (page) => {
      readCount++
      return readPage(store, page)
    }
    const policy = { ...KEEP_ALL, ...limit }
    assert.equal(await expiredHistoryBytes(manifest, (page) => readPage(store, page), KEEP_ALL, leader.nowMs, 0), 0)
    const estimate = await expiredHistoryBytes(manifest, loadPage, policy, leader.nowMs, 0)
    const bytesBefore = manifest.bytes
    manifest = (await leader.upload(policy, true)).manifest
    assert.ok(estimate > 0 && readCount <= levelCount)
    assert.equal(estimate, bytesBefore - manifest.bytes, JSON.stringify(limit))
  }
})
