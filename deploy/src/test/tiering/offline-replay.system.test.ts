/** `stratalog replay --data` reads what a consumer did, after the broker has stopped. The long test has more cases. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { TemporaryDirectory } from '@stratalog/test-support'
import { createOfflineHistory, DELETED_END } from './offline-history.ts'
import { offsetsAndKeys, replayed, run } from './offline-reads.ts'
import { createTiered, startTiered, TIERED } from './tiering-fixture.ts'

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

test('a partition that has never uploaded must be deselected, until a sync shows that it is empty', async () => {
  await using cluster = await startTiered()
  const { admin } = cluster.client
  await createTiered(cluster, 'other')
  await admin.createTopic({ name: 'grown', partitionCount: 1, configs: TIERED })
  await cluster.producer.send({ topic: 'grown', key: 'only', value: '' })
  await admin.bucket.sync()
  await admin.addPartitions('grown', 3)
  await admin.bucket.sync({ topic: 'other' })
  const source = ['grown', '--data', cluster.bucketUrl]
  const query = ['sql', 'select count(*) as n from grown', ...source.slice(1)]
  for (const args of [['replay', ...source], query])
    assert.match((await run(args, 1)).stderr, /the partitions 1, 2 of grown have never uploaded/)
  for (const flags of [['--partition', '0'], ['--clamp']])
    assert.deepEqual(await replayed([...source, ...flags]), ['0 only'])
  assert.equal((await run([...query, '--allow-incomplete'])).stdout, 'n\n1\n')
  await admin.bucket.sync()
  assert.deepEqual(await replayed(source), ['0 only'])
  assert.equal((await run(query)).stdout, 'n\n1\n')
})
