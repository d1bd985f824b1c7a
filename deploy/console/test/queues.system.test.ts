/** The queue pages in a real browser, against a real broker. Each change is verified through the client library. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { setTimeout } from 'node:timers/promises'
import { createQueue, type Queue } from '@stratalog/consumer'
import { BrokerProcesses } from './broker-processes.ts'
import { findBrowser, NO_BROWSER } from './find-browser.ts'
import { PageVisitor } from './page-visitor.ts'

const READY_COUNT = 22
const HOUR_MS = 3_600_000

const executable = findBrowser()
const options = { skip: executable === null && NO_BROWSER, timeout: 240_000 }
let brokers: BrokerProcesses
let visitor: PageVisitor
let emails: Queue
let audit: Queue

before(async () => {
  if (executable === null) return
  execFileSync(process.execPath, [join(import.meta.dirname, '..', 'build.mjs')])
  brokers = await BrokerProcesses.start({ count: 1, settings: {}, smallDiskBrokerId: null })
  visitor = await PageVisitor.start(executable, `http://${brokers.address(1)}`)
  emails = createQueue({ bootstrap: brokers.address(1) }, 'emails')
  audit = createQueue(emails.client, 'emails', { group: 'audit' })
})

after(async () => {
  await audit?.close({ timeoutMs: 0 })
  await emails?.close({ timeoutMs: 0 })
  await visitor?.[Symbol.asyncDispose]()
  await brokers?.[Symbol.asyncDispose]()
})

/** Leaves three dead letters (0@0 to 0@2), one retrying job (0@3), one taken job (0@4), ready jobs, a schedule and a delayed job. */
async function fillQueue(): Promise<void> {
  await emails.put({ to: 'ann@example.org', template: 'welcome' }, { id: 'welcome-ann', headers: { region: 'eu' } })
  while ((await emails.stats()).ready === 0) await setTimeout(20)
  const jobs = Array.from({ length: READY_COUNT + 4 }, (_, index) => ({
    to: `user${index}@example.org`,
    invoice: index,
  }))
  await emails.putMany(jobs, { key: 'invoices.eu' })
  for (let count = 0; count < 3; count++) await (await emails.take()).fail(new RangeError('mailbox is full'))
  await (await emails.take()).retry({ delayMs: HOUR_MS, error: new Error('connection refused') })
  await (await emails.take()).progress(40)
  await emails.put({ template: 'digest' }, { cron: '0 8 1 1 *', timeZone: 'Europe/Berlin', id: 'yearly-digest' })
  await emails.put({ template: 'reminder' }, { delayMs: HOUR_MS, id: 'reminder-7' })
  await audit.pause()
  while ((await emails.dead.count()) < 3) await setTimeout(20)
}

async function click(name: string): Promise<void> {
  await visitor.page.getByRole('button', { name, exact: true }).click()
}

async function openTab(name: string, text: string | RegExp): Promise<void> {
  await visitor.page.getByRole('navigation', { name: 'Queue' }).getByRole('link', { name }).click()
  await visitor.waitFor(text)
}

/**
 * Submits the open dialog.
 * @param confirmation what must be typed first.
 */
async function submit(name: string, confirmation?: string): Promise<void> {
  const dialog = visitor.page.getByRole('dialog')
  const button = dialog.getByRole('button', { name, exact: true })
  if (confirmation !== undefined) {
    await dialog.getByText('This cannot be undone').waitFor()
    assert.ok(await button.isDisabled())
    await dialog.getByLabel('to confirm').fill(confirmation)
  }
  await button.click()
  await dialog.waitFor({ state: 'detached' })
}

test('without queues the list shows how to create one, and an unknown queue is an error', options, async () => {
  await visitor.open('/queues/emails', /no topic/)
  await visitor.page.getByRole('main').getByRole('link', { name: 'Queues' }).click()
  await visitor.waitFor('No queues yet')
  visitor.assertNoFaults('no queues', /404/)
})

test('the list has the counts of each group, and leads to the jobs of each state', options, async () => {
  const { page } = visitor
  await fillQueue()
  await visitor.open('/queues', '1 queue, 1 with dead letters')
  const [, own, other] = (await page.getByRole('row').allInnerTexts()).map((row) => row.replace(/\s+/g, ' '))
  assert.match(own!, /^emails 22 1 1 2 3 /)
  assert.match(other!, /^emails · audit ?paused 27 0 0 /)
  await visitor.check('queues')
  await page.getByRole('link', { name: 'emails', exact: true }).click()
  await visitor.waitFor('user4@example.org')
  await click('Next page')
  await visitor.waitFor('user25@example.org')
  assert.equal(await page.locator('.jobs > li').count(), 2)
  await openTab('Retrying', 'connection refused')
  await openTab('Taken', '40 %')
  await visitor.check('queue-taken')
})

test('a job is found by its id and removed', options, async () => {
  const { page } = visitor
  await visitor.open('/queues/emails', 'user4@example.org')
  await page.getByLabel('Job id').fill('0@26')
  await click('Find')
  await click('Remove 0@26')
  await submit('Remove job', '0@26')
  assert.equal(await emails.getJob('0@26'), null)
  assert.notEqual(await audit.getJob('0@26'), null)
  await page.getByRole('img', { name: 'Error' }).waitFor()
  visitor.assertNoFaults('removal', /404/)
})

test('dead letters show error and stack, and are retried or removed', options, async () => {
  const { page } = visitor
  await visitor.open('/queues/emails/dead', 'RangeError: mailbox is full')
  await page.getByText('Details').first().click()
  await page.getByRole('region', { name: 'Stack of 0@0' }).getByText('fillQueue').waitFor()
  await visitor.check('queue-dead')
  await click('Retry 0@0')
  await submit('Retry')
  await click('Remove 0@1')
  await submit('Remove dead letter', '0@1')
  assert.deepEqual(
    (await emails.dead.peek()).map(({ id }) => id),
    ['0@2'],
  )
  await click('Retry all…')
  await submit('Retry all')
  await visitor.waitFor('No dead letters')
  assert.equal((await emails.stats()).ready, READY_COUNT - 1 + 2)
  visitor.assertNoFaults('redrive')
})

test('schedules and delayed jobs show their next run, and are cancelled', options, async () => {
  await visitor.open('/queues/emails/scheduled', /0 8 1 1 \* Europe\/Berlin/)
  await visitor.waitFor(/due .*\(in (59 min|5\d min|1 h)/)
  await visitor.check('queue-scheduled')
  await click('Cancel yearly-digest')
  await submit('Cancel schedule', 'emails')
  await click('Cancel reminder-7')
  await submit('Cancel delayed job', 'emails')
  await visitor.waitFor('No delayed jobs')
  assert.equal((await emails.stats()).scheduled, 0)
  visitor.assertNoFaults('cancellation')
})

test('the controls change only the chosen group', options, async () => {
  const { page } = visitor
  await visitor.open('/queues/emails/controls', 'the group receives all jobs')
  await page.getByLabel('Group').selectOption('audit')
  await visitor.waitFor('Paused: the workers of audit')
  await click('Change rate limit…')
  await page.getByLabel('Deliveries').fill('100')
  await page.getByLabel('Period').fill('5m')
  await visitor.waitFor('stratalog queue rate-limit emails 100/5m --group audit')
  await submit('Set rate limit')
  await click('Add binding…')
  await page.getByLabel('Key pattern').fill('invoices.#')
  await page.getByLabel('Headers').fill('region=eu')
  await submit('Add binding', 'audit')
  const rateLimit = { max: 100, periodMs: 300_000 }
  const bindings = [{ key: 'invoices.#', headers: { region: 'eu' } }]
  assert.deepEqual(await audit.controls(), { paused: true, rateLimit, bindings })
  await visitor.waitFor('region=eu')
  await visitor.check('queue-controls')
  await click('Remove…')
  await submit('Remove binding')
  await click('Resume…')
  await submit('Resume')
  assert.deepEqual(await audit.controls(), { paused: false, rateLimit, bindings: [] })
  assert.deepEqual(await emails.controls(), { paused: false, rateLimit: null, bindings: [] })
})

test('the pages of its group and its topic link to the queue', options, async () => {
  const { page } = visitor
  await visitor.open('/groups/audit', 'A queue group')
  await page.getByRole('link', { name: 'queue emails' }).click()
  await visitor.waitFor('rate-limited')
  await page.getByRole('link', { name: 'Topic', exact: true }).click()
  await page.getByRole('link', { name: 'Open the queue' }).click()
  await click('Pause…')
  await submit('Pause')
  assert.equal((await emails.controls()).paused, true)
  visitor.assertNoFaults('links')
})

test('a read-only console offers no changes', options, async () => {
  const { page } = visitor
  await emails.client.admin.alterBrokerConfig(null, { set: { 'console.mode': 'read-only' } })
  await visitor.open('/queues/emails', 'user4@example.org')
  await page.getByText('Read-only').waitFor()
  assert.deepEqual(await page.getByRole('main').getByRole('button').allInnerTexts(), [
    'Find',
    'Previous page',
    'Next page',
  ])
})
