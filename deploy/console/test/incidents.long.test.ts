/** The overview after a recovery, in a real browser, against real brokers. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { createClient } from '@stratalog/client'
import { temporaryDirectory, until } from '@stratalog/test-support'
import { BrokerProcesses } from './broker-processes.ts'
import { findBrowser, NO_BROWSER } from './find-browser.ts'
import { PageVisitor } from './page-visitor.ts'

const executable = findBrowser()
const options = { skip: executable === null && NO_BROWSER, timeout: 600_000 }

test('the overview lists a recovery first, and states the consequence of each problem', options, async (t) => {
  execFileSync(process.execPath, [join(import.meta.dirname, '..', 'build.mjs')])
  const directory = temporaryDirectory(t)
  const bucket = join(directory, 'bucket')
  const settings = { 'remote.storage.url': pathToFileURL(bucket).href }
  await using brokers = await BrokerProcesses.start({ count: 3, settings, smallDiskBrokerId: null })
  await using client = createClient({ bootstrap: brokers.address(1) })
  const { admin } = client
  await admin.createTopic({ name: 'orders', partitionCount: 2, replicationFactor: 3 })
  await admin.produceRecords({ topic: 'orders', partition: 0, records: [{ value: 'a' }] })
  await until(async () => (await admin.describeCluster()).problems.length === 0)
  await Promise.all([brokers.kill(2), brokers.kill(3)])
  await until(async () => (await admin.describeCluster()).partitions.leaderless === 2)
  const scope = { includesControllers: true }
  await admin.recovery.run(scope, (await admin.recovery.plan(scope)).planId)
  await admin.changeReplicationFactor({ name: 'orders', replicationFactor: 1 })

  await using visitor = await PageVisitor.start(executable!, `http://${brokers.address(1)}`)
  await visitor.open('/', /Healthy again, but records may have been lost/)
  await visitor.waitFor(/orders-0 from offset \d+/)
  await visitor.check('recovery')

  await admin.createTopic({ name: 'audit', partitionCount: 1, configs: { 'remote.storage.enable': 'true' } })
  await admin.bucket.sync()
  renameSync(bucket, `${bucket}-moved`)
  writeFileSync(bucket, '')
  await admin.produceRecords({ topic: 'audit', records: [{ value: 'a' }] })
  await assert.rejects(admin.bucket.sync(), /ENOTDIR/)
  await visitor.open('/', /tiered storage has stopped uploading/)
  const consequences = await visitor.page.locator('.problems .consequence').allTextContents()
  assert.deepEqual([...new Set(consequences)], ['records lost', 'at risk of loss'])
  await visitor.check('recovery-and-problem')
})
