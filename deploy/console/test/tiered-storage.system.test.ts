/** The views of a tiered topic in a real browser, against a real broker and S3's API. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'node:test'
import { startS3TestServer } from '@stratalog/bucket/testing'
import { createClient } from '@stratalog/client'
import { until } from '@stratalog/test-support'
import { BrokerProcesses } from './broker-processes.ts'
import { findBrowser, NO_BROWSER } from './find-browser.ts'
import { PageVisitor } from './page-visitor.ts'

const executable = findBrowser()
const options = { skip: executable === null && NO_BROWSER, timeout: 240_000 }

test('a tiered topic shows its history in the bucket, also in previews of deletions', options, async (t) => {
  execFileSync(process.execPath, [join(import.meta.dirname, '..', 'build.mjs')])
  const s3 = await startS3TestServer()
  t.after(() => s3.close())
  const settings = { 'remote.storage.url': s3.url, 'retention.check.ms': '100' }
  await using brokers = await BrokerProcesses.start({ count: 1, settings, smallDiskBrokerId: null, env: s3.env })
  await using visitor = await PageVisitor.start(executable!, `http://${brokers.address(1)}`)
  await using client = createClient({ bootstrap: brokers.address(1) })
  const produce = async (count: number): Promise<void> => {
    const body = JSON.stringify({ records: Array.from({ length: count }, () => ({ value: 'x'.repeat(1000) })) })
    const response = await fetch(`http://${brokers.address(1)}/v1/topics/orders/records`, { method: 'POST', body })
    assert.ok(response.ok, await response.text())
  }
  const configs = { 'remote.storage.enable': 'true', 'local.retention.ms': '0', 'retention.ms': '-1' }
  await client.admin.createTopic({ name: 'orders', partitionCount: 1, configs })
  await produce(200)
  await client.admin.bucket.sync()
  await until(async () => (await client.admin.bucket.describe()).partitions[0]!.status?.localStartOffset === 200)

  const { page } = visitor
  await visitor.open('/topics', /in bucket/)
  await page.getByRole('link', { name: 'orders' }).click()
  await visitor.waitFor(/KiB in the bucket/)
  await page.getByRole('link', { name: 'Tiered storage' }).click()
  await until(async () =>
    /^0,0,200,200,[\d.]+\s?KiB,0\s?B$/.test((await page.locator('tbody td').allTextContents()).join()),
  )
  await visitor.check('tiered-storage')
  await visitor.open('/topics/orders/partitions/0', /Offsets below 200 are only in the bucket/)

  await visitor.open('/topics/orders/settings', 'retention.bytes')
  await page.getByRole('button', { name: 'Change retention.bytes', exact: true }).click()
  await page.getByRole('dialog').getByLabel('Value', { exact: true }).fill('0')
  await visitor.waitFor(/Deletes about [\d.]+\sKiB of records in the bucket\. This cannot be undone/)
  await page.keyboard.press('Escape')
  await page.getByRole('button', { name: 'Delete topic…' }).click()
  await visitor.waitFor(/Deletes all its records: 0\sB on disk and [\d.]+\sKiB in the bucket/)
  await page.keyboard.press('Escape')

  s3.accessKeyIds.clear()
  await produce(1)
  await assert.rejects(client.admin.bucket.sync(), /403|denied|InvalidAccessKeyId/i)
  await visitor.open('/topics/orders/tiers', /Partition 0: broker 1: uploading fails: /)
  await visitor.check('tiered-storage-problem')
})
