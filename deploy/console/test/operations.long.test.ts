/** Operator tasks in a real browser, against real brokers. Each change is verified over HTTP. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { openTransaction, requestHttp, WireClient } from '@stratalog/broker/testing'
import type { Cluster, DeletedTopicList, PartitionDetails, QuotaList, ReadAnswer } from '@stratalog/proto/http-api'
import { until } from '@stratalog/test-support'
import { BrokerProcesses } from './broker-processes.ts'
import { findBrowser, NO_BROWSER } from './find-browser.ts'
import { PageVisitor } from './page-visitor.ts'

const executable = findBrowser()
const options = { skip: executable === null && NO_BROWSER, timeout: 180_000 }
let brokers: BrokerProcesses
let visitor: PageVisitor

before(async () => {
  if (executable === null) return
  execFileSync(process.execPath, [join(import.meta.dirname, '..', 'build.mjs')])
  brokers = await BrokerProcesses.start({ count: 3, settings: {}, smallDiskBrokerId: null })
  await until(
    async () => (await send<Cluster>('GET', 'cluster')).brokers.every(({ state }) => state === 'running'),
    'all brokers run',
  )
  visitor = await PageVisitor.start(executable, `http://${brokers.address(1)}`)
})

after(async () => {
  await visitor?.[Symbol.asyncDispose]()
  await brokers?.[Symbol.asyncDispose]()
})

async function send<Reply>(method: string, path: string, body?: object): Promise<Reply> {
  const { status, text, json } = await requestHttp(brokers.address(1), `/v1/${path}`, { method, body })
  assert.ok(status < 300, text)
  return json as Reply
}

async function click(name: string): Promise<void> {
  await visitor.page.getByRole('button', { name, exact: true }).click()
}

async function fill(label: string, text: string): Promise<void> {
  await visitor.page.getByRole('dialog').getByLabel(label).fill(text)
}

async function submit(name: string): Promise<void> {
  const dialog = visitor.page.getByRole('dialog')
  await dialog.getByRole('button', { name, exact: true }).click()
  await dialog.waitFor({ state: 'detached' })
}

function isSubmitDisabled(): Promise<boolean> {
  return visitor.page.locator('dialog [type=submit]').isDisabled()
}

test('a record is produced as typed, and its page opens', options, async () => {
  const { page } = visitor
  const value = '{\n  "amount": 12345678901234567890,\n  "city": "Évora"\n}'
  await send('POST', 'topics', { name: 'orders', partitionCount: 2 })
  await visitor.open('/topics/orders', 'No records yet')
  await click('Produce record…')
  await fill('Headers', 'type')
  await visitor.waitFor('Line 1 of Headers must be NAME=VALUE.')
  assert.ok(await isSubmitDisabled())
  await fill('Key', 'C-20')
  await page.getByLabel('Value', { exact: true }).fill(value)
  await fill('Headers', 'type=order')
  await page.getByRole('dialog').getByLabel('Partition').selectOption('1')
  await visitor.waitFor('Appends one record')
  await visitor.check('produce')
  await submit('Produce')
  await page.getByRole('heading', { name: 'Partition 1, offset 0' }).waitFor()

  await click('Produce record…')
  await fill('Key', 'C-20')
  await page.getByLabel('Tombstone').check()
  await page.getByRole('dialog').getByLabel('Partition').selectOption('1')
  await submit('Produce')
  const { records } = await send<ReadAnswer>('GET', 'topics/orders/records?partition=1')
  assert.deepEqual(
    records.map(({ key, value, headers = [] }) => ({ key, value, headers })),
    [
      { key: 'C-20', value, headers: [{ key: 'type', value: 'order' }] },
      { key: 'C-20', value: null, headers: [] },
    ],
  )
  visitor.assertNoFaults('produce')
})

test('a quota is set, changed and removed, and an invalid value changes nothing', options, async () => {
  const quotas = async () => (await send<QuotaList>('GET', 'quotas')).quotas
  const quota = { user: 'shop', clientId: null, key: 'producer_byte_rate' }
  await visitor.open('/access', 'Quotas')
  await click('Set a quota…')
  await visitor.page.getByLabel('Applies to').selectOption('user and client id')
  await visitor.page.getByRole('dialog').getByLabel('User', { exact: true }).fill('shop')
  await fill('Per second', '10 MiB')
  await visitor.waitFor('Each broker limits user shop, every other client to 10.0 MiB per second.')
  await visitor.check('set-quota')
  await submit('Set quota')
  assert.deepEqual(await quotas(), [{ ...quota, value: 10_485_760 }])

  await click('Change producer_byte_rate of user shop, every other client')
  await visitor.waitFor('Each broker limits')
  await fill('Per second', 'fast')
  assert.ok(await isSubmitDisabled())
  await visitor.waitFor('Per second must be a number')
  assert.ok(await isSubmitDisabled())
  await fill('Per second', '2048')
  await submit('Set quota')
  assert.deepEqual(await quotas(), [{ ...quota, value: 2048 }])

  await click('Remove producer_byte_rate of user shop, every other client')
  await submit('Remove')
  assert.deepEqual(await quotas(), [])
  visitor.assertNoFaults('quotas')
})

test('a hanging transaction is listed, inspected and aborted', options, async () => {
  await send('POST', 'topics', { name: 'ledger', partitionCount: 1 })
  const { leaderId } = await send<PartitionDetails>('GET', 'topics/ledger/partitions/0')
  using wire = new WireClient(brokers.address(leaderId!))
  const { producerId, producerEpoch } = await openTransaction(wire, 'ledger')
  const name = `${producerId}:${producerEpoch}`
  await send('POST', 'topics/ledger/records', { records: [{ value: 'blocked' }] })
  await visitor.open('/transactions', name)
  await visitor.page.getByRole('link', { name }).click()
  await visitor.page.getByRole('link', { name: 'ledger' }).waitFor()
  await visitor.check('transaction')
  await click('Abort…')
  await visitor.waitFor('This cannot be undone')
  assert.ok(await isSubmitDisabled())
  await fill('to confirm', name)
  await submit('Abort transaction')
  await visitor.waitFor('No transactions.')
  const { records } = await send<ReadAnswer>('GET', 'topics/ledger/records?waitMs=30000&from=1')
  assert.deepEqual(
    records.map(({ value }) => value),
    ['blocked'],
  )
  visitor.assertNoFaults('transactions')
})

test('a deleted topic is undeleted under a new name, and another is purged', options, async () => {
  await send('POST', 'topics', { name: 'invoices', partitionCount: 1 })
  await send('POST', 'topics/invoices/records', { records: [{ value: 'invoice 7' }] })
  await visitor.open('/topics/invoices/settings', 'retention.ms')
  await click('Delete topic…')
  await visitor.waitFor('It can be undeleted until')
  await visitor.check('delete-topic')
  await fill('to confirm', 'invoices')
  await submit('Delete topic')
  await send('POST', 'topics', { name: 'invoices', partitionCount: 1 })
  await click('Deleted')
  await visitor.waitFor('Purge')
  // The last requests for the topic arrive after it is deleted.
  await visitor.check('deleted-topics', /topics\/invoices/)
  await click('Undelete invoices')
  await visitor.waitFor('Another topic is now named invoices')
  assert.ok(await isSubmitDisabled())
  await fill('Name', 'invoices.old')
  await submit('Undelete')
  await visitor.waitFor('invoice 7')

  await send('DELETE', 'topics/invoices')
  await visitor.open('/topics?show=deleted', 'Expires')
  await click('Purge invoices')
  await fill('to confirm', 'invoices')
  await submit('Purge')
  await visitor.waitFor('No topics can be undeleted.')
  assert.deepEqual((await send<DeletedTopicList>('GET', 'deleted-topics')).topics, [])
  visitor.assertNoFaults('undelete', /status of 409/)
})

test('differing replication factors are shown as a range, and changed to one', options, async () => {
  await send('POST', 'topics', { name: 'uneven', partitionCount: 2, replicationFactor: 1 })
  await send('PUT', 'topics/uneven/partitions/1/replicas', { replicas: [1, 2, 3] })
  await visitor.open('/topics/uneven/partitions', '2 partitions, 1 to 3 replicas')
  await click('Change replication factor…')
  await fill('Replicas', '2')
  await visitor.waitFor('One broker failure then makes a partition unavailable.')
  await visitor.check('replication-factor')
  await fill('Replicas', '3')
  await submit('Change replication factor')
  await visitor.waitFor('2 partitions, 3 replicas')
  visitor.assertNoFaults('replication factor')
})

test('a change that needs no dialog shows its failure', options, async () => {
  await visitor.open('/brokers', 'Balance')
  await visitor.page.route('**/v1/balance/pause', (route) => route.abort())
  await click('Pause')
  await visitor.page.getByRole('dialog').getByText('the change may or may not be applied').waitFor()
  await submit('Close')
})
