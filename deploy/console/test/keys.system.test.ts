/** The Keys tab in a real browser, against a real broker. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'node:test'
import { BrokerProcesses } from './broker-processes.ts'
import { findBrowser, NO_BROWSER } from './find-browser.ts'
import { PageVisitor } from './page-visitor.ts'

const executable = findBrowser()
const options = { skip: executable === null && NO_BROWSER, timeout: 240_000 }

test('a key is created, updated after a conflict, and deleted', options, async () => {
  execFileSync(process.execPath, [join(import.meta.dirname, '..', 'build.mjs')])
  await using brokers = await BrokerProcesses.start({ count: 1, settings: {}, smallDiskBrokerId: null })
  const origin = `http://${brokers.address(1)}`
  await using visitor = await PageVisitor.start(executable!, origin)
  const { page } = visitor
  const dialog = page.getByRole('dialog')
  const click = (name: string) => page.getByRole('button', { name, exact: true }).click()
  const save = async (button: string, value: string): Promise<void> => {
    await click(button)
    await dialog.getByLabel('Value', { exact: true }).fill(value)
    await click('Save')
    await page.getByRole('cell', { name: value }).waitFor()
  }

  await fetch(`${origin}/v1/topics`, { method: 'POST', body: '{"name":"stock","partitionCount":1}' })
  await visitor.open('/topics/stock/keys', 'This topic has no key index.')
  await page.getByRole('link', { name: 'settings', exact: true }).click()
  await visitor.waitFor('cleanup.policy')
  await fetch(`${origin}/v1/topics/stock/settings`, { method: 'PATCH', body: '{"set":{"key.index":"true"}}' })
  await visitor.open('/topics/stock/keys', '1 of 1 partition ready.')
  await page.getByLabel('Key', { exact: true }).fill('../apples')
  await click('Look up')
  await save('Create…', 'first')

  await click('Update…')
  await fetch(`${origin}/v1/topics/stock/value?key=../apples`, { method: 'POST', body: 'concurrent' })
  await click('Save')
  await visitor.waitFor(/The key is at version \d+ .*does not satisfy the condition/)
  await page.keyboard.press('Escape')
  await page.locator('.value-box').getByText('concurrent').waitFor()
  await save('Update…', '{"count":5}')
  await visitor.check('keys', /status of (404|409|412)/)

  await click('Delete…')
  await click('Delete')
  await visitor.waitFor('The key is absent')
  await page.getByRole('cell', { name: 'tombstone' }).waitFor()
  assert.deepEqual(await page.locator('tbody td:last-child').allTextContents(), [
    'first',
    'concurrent',
    '{"count":5}',
    'tombstone',
  ])
})
