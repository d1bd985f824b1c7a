/**
 * All pages in a real browser, against three real brokers: one is killed, one has a full disk, and a consumer hangs at
 * a record.
 */

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { after, before, test } from 'node:test'
import { setTimeout } from 'node:timers/promises'
import { smallDiskSkipReason } from '@stratalog/broker/testing'
import { type Consumer, createConsumer } from '@stratalog/consumer'
import type { Cluster, PartitionList, WriteAnswer } from '@stratalog/proto/http-api'
import { BrokerProcesses } from './broker-processes.ts'
import { findBrowser, NO_BROWSER } from './find-browser.ts'
import { PageVisitor } from './page-visitor.ts'

const TOPIC = 'payments.settled'
const GROUP = 'invoice-writer'
const CITIES = ['Porto', 'Lyon', 'Cork']
const ODD_AMOUNT = '41,90'
const SETTLED_WITHIN_MS = 60_000

const executable = findBrowser()
const skip = executable === null && NO_BROWSER
const noDisk = executable === null ? NO_BROWSER : smallDiskSkipReason()
let brokers: BrokerProcesses
let visitor: PageVisitor
let consumer: Consumer | null = null
/** Offset in partition 1 of the record that the consumer cannot handle. */
let stuckAt: number

before(async () => {
  if (executable === null) return
  execFileSync(process.execPath, [join(import.meta.dirname, '..', 'build.mjs')])
  const settings = { 'cluster.name': 'harbour' }
  brokers = await BrokerProcesses.start({ count: 3, settings, smallDiskBrokerId: noDisk === null ? 2 : null })
  await waitFor<Cluster>('cluster', ({ brokers }) => brokers.every(({ state }) => state === 'running'))
  await send('POST', 'topics', { name: TOPIC, partitionCount: 3, replicationFactor: 3 })
  await send('POST', 'topics', { name: 'orders', partitionCount: 1, replicationFactor: 3 })
  await waitFor<PartitionList>(`topics/${TOPIC}/partitions`, ({ partitions }) =>
    partitions.every(({ leaderId, replicas }) => leaderId !== null && replicas.every(({ isCaughtUp }) => isCaughtUp)),
  )
  const records = Array.from({ length: 60 }, (_, index) => ({
    partition: index % 3,
    key: `C-${index}`,
    value: JSON.stringify({
      payment: `P-${index * 7919}-settled`,
      amount: index === 31 ? ODD_AMOUNT : 4.5 * index,
      depot: { city: CITIES[index % 3] },
    }),
    headers: [{ key: 'type', value: 'payment.settled' }],
  }))
  const written = await send('POST', `topics/${TOPIC}/records`, { records })
  stuckAt = (written as WriteAnswer).records[31]!.offset!
  visitor = await PageVisitor.start(executable, `http://${brokers.address(1)}`)
})

after(async () => {
  await consumer?.close({ timeoutMs: 0 })
  await visitor?.[Symbol.asyncDispose]()
  await brokers?.[Symbol.asyncDispose]()
})

async function send(method: string, path: string, body?: object): Promise<unknown> {
  const headers = { 'content-type': 'application/json' }
  const request = { method, headers, ...(body === undefined ? {} : { body: JSON.stringify(body) }) }
  const response = await fetch(`http://${brokers.address(1)}/v1/${path}`, request)
  const answer = await response.text()
  assert.ok(response.ok, answer)
  return JSON.parse(answer)
}

/** Waits for a background change in the brokers, such as a leader election. */
async function waitFor<Reply>(path: string, isSettled: (response: Reply) => boolean): Promise<void> {
  const untilMs = performance.now() + SETTLED_WITHIN_MS
  while (!isSettled((await send('GET', path)) as Reply)) {
    assert.ok(performance.now() < untilMs, `timed out waiting for ${path} to settle`)
    await setTimeout(100)
  }
}

/** A member that hangs at the odd record and handles all others. */
async function startStuckConsumer(): Promise<void> {
  consumer = createConsumer({ bootstrap: brokers.address(1) })
  const options = { group: GROUP, topics: [TOPIC], from: 'earliest', maxProcessingTimeMs: 200 } as const
  const subscription = await consumer.subscribe({ ...options, autoCommitIntervalMs: 100 })
  const run = subscription.run({
    concurrency: 3,
    handler: async ({ value }, { signal }) => {
      if (!String(value).includes(ODD_AMOUNT)) return
      await new Promise((resolve) => signal.addEventListener('abort', resolve))
    },
  })
  run.catch(() => undefined)
}

test('every page shows its data and passes the accessibility checks', { skip }, async (t) => {
  const pages: readonly (readonly [name: string, path: string, text: string | RegExp])[] = [
    ['overview', '/', 'Everything is healthy'],
    ['topics', '/topics', 'orders'],
    ['records', `/topics/${TOPIC}`, 'Newest first, all partitions.'],
    ['record', `/topics/${TOPIC}/records/1@${stuckAt}`, 'amount is a string here'],
    ['partitions', `/topics/${TOPIC}/partitions`, 'End offset'],
    ['partition', `/topics/${TOPIC}/partitions/1`, 'All 3 replicas are in sync'],
    ['topic-groups', `/topics/${TOPIC}/groups`, 'No consumer group has read this topic yet'],
    ['settings', `/topics/${TOPIC}/settings`, 'retention.ms'],
    ['groups', '/groups', 'No consumer groups yet'],
    ['transactions', '/transactions', 'No transactions'],
    ['brokers', '/brokers', 'All 3 are running'],
    ['broker', '/brokers/2', 'Drain it before you stop it'],
    ['access', '/access', 'Users with a password'],
  ]
  for (const [name, path, text] of pages) {
    await t.test(name, async () => {
      await visitor.open(path, text)
      await visitor.check(name)
    })
  }
})

test('a filter is stored in the URL and restored by back navigation', { skip }, async () => {
  const { page } = visitor
  await visitor.open('/topics', 'orders')
  await page.keyboard.press('/')
  await visitor.waitForInputFocus()
  await page.keyboard.type('paym')
  await page.getByText('1 of 2').waitFor()
  assert.equal(new URL(page.url()).search, '?q=paym')
  await page.keyboard.press('Escape')
  await page.keyboard.press('j')
  await page.keyboard.press('Enter')
  await page.getByRole('heading', { name: TOPIC }).waitFor()
  await page.goBack()
  await page.getByText('1 of 2').waitFor()
  await page.keyboard.press('Control+k')
  await visitor.waitForInputFocus()
  await page.keyboard.type(`${TOPIC} 1@${stuckAt}`)
  await page.keyboard.press('Enter')
  await visitor.waitFor('amount is a string here')
  visitor.assertNoFaults('navigation')
})

test('the broker searches records, and the page shows how many were searched', { skip }, async () => {
  const { page } = visitor
  await visitor.open(
    `/topics/${TOPIC}?view=text&q=${encodeURIComponent('depot.city=Lyon amount>100')}`,
    /found, newest first\. Searched all 60 records/,
  )
  const rows = await page.locator('tbody tr').allInnerTexts()
  assert.ok(rows.length > 0 && rows.every((row) => row.includes('Lyon')), rows.join('\n'))
  visitor.assertNoFaults('search')
})

test('columns are chosen, and the listed records are downloaded', { skip }, async () => {
  const { page } = visitor
  await visitor.open(`/topics/${TOPIC}?q=${encodeURIComponent('depot.city=Lyon amount>100')}`, /Columns: \d+ of/)
  const amount = page.getByRole('columnheader', { name: 'amount' })
  await amount.waitFor()
  await page.getByText(/^Columns: /).click()
  await page.getByRole('checkbox', { name: 'amount' }).uncheck()
  await amount.waitFor({ state: 'detached' })
  const [download] = await Promise.all([page.waitForEvent('download'), page.getByText(/^Download the/).click()])
  const lines = (await text(await download.createReadStream())).trimEnd().split('\n')
  assert.ok(lines.every((line) => JSON.parse(line).offset >= 0 && !line.includes('amount')))
  await visitor.check('columns')
})

test('new records appear while the list is live', { skip }, async () => {
  const { page } = visitor
  await visitor.open('/topics/orders', 'No records yet')
  const connected = page.waitForResponse(/\/live/)
  await page.keyboard.press('l')
  await connected
  await send('POST', 'topics/orders/records', { records: [{ value: 'the first order' }] })
  await page.getByText('the first order').waitFor()
  visitor.assertNoFaults('live records')
})

test('a topic is created and deleted after a preview, and its name must be typed', { skip }, async () => {
  const { page } = visitor
  await visitor.open('/topics', 'orders')
  await page.getByRole('button', { name: 'Create topic…' }).click()
  await page.getByLabel('Name').fill('short.lived')
  await page.getByText('3 partitions with').waitFor()
  await visitor.check('create-topic')
  await page.getByRole('button', { name: 'Create topic', exact: true }).click()
  await page.getByRole('heading', { name: 'short.lived' }).waitFor()
  await page.getByRole('link', { name: 'Settings' }).click()
  await page.getByRole('button', { name: 'Delete topic…' }).click()
  await page.getByText('It can be undeleted until').waitFor()
  await page.getByLabel('Delete permanently').check()
  await page.getByText('This cannot be undone').waitFor()
  const button = page.getByRole('button', { name: 'Delete topic', exact: true })
  assert.ok(await button.isDisabled())
  await page.getByLabel('to confirm').fill('short.lived')
  await button.click()
  await page.getByRole('heading', { name: 'Topics' }).waitFor()
  await page.getByText('2 topics').waitFor()
  // The last requests for the topic arrive after it is deleted.
  visitor.assertNoFaults('deletion', /short\.lived/)
})

test('a stuck consumer links to its record', { skip }, async () => {
  const { page } = visitor
  await startStuckConsumer()
  await visitor.open(`/groups/${GROUP}`, new RegExp(`(Slow|Stuck) on partition 1 of ${TOPIC}`))
  await visitor.check('stuck-group')
  await page.getByRole('link', { name: 'Open the record' }).click()
  await page.getByText('has been processing this record').waitFor()
  await visitor.check('stuck-record')
  await visitor.open('/groups', GROUP)
  await visitor.check('groups-with-members')
})

test('a full disk is reported as one problem until space is freed', { skip: noDisk ?? false }, async () => {
  const makeRoom = brokers.fillDisk(2)
  await visitor.open('/', 'The disk of broker 2 is full')
  await visitor.check('full-disk')
  await visitor.open('/brokers/2', 'The disk of broker 2 is full')
  await visitor.check('full-disk-panel')
  makeRoom()
  await waitFor<Cluster>('cluster', ({ problems }) => problems.every(({ kind }) => kind !== 'disk-full'))
})

test('a killed broker is reported as one problem, and the console shows when it is disconnected', {
  skip,
}, async () => {
  const { page } = visitor
  await brokers.kill(3)
  await visitor.open('/', 'Broker 3 is unreachable')
  await visitor.check('lost-broker')
  await visitor.open(`/topics/${TOPIC}/partitions/1`, '2 of 3 replicas are in sync')
  await visitor.check('lost-replica')
  await visitor.open('/brokers/3', 'Check its process')
  await visitor.check('lost-broker-panel')
  const openPage = (name: string) => page.getByRole('banner').getByRole('link', { name }).click()
  const rates = page.getByRole('main').getByText(/\/s$|^idle$/)
  await page.setViewportSize({ width: 1360, height: 900 })
  await openPage('Topics')
  await rates.first().waitFor()
  await openPage('Brokers')
  await rates.first().waitFor()
  await brokers.kill(1)
  await page.getByText('This broker does not respond').waitFor()
  assert.equal(await rates.count(), 0)
  await openPage('Topics')
  await page.getByRole('link', { name: 'orders' }).waitFor()
  assert.equal(await rates.count(), 0)
  await openPage('Brokers')
  await page.getByText('The current state is unknown').waitFor()
  await visitor.check('cut-off', /ERR_CONNECTION/)
})
