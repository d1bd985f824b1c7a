import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryStore } from '@stratalog/bucket/testing'
import { ManualClock } from '@stratalog/test-support/manual-clock'
import { EMPTY_IMAGE } from '../metadata/metadata-image.ts'
import { FencedBucket } from './fenced-bucket.ts'

const BODY = Buffer.from('records')
const HOST = { brokerId: 1, foundingId: () => 'f', isUp: () => false, onFenced: () => undefined }

test('a site that has missed a promotion can only read, even if the promotion ran without the bucket', async () => {
  const store = new MemoryStore()
  const clock = new ManualClock()
  const bucketOf = (active: string, directoryIds: string[]): FencedBucket => {
    const removedBrokers = new Map([[1, { brokerId: 1, metadataGeneration: 0, directoryIds, controllerCount: 1 }]])
    const image = { ...EMPTY_IMAGE, clusterId: 'c', sites: { active, switch: null }, removedBrokers }
    return new FencedBucket(store, { ...HOST, clock, image: () => image })
  }
  const old = bucketOf('A', ['lost earlier'])
  const promoted = bucketOf('B', ['lost earlier', 'site A'])
  await old.put('shared', BODY)
  await promoted.put('new', BODY)
  await clock.advance(1000)
  await assert.rejects(old.delete('shared'), { code: 'BUCKET_REQUEST_REJECTED' })
  await assert.rejects(old.put('late', BODY), { code: 'BUCKET_REQUEST_REJECTED' })
  assert.deepEqual(await old.get('shared'), BODY)
  await promoted.delete('shared')
})
