import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Client, createClient } from './client.ts'

test('a client from another copy of the same release is accepted; one of another release is rejected', async () => {
  const copy = (await import(`${import.meta.resolve('./client.ts')}?copy`)) as typeof import('./client.ts')
  assert.notEqual(copy.Client, Client)
  await using client = copy.createClient({ bootstrap: '127.0.0.1:1' })
  assert.ok((client as unknown) instanceof Client)
  const older = { options: {}, openStream: () => {}, version: '0.0.1' }
  assert.ok(!((older as unknown) instanceof Client))
  assert.throws(() => createClient(older as object), { code: 'INVALID_CONFIG', message: /another copy.*0\.0\.1/ })
  for (const value of [null, undefined, {}, 'client']) assert.ok(!((value as unknown) instanceof Client))
})

test('misspelled client and call options are rejected', async () => {
  assert.throws(() => createClient({ brokers: 'a:1' } as object), {
    message: /no option brokers: did you mean bootstrap/,
  })
  await using client = createClient({ bootstrap: '127.0.0.1:1' })
  const refused = { code: 'INVALID_CONFIG', message: /timeout: did you mean timeoutMs/ }
  await assert.rejects(client.admin.listTopics({ timeout: 5 } as object), refused)
  await assert.rejects(client.admin.createTopic({ name: 't', partitions: 3 } as never), { code: 'INVALID_CONFIG' })
})
