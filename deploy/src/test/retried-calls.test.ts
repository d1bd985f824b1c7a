/** `Client.call` does not wait for elections, so commands must use the admin API, `sendRequest` or `sendChange`. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'

const SOURCES = join(import.meta.dirname, '..')

test('commands use Client.call only where waiting is unwanted, or where they retry themselves', () => {
  const methods = readdirSync(SOURCES, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.ts') && !/\btest\b/.test(path))
    .flatMap((path) => [...readFileSync(join(SOURCES, path), 'utf8').matchAll(/\.call\(\s*(\w+Service\.\w+)/g)])
    .map(([, method]) => method)
  // A restore addresses particular brokers, and shell completion must respond at once.
  assert.deepEqual(methods.sort(), [
    'ProduceService.holdStandbys',
    'ProduceService.restoreBatches',
    'QueueAdminService.listQueues',
  ])
})
