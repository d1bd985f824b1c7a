/** The schema pages and decoded records in a real browser, against a real broker. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'node:test'
import { BrokerProcesses } from './broker-processes.ts'
import { findBrowser, NO_BROWSER } from './find-browser.ts'
import { PageVisitor } from './page-visitor.ts'

const executable = findBrowser()
const options = { skip: executable === null && NO_BROWSER, timeout: 240_000 }
const ID = { name: 'id', type: 'long' }

function orderSchema(...fields: object[]): string {
  return JSON.stringify({ type: 'record', name: 'Order', fields })
}

test('schemas are registered, used for records, changed and deleted', options, async () => {
  execFileSync(process.execPath, [join(import.meta.dirname, '..', 'build.mjs')])
  await using brokers = await BrokerProcesses.start({ count: 1, settings: {}, smallDiskBrokerId: null })
  const origin = `http://${brokers.address(1)}`
  await using visitor = await PageVisitor.start(executable!, origin)
  await fetch(`${origin}/v1/topics`, { method: 'POST', body: '{"name":"orders","partitionCount":1}' })
  const { page } = visitor
  const dialog = page.getByRole('dialog')
  const click = (name: string) => page.getByRole('button', { name, exact: true }).click()
  const fill = (label: string, text: string) => dialog.getByLabel(label, { exact: true }).fill(text)
  const submit = async (name: string): Promise<void> => {
    await dialog.getByRole('button', { name, exact: true }).click()
    await dialog.waitFor({ state: 'detached' })
  }

  await visitor.open('/topics/orders/schemas', 'The registry has no subject')
  await click('Register schema…')
  await fill('Schema', orderSchema(ID))
  await submit('Register')
  await visitor.waitFor('Version 1, schema id 1')
  await click('New version…')
  await fill('Schema', orderSchema(ID, { name: 'city', type: 'string' }))
  await visitor.waitFor(/the new schema cannot read version 1.*city/)
  await visitor.check('schema-incompatible')
  await page.keyboard.press('Escape')
  await click('Change compatibility…')
  await dialog.getByLabel('Level').selectOption('NONE')
  await submit('Change')
  await visitor.waitFor('Compatibility: NONE')
  await click('New version…')
  await fill('Schema', orderSchema(ID, { name: 'city', type: 'string' }))
  await submit('Register')
  await visitor.waitFor('Version 2, schema id 2')
  await visitor.check('schema-subject')

  await visitor.open('/topics/orders', 'Produce record…')
  await click('Produce record…')
  await dialog.getByLabel('Encode JSON with the latest version of orders-value').waitFor()
  await fill('Value', '{"id": 1, "city": 5}')
  await dialog.getByRole('button', { name: 'Produce', exact: true }).click()
  await visitor.waitFor(/field city: expected a string/)
  visitor.assertNoFaults('mismatch', /status of 400/)
  await fill('Value', '{\n"id": 9007199254740993, "city": "Porto"}')
  await submit('Produce')
  await page.locator('.value-box').getByText('9007199254740993').waitFor()
  await visitor.open('/topics/orders?q=city=Porto', '9007199254740993')
  await page.getByRole('link', { name: '0', exact: true }).click()
  await visitor.waitFor('Decoded with')
  await visitor.check('decoded-record')
  await page.getByRole('link', { name: 'schema 2' }).click()
  await visitor.waitFor('orders-value, version 2')

  await visitor.open('/registry', 'NONE')
  await visitor.waitFor('AVRO')
  assert.deepEqual(await page.locator('tbody td').allTextContents(), ['orders-value', 'AVRO', '2', '2', 'NONE'])
  await visitor.check('schemas')
  await page.getByRole('link', { name: 'orders-value' }).click()
  await click('Delete version…')
  await submit('Delete')
  await visitor.waitFor('Version 2 (deleted)')
  await click('Delete subject…')
  await submit('Delete')
  await visitor.waitFor('There are no subjects.')
  await click('Deleted')
  await page.getByRole('link', { name: 'orders-value' }).click()
  await click('Delete subject permanently…')
  await dialog.getByLabel(/to confirm/).fill('orders-value')
  await submit('Delete')
  assert.deepEqual(await (await fetch(`${origin}/subjects?deleted=true`)).json(), [])
  // The cached list still has the subject until it is refreshed.
  visitor.assertNoFaults('deletion', /status of 404/)
})

test('with an external registry, a record is encoded and decoded with its schema', options, async () => {
  await using registry = await BrokerProcesses.start({ count: 1, settings: {}, smallDiskBrokerId: null })
  const url = `http://${registry.address(1)}`
  await using brokers = await BrokerProcesses.start({
    count: 1,
    settings: { 'schema.registry.url': url },
    smallDiskBrokerId: null,
  })
  const origin = `http://${brokers.address(1)}`
  const post = (to: string, body: object) =>
    fetch(to, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) })
  await post(`${url}/subjects/orders-value/versions`, { schema: orderSchema(ID) })
  await post(`${origin}/subjects/other-value/versions`, { schema: orderSchema({ name: 'cents', type: 'long' }) })
  await post(`${origin}/v1/topics`, { name: 'orders', partitionCount: 1 })
  await using visitor = await PageVisitor.start(executable!, origin)
  const { page } = visitor
  await visitor.open('/topics/orders', 'Produce record…')
  await page.getByRole('button', { name: 'Produce record…' }).click()
  await page.getByLabel('Encode JSON with the latest version of orders-value').check()
  await page.getByLabel('Value', { exact: true }).fill('{"id": 7}')
  await page.getByRole('button', { name: 'Produce', exact: true }).click()
  await visitor.waitFor('Decoded with')
  assert.match(String(await page.locator('.value-box').textContent()), /"id": 7/)
  assert.equal(await page.getByRole('link', { name: 'schema 1' }).count(), 0)
})
