/** `table.catalog` against a small catalog that applies only what these tests need. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { after, test } from 'node:test'
import { runTableWriter } from '@stratalog/consumer'
import { eventually } from '@stratalog/test-support'
import { TableFixture } from './table-fixture.ts'

type Json = Record<string, never>

const fixture = await TableFixture.start()
const catalog = {
  table: null as Record<string, unknown> | null,
  token: 'first',
  isDown: false,
  conflict: '',
  /** Like Nessie. */
  keepsOneSnapshot: false,
  requests: [] as string[],
}

async function respond(path: string, authorization: string | undefined, body: string): Promise<[number, object]> {
  if (catalog.isDown) return [503, {}]
  if (path === '/v1/oauth/tokens')
    return body.includes('client_secret=secret') ? [200, { access_token: catalog.token }] : [400, {}]
  if (authorization !== `Bearer ${catalog.token}`) return [401, {}]
  if (path === '/v1/config') return [200, { overrides: { prefix: 'main', 'namespace-separator': '%2E' } }]
  if (body === '')
    return !path.includes('/tables/') || catalog.table !== null ? [200, { metadata: catalog.table }] : [404, {}]
  const request: Json = JSON.parse(body)
  if (catalog.conflict !== '') return [409, { error: { message: catalog.conflict } }]
  if (catalog.keepsOneSnapshot && body.includes('remove-snapshots')) return [500, {}]
  catalog.requests.push(path)
  catalog.table ??= JSON.parse(await readFile(String(request['metadata-location']).replace('file://', ''), 'utf8'))
  for (const { action, snapshot, updates, 'snapshot-ids': ids } of (request['updates'] ?? []) as Json[]) {
    if (action === 'set-properties') Object.assign(catalog.table!['properties']!, updates)
    const known = catalog.table!['snapshots'] as Json[]
    if (action === 'remove-snapshots')
      catalog.table!['snapshots'] = known.filter((each) => each['snapshot-id'] !== ids![0])
    if (action !== 'add-snapshot') continue
    const { 'snapshot-id': id, 'sequence-number': number } = snapshot! as Json
    const snapshots = [...(catalog.keepsOneSnapshot ? [] : known), snapshot]
    Object.assign(catalog.table!, { snapshots, 'current-snapshot-id': id, 'last-sequence-number': number })
  }
  return [200, {}]
}

const server = createServer(async (request, response) => {
  const [status, body] = await respond(request.url!, request.headers.authorization, await text(request))
  response.writeHead(status, { 'content-type': 'application/json', connection: 'close' }).end(JSON.stringify(body))
}).listen(0, '127.0.0.1')
await once(server, 'listening')
after(async () => {
  server.close()
  await fixture[Symbol.asyncDispose]()
})

async function write(id: number, credential = 'writer:secret'): Promise<void> {
  await fixture.produce('orders', id)
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  await runTableWriter(fixture.client, { once: true, parallelism: 1, catalog: { url, credential } })
}

function hasLag(count: number): Promise<void> {
  return eventually(async () =>
    assert.equal((await fixture.client.admin.tables.describe('orders')).contents?.catalogLag, count),
  )
}

test('a table is registered once and then updated, until another engine changes it', async () => {
  await fixture.createTopic('orders', { 'table.catalog': 'eu.shop.{topic}' })
  catalog.conflict = 'this property is not supported'
  await assert.rejects(write(0), { code: 'CATALOG_REQUEST_REJECTED', message: /409.*this property is not supported/ })
  catalog.conflict = ''
  await write(1)
  // Lakekeeper refuses such properties.
  assert.doesNotMatch(JSON.stringify(catalog.table!['properties']), /write\.\w+\.path/)
  catalog.token = 'second'
  await write(2)
  assert.deepEqual(catalog.requests, [
    '/v1/main/namespaces/eu%2Eshop/register',
    '/v1/main/namespaces/eu%2Eshop/tables/orders',
  ])
  await hasLag(0)
  await assert.rejects(write(3, 'writer:wrong'), { code: 'CATALOG_REQUEST_REJECTED' })
  await assert.rejects(fixture.write('orders'), /has no catalog/)
  catalog.isDown = true
  await assert.rejects(write(4), { code: 'CATALOG_UNAVAILABLE' })
  await hasLag(2)
  catalog.isDown = false
  await write(5)
  await hasLag(0)
  for (const keepsOneSnapshot of [false, true]) {
    // The table no longer has the catalog's only snapshot.
    const table = catalog.table as Json
    const state = table['properties']!['stratalog.mirrored'] as string
    Object.assign(table['properties']!, { 'stratalog.mirrored': state.replace(/\d+/, '7') })
    const snapshots = [{ ...(table['snapshots']! as Json[]).at(-1), 'snapshot-id': 7 }]
    Object.assign(catalog, { keepsOneSnapshot, table: { ...table, 'current-snapshot-id': 7, snapshots } })
    await write(6)
    assert.deepEqual(
      (catalog.table!['snapshots'] as Json[]).map((each) => each['snapshot-id']),
      [catalog.table!['current-snapshot-id']],
    )
  }
  catalog.table!['last-sequence-number'] = 99
  await assert.rejects(write(6), { code: 'TABLE_MISMATCH', message: /changed by another engine/ })
})
