/** The views of tables in a real browser, against a real broker and writer. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { createClient } from '@stratalog/client'
import { runTableWriter } from '@stratalog/consumer'
import { temporaryDirectory } from '@stratalog/test-support'
import { BrokerProcesses } from './broker-processes.ts'
import { findBrowser, NO_BROWSER } from './find-browser.ts'
import { PageVisitor } from './page-visitor.ts'

const executable = findBrowser()
const options = { skip: executable === null && NO_BROWSER, timeout: 240_000 }

test('tables are listed and described, with their problems and queries', options, async (t) => {
  execFileSync(process.execPath, [join(import.meta.dirname, '..', 'build.mjs')])
  const directory = temporaryDirectory(t)
  await using brokers = await BrokerProcesses.start({ count: 1, settings: {}, smallDiskBrokerId: null })
  const origin = `http://${brokers.address(1)}`
  await using visitor = await PageVisitor.start(executable!, origin)
  await using client = createClient({ bootstrap: brokers.address(1) })
  const { page } = visitor
  const produceAndWrite = async (deletedEnd: number): Promise<void> => {
    const body = JSON.stringify({ records: [1, 2, 3].map((id) => ({ value: { id, price: 1.5 } })) })
    const response = await fetch(`${origin}/v1/topics/shop.orders/records`, { method: 'POST', body })
    assert.ok(response.ok, await response.text())
    await client.admin.deleteRecords({ topic: 'shop.orders', partition: 0, beforeOffset: deletedEnd })
    await runTableWriter(client, { topics: ['shop.orders'], once: true, parallelism: 1 })
  }
  await visitor.open('/tables', /No tables yet/)

  writeFileSync(join(directory, 'blocked'), '')
  for (const name of ['shop.orders', 'blocked']) {
    const configs = { 'table.location': join(directory, name, 'table') }
    await client.admin.createTopic({ name, partitionCount: 1, configs })
  }
  await produceAndWrite(0)
  await produceAndWrite(5)
  await visitor.open('/topics/shop.orders', 'Open the table')
  await page.getByRole('link', { name: 'Open the table' }).click()
  await visitor.waitFor('deleted before they were read')
  const text = (await page.getByRole('main').textContent())!
  for (const expected of [/4 rows/, /No writer has this table/, /3 to 4/, /pricedouble/, /stratalog\s+sql\s+'select/]) {
    assert.match(text, expected)
  }
  assert.ok(text.includes(`endpoint '${origin}/iceberg'`) && text.includes('("topics", "shop.orders")'), text)
  await visitor.check('table')

  const errors = [{ topic: 'blocked', code: 'BUCKET_REQUEST_REJECTED', message: 'the location is read-only' }]
  await client.admin.tables.heartbeat({ writerName: 'lake-1', errors })
  await visitor.open('/tables', 'failed')
  await visitor.check('tables')
  await client.admin.tables.heartbeat({ writerName: 'lake-1', errors })
  await page.getByRole('link', { name: 'blocked' }).click()
  await visitor.waitFor('The location is read-only.')
  visitor.assertNoFaults('failed table')
})
