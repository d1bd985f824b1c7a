/** Checks that the CLI and the docs agree with the registry of state kinds. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { STATE_KINDS } from '@stratalog/proto'
import { runCommand } from '../run-command.ts'

test('the CLI has the commands that list and delete each kind', async () => {
  const commands = Object.values(STATE_KINDS).flatMap(({ listCommand, deleteCommand }) =>
    [listCommand, deleteCommand ?? []].flat(),
  )
  for (const command of new Set(commands)) {
    const { stdout } = await runCommand([...command.split(' '), '--help'])
    assert.match(String(stdout), new RegExp(`^Usage: stratalog ${command}\\b`))
  }
})

test('docs/backup.md has a row for each kind', () => {
  const page = readFileSync(new URL('../../../../docs/backup.md', import.meta.url), 'utf8')
  for (const { noun } of Object.values(STATE_KINDS)) assert.ok(page.includes(`\n| ${noun} |`), noun)
})
