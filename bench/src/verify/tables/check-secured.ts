/** Checks the catalog of a cluster with authentication and ACLs, with each way in which an engine can send a password. */
import assert from 'node:assert/strict'
import { createClient } from '@stratalog/client'
import { runTableWriter } from '@stratalog/consumer'
import { startSecuredStratalog } from '../kafka-compat/servers.ts'
import type { Catalog } from './engine.ts'
import { checkEngines, createTable, type Lake } from './lake.ts'
import { assertSameRows } from './rows.ts'

const PASSWORDS = { admin: 'the-password-of-admin', analyst: 'the-password-of-analyst' }
const ANALYST = { user: 'analyst', password: PASSWORDS.analyst }
const ACL = {
  resourceType: 'topic',
  pattern: 'literal',
  principal: 'User:analyst',
  permission: 'allow',
  host: '*',
} as const
const NOT_AUTHENTICATED = /401|unauthorized|not ?authorized|invalid_client/i

export async function checkSecured(openLake: Lake): Promise<void> {
  await using broker = await startSecuredStratalog(PASSWORDS)
  const address = broker.bootstrap
  await using client = createClient({ bootstrap: address, auth: { user: 'admin', password: PASSWORDS.admin } })
  const uri = `http://${address}/iceberg`
  const lake = { ...openLake, client, address, catalog: { uri } }
  const readable = await createTable(lake, 'readable', 'minio')
  const described = await createTable(lake, 'described', 'directory')
  const hidden = await createTable(lake, 'hidden', 'directory')
  for (const table of [readable, described, hidden]) await table.send([{ value: '{"n":1}', day: 0, cells: { n: 1 } }])
  await runTableWriter(client, { once: true, parallelism: 1 })
  await client.admin.security.createAcls([
    { ...ACL, name: readable.topic, operation: 'read' },
    { ...ACL, name: described.topic, operation: 'describe' },
  ])
  for (const scheme of ['oauth2', 'basic'] as const) {
    const catalog: Catalog = { uri, credentials: { scheme, ...ANALYST } }
    await checkEngines(lake, `with ${scheme}, the ACLs decide which tables are listed and read`, async (engine) => {
      assertSameRows(await engine.read({ catalog, table: readable.topic }), readable.rows)
      assert.deepEqual(await engine.listTables(catalog), [described.topic, readable.topic])
      for (const { topic } of [described, hidden]) {
        await assert.rejects(engine.read({ catalog, table: topic }), /403|forbidden/i)
      }
    })
    await checkEngines(lake, `with ${scheme}, a wrong password is rejected`, async (engine) => {
      const wrong = { uri, credentials: { scheme, ...ANALYST, password: 'wrong' } }
      await assert.rejects(engine.read({ catalog: wrong, table: readable.topic }), NOT_AUTHENTICATED)
    })
  }
  await checkEngines(lake, 'a request without credentials is rejected', async (engine) => {
    await assert.rejects(engine.read(readable.sources.catalog), NOT_AUTHENTICATED)
  })
}
