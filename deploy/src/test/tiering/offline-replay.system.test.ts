/** `stratalog replay --data` reads what a consumer did, after the broker has stopped. The long test has more cases. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { TemporaryDirectory } from '@stratalog/test-support'
import { createOfflineHistory, DELETED_END } from './offline-history.ts'
import { offsetsAndKeys, replayed, run } from './offline-reads.ts'

test('tiered history and a backup are replayed without a broker', async () => {
  using directory = new TemporaryDirectory()
  const { bucket, backup, consumed } = await createOfflineHistory(directory)
  assert.equal(consumed.length, 521 - DELETED_END)
  const { stdout, stderr } = await run(['replay', 'orders', '--data', bucket])
  assert.deepEqual(offsetsAndKeys(stdout), consumed)
  assert.match(stderr, /orders \(id \w{32}\): the bucket may end before the log does/)
  assert.deepEqual(await replayed(['orders', '--data', pathToFileURL(backup).href]), consumed)
  await run(['bucket', 'verify', bucket, '--deep'])
})
