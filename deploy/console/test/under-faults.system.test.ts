/** What the console does and says with lost responses, a second tab and dead brokers, against three real ones. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { after, before, test } from 'node:test'
import { basicAuthHeader } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import type { GroupDetails, PartitionList } from '@stratalog/proto/http-api'
import { eventually, TemporaryDirectory } from '@stratalog/test-support'
import type { Page } from 'playwright-core'
import { BrokerProcesses } from './broker-processes.ts'
import { findBrowser, NO_BROWSER } from './find-browser.ts'
import { PageVisitor } from './page-visitor.ts'

const executable = findBrowser()
const options = { skip: executable === null && NO_BROWSER, timeout: 240_000 }
const directory = new TemporaryDirectory()
let brokers: BrokerProcesses
let visitor: PageVisitor
let page: Page

before(async () => {
  if (executable === null) return
  execFileSync(process.execPath, [join(import.meta.dirname, '..', 'build.mjs')])
  const passwordFile = join(directory.path, 'password')
  writeFileSync(passwordFile, 'secret')
  const settings = { auth: 'required', 'super.users': 'User:admin', 'super.password.file': passwordFile }
  brokers = await BrokerProcesses.start({ count: 3, settings, smallDiskBrokerId: null })
  await eventually(() => send('POST', 'topics', { name: 'orders', partitionCount: 3, replicationFactor: 3 }))
  await send('POST', 'topics', { name: 'alone', partitionCount: 3, replicationFactor: 1 })
  const records = Array.from({ length: 30 }, (_, n) => ({
    partition: n % 3,
    value: JSON.stringify({ n, note: `=${n}` }),
  }))
  await send('POST', 'topics/orders/records', { records })
  visitor = await PageVisitor.start(executable, `http://${brokers.address(1)}`)
  page = visitor.page
  await visitor.open('/', 'Log in')
  await logIn()
})

after(async () => {
  await visitor?.[Symbol.asyncDispose]()
  await brokers?.[Symbol.asyncDispose]()
  directory[Symbol.dispose]()
})

async function send<Reply>(method: string, path: string, body?: object): Promise<Reply> {
  const headers = { 'content-type': 'application/json', ...basicAuthHeader('admin', 'secret') }
  const request = { method, headers, ...(body && { body: JSON.stringify(body) }) }
  const response = await fetch(`http://${brokers.address(1)}/v1/${path}`, request)
  const reply = await response.text()
  assert.ok(response.ok, reply)
  return JSON.parse(reply || 'null')
}

const click = (name: string): Promise<void> => page.getByRole('button', { name, exact: true }).click()
const fill = (label: string, value: string): Promise<void> =>
  page.getByRole('dialog').getByLabel(label, { exact: true }).fill(value)
const confirm = (name: string): Promise<void> => page.getByLabel(/to confirm/).fill(name)

async function logIn(): Promise<void> {
  await page.locator('[name=user]').fill('admin')
  await page.locator('[name=password]').fill('secret')
  await click('Log in')
  await page.getByRole('button', { name: 'Log out' }).waitFor()
}

async function committedOffsets(): Promise<(number | null)[]> {
  const { partitions } = await send<GroupDetails>('GET', 'groups/billing')
  return partitions.map(({ committedOffset }) => committedOffset)
}

test('a skip passes one record of its partition, also if it is repeated after a lost response', options, async () => {
  {
    await using client = createClient({ bootstrap: brokers.address(1), auth: { user: 'admin', password: 'secret' } })
    const offsets = [0, 1, 2].map((partition) => ({ topic: 'orders', partition, offset: 4 }))
    await client.admin.commitOffsets('billing', offsets)
  }
  await visitor.open('/groups/billing', 'Skip…')
  await click('Skip a record of orders-2')
  await confirm('billing')
  await page.route(/offsets$/, (route) => route.fetch().then(() => route.abort()), { times: 1 })
  await click('Skip')
  await visitor.waitFor('No response: the change may or may not be applied.')
  await page
    .getByRole('dialog')
    .getByLabel(/to confirm/)
    .press('Enter')
    .catch(() => undefined)
  await visitor.waitFor('The group has passed offset 4 already.')
  assert.deepEqual(await committedOffsets(), [4, 4, 5])
})

test('adding a user never replaces one, and the last administrator stays', options, async () => {
  await visitor.open('/access', 'Users with a password')
  await page.getByRole('button', { name: /^Add (a )?user…/ }).click()
  await fill('Name', ' admin')
  await fill('Password', 'another')
  await visitor.waitFor('The user "admin" exists')
  await assert.rejects(send('DELETE', 'users/admin'), /last administrator/)
})

test(
  'compaction asks for the name, a duration for its unit, and a click beside a dialog keeps it',
  options,
  async () => {
    await visitor.open('/topics/orders/settings', 'cleanup.policy')
    await click('Change cleanup.policy')
    await page.getByLabel('Value', { exact: true }).selectOption('compact')
    await visitor.waitFor('Compaction deletes all but the last record of each key.')
    await page.mouse.click(2, 2)
    assert.ok(await page.getByRole('button', { name: 'Change setting' }).isDisabled())
    await click('Cancel')
    await click('Change retention.ms')
    await fill('Value', '7')
    await visitor.waitFor('Enter a duration with its unit')
  },
)

test('a dialog deletes no more than it has shown, although the cluster has changed since', options, async () => {
  await send('POST', 'topics', { name: 'logs', partitionCount: 1 })
  await send('POST', 'topics/logs/records', { records: [{ value: 'old' }] })
  await visitor.open('/topics/logs/partitions/0', 'Delete records…')
  await click('Delete records…')
  await fill('All before offset', 'end')
  await confirm('logs-0')
  await send('POST', 'topics/logs/records', { records: [{ value: 'new' }] })
  await click('Delete records')
  await page.getByRole('dialog').waitFor({ state: 'hidden' })
  assert.equal((await send<PartitionList>('GET', 'topics/logs/partitions')).partitions[0]!.logStartOffset, 1)

  await visitor.open('/topics/logs/settings', 'retention.ms')
  await click('Change retention.ms')
  await fill('Value', '30 d')
  await visitor.waitFor(/^Changes from 7 d to 30 d/)
  await send('PATCH', 'topics/logs/settings', { set: { 'retention.ms': '-1' } })
  await click('Change setting')
  await visitor.waitFor(/^Records are deleted sooner/)
})

test('a job that was cancelled meanwhile is reported as too late', options, async () => {
  await send('POST', 'queues/mail?delayMs=3600000&id=later', {})
  await visitor.open('/queues/mail/scheduled', 'later')
  await page.getByRole('button', { name: /^Cancel/ }).click()
  await confirm('mail')
  await send('DELETE', 'queues/mail/delayed/later')
  await click('Cancel delayed job')
  await visitor.waitFor(/^Too late/)
})

test('a search survives opening a record, and is downloaded as CSV', options, async () => {
  await visitor.open(`/topics/orders?q=${encodeURIComponent('n>27')}`, 'Searched all 30 records')
  await page.locator('tbody a').first().click()
  await page.getByRole('link', { name: 'Close' }).click()
  await visitor.waitFor('2 found')
  const [download] = await Promise.all([page.waitForEvent('download'), click('As CSV')])
  assert.match(await text(await download.createReadStream()), /,29,"'=29",\r\n/)
})

test('a live view ends when records are hidden, and a second tab follows a logout', options, async () => {
  await visitor.open('/topics/orders', 'Newest first')
  await click('Live')
  await visitor.waitFor('Live, all records.')
  await send('PATCH', 'settings', { set: { 'console.records': 'false' } })
  await visitor.waitFor(/console\.records is false/i)
  await visitor.open('/registry', 'There are no subjects.')
  await send('PATCH', 'settings', { unset: ['console.records'] })

  const other = await page.context().newPage()
  await other.goto(`http://${brokers.address(1)}/topics`)
  await other.getByRole('link', { name: 'orders' }).waitFor()
  await click('Log out')
  await other.locator('[name=password]').waitFor()
  await other.close()
  await logIn()
})

test('a record that is produced while its leader fails is written once, or reported as unknown', options, async () => {
  const { partitions } = await send<PartitionList>('GET', 'topics/orders/partitions')
  if (partitions[0]!.leaderId !== 3)
    await eventually(() => send('PUT', 'topics/orders/partitions/0/leader', { brokerId: 3 }))
  await visitor.open('/topics/orders', 'Produce record…')
  await click('Produce record…')
  await fill('Value', 'during the failover')
  await page.getByRole('dialog').getByLabel('Partition').selectOption('0')
  await page.route(/records$/, (route) => brokers.kill(3).then(() => route.continue()), { times: 1 })
  await click('Produce')
  const outcome = await page
    .getByText(/may have been written|^during the failover$/)
    .first()
    .textContent()
  const { records } = await eventually(() =>
    send<{ records: unknown[] }>('GET', 'topics/orders/records?partition=0&from=10'),
  )
  assert.ok(outcome!.includes('may') ? records.length <= 1 : records.length === 1, `${outcome}: ${records.length}`)
})

test('with a broker down, unknown amounts are not zero', options, async () => {
  const { partitions } = await send<PartitionList>('GET', 'topics/alone/partitions')
  const { partition } = partitions.find(({ replicas }) => replicas[0]!.brokerId === 3)!
  await visitor.open('/topics/alone/partitions', `cannot be written or read (${partition})`)
  await visitor.open(`/topics/alone/partitions/${partition}`, 'The state of its replicas is unknown.')
  await visitor.open('/topics/alone/settings', 'retention.ms')
  await click('Change retention.ms')
  await fill('Value', '1 s')
  await visitor.waitFor('the amount is unknown, because a broker does not respond')
  assert.ok(await page.getByRole('button', { name: 'Change setting' }).isDisabled())
})
