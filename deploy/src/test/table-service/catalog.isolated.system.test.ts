/** Tests the Iceberg REST catalog on a secured broker, and the permission to set a location. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { basicAuthHeader, requestHttp, startTestBroker, type TestBroker } from '@stratalog/broker/testing'
import { S3_TEST_ENV, type S3TestServer, startS3TestServer } from '@stratalog/bucket/testing'
import { type Client, createClient } from '@stratalog/client'
import { TemporaryDirectory, until } from '@stratalog/test-support'
import { commitTable } from './table-fixture.ts'

Object.assign(process.env, S3_TEST_ENV)

const ADMIN = basicAuthHeader('admin', 'secret')
const ANA = basicAuthHeader('ana', 'p:w&d')
const TABLES = '/namespaces/topics/tables'

const directory = new TemporaryDirectory()
let broker: TestBroker
let s3: S3TestServer
let admin: Client

before(async () => {
  writeFileSync(directory.join('password'), 'secret')
  const security = { auth: 'required', authorization: 'on', 'super.users': 'User:admin' }
  const settings = { 'super.password.file': directory.join('password'), 'connection.failed.authentication.delay.ms': 0 }
  broker = await startTestBroker({ settings: { ...security, ...settings } })
  s3 = await startS3TestServer()
  admin = createClient({ bootstrap: broker.bootstrap, auth: { user: 'admin', password: 'secret' } })
  await admin.admin.security.setPassword('ana', 'p:w&d')
  const onTopic = { principal: 'User:ana', resourceType: 'topic' } as const
  await admin.admin.security.createAcls([
    { ...onTopic, name: 'Shop.order-lines', operation: 'read' },
    { ...onTopic, name: 'salaries', operation: 'describe' },
    { ...onTopic, name: 'own', operation: 'all' },
  ])
  for (const topic of ['Shop.order-lines', 'salaries', 'hidden']) await createTable(topic)
})
after(async () => {
  await admin.close()
  await broker.close()
  await s3.close()
  directory[Symbol.dispose]()
})

async function createTable(name: string, location = directory.join(name)): Promise<void> {
  await admin.admin.createTopic({ name, partitionCount: 1, configs: { 'table.location': location } })
  await commitTable(admin, name, { offsets: [0] })
}

function send(line: string, headers = ADMIN, body?: string) {
  const [method = '', path = ''] = line.split(' ')
  return requestHttp(broker.bootstrap, `/iceberg/v1${path}`, { method, headers, body })
}

/** Returns `STATUS TYPE: MESSAGE`. */
async function errorOf(line: string, headers = ADMIN): Promise<string> {
  const { status, json } = await send(line, headers)
  const { type, code, message } = json!['error'] as Record<string, unknown>
  assert.equal(code, status)
  return `${status} ${type}: ${message}`
}

function requestToken(form: Record<string, string>, headers = {}) {
  return send('POST /oauth/tokens', headers, String(new URLSearchParams({ grant_type: 'client_credentials', ...form })))
}

test('every advertised endpoint is served', async () => {
  const { endpoints } = (await send('GET /config?warehouse=any')).json as { endpoints: string[] }
  assert.equal(endpoints.length, 9)
  for (const endpoint of endpoints) {
    const line = endpoint.replace('/v1/{prefix}', '').replace('{namespace}', 'topics').replace('{table}', 'hidden')
    const expected = endpoint.includes('{view}') ? 404 : endpoint.startsWith('HEAD') ? 204 : 200
    assert.equal((await send(line.replace('{view}', 'v'))).status, expected, endpoint)
  }
  assert.deepEqual((await send('GET /namespaces')).json, { namespaces: [['topics']] })
  assert.deepEqual((await send('GET /namespaces?parent=topics')).json, { namespaces: [] })
  assert.equal((await send(`POST ${TABLES}/hidden/metrics`, ADMIN, '{}')).status, 204)
})

test("errors have Iceberg's format, and every write is rejected", async () => {
  await admin.admin.createTopic({ name: 'plain' })
  await admin.admin.createTopic({ name: 'new', configs: { 'table.location': directory.join('new') } })
  assert.match(await errorOf('GET /namespaces/other/tables'), /^404 NoSuchNamespaceException/)
  assert.match(await errorOf(`GET ${TABLES}/missing`), /^404 NoSuchTableException/)
  assert.match(await errorOf(`GET ${TABLES}/plain`), /^404 NoSuchTableException.*table.location is not set/)
  assert.match(await errorOf(`GET ${TABLES}/new`), /^404 NoSuchTableException.*not been created yet.*table run/)
  assert.match(await errorOf('GET /config', {}), /^401 NotAuthorizedException/)
  for (const line of ['POST /namespaces', `POST ${TABLES}/hidden`, `DELETE ${TABLES}/hidden`, 'POST /tables/rename']) {
    assert.match(await errorOf(line), /^403 ForbiddenException: this catalog is read-only/)
  }
})

test('a load returns the newest metadata file unchanged', async () => {
  const { key, version } = await commitTable(admin, 'hidden', { offsets: [1] }, 1)
  const text = readFileSync(directory.join('hidden', key), 'utf8').replace(
    /(snapshot-id": ?)\d+/g,
    '$19007199254740993',
  )
  const path = directory.join('hidden', 'metadata', `v${version + 1}.metadata.json`)
  writeFileSync(path, text)
  const response = await send(`GET ${TABLES}/hidden`)
  assert.equal(response.text, `{"metadata-location":"file://${path}","config":{},"metadata":${text}}`)
  assert.match(text, /9007199254740993/)
})

test('listing needs Describe, and loading needs Read', async () => {
  const { identifiers } = (await send(`GET ${TABLES}`, ANA)).json as { identifiers: { name: string }[] }
  assert.deepEqual(
    identifiers.map(({ name }) => name),
    ['Shop.order-lines', 'salaries'],
  )
  assert.equal((await send(`GET ${TABLES}/Shop.order-lines`, ANA)).status, 200)
  assert.equal((await send(`HEAD ${TABLES}/salaries`, ANA)).status, 204)
  for (const name of ['salaries', 'hidden', 'HIDDEN', 'missing']) {
    assert.match(await errorOf(`GET ${TABLES}/${name}`, ANA), new RegExp(`^403 ForbiddenException.*"${name}"`))
  }
  await using ana = createClient({ bootstrap: broker.bootstrap, auth: { user: 'ana', password: 'p:w&d' } })
  const tables = await ana.admin.tables.list()
  assert.deepEqual(
    tables.map(({ location, fields }) => [location, fields]),
    [
      [directory.join('Shop.order-lines'), ''],
      [null, null],
    ],
  )
})

test('a name matches in any case, unless that is ambiguous', async () => {
  const locationOf = async (path: string) => String((await send(`GET ${path}`)).json!['metadata-location'])
  assert.match(await locationOf('/namespaces/TOPICS/tables/shop%2Eorder-lines'), /Shop.order-lines/)
  await createTable('Salaries', directory.join('upper'))
  assert.match(await locationOf(`${TABLES}/Salaries`), /upper/)
  assert.match(await errorOf(`GET ${TABLES}/SALARIES`), /^400 .*matches the topics Salaries and salaries/)
})

test('the table of an earlier topic with the same name is not served', async () => {
  await createTable('again')
  await admin.admin.deleteTopic('again')
  await admin.admin.createTopic({ name: 'again', configs: { 'table.location': directory.join('again') } })
  assert.match(await errorOf(`GET ${TABLES}/again`), /^422 .*an earlier topic again.*still readable by its path.*adopt/)
  const { state, error, contents } = await admin.admin.tables.describe('again')
  assert.deepEqual([state, error?.code, contents], ['failed', 'TABLE_MISMATCH', null])
})

test('only tables that can be loaded are listed', async () => {
  const listed = async (): Promise<string[]> => {
    const { identifiers } = (await send(`GET ${TABLES}`)).json as { identifiers: { name: string }[] }
    return identifiers.map(({ name }) => name)
  }
  await createTable('replaced')
  await admin.admin.deleteTopic('replaced')
  for (const name of ['replaced', 'pending']) {
    await admin.admin.createTopic({ name, partitionCount: 1, configs: { 'table.location': directory.join(name) } })
  }
  for (const name of await listed()) assert.equal((await send(`GET ${TABLES}/${name}`)).status, 200, name)
  await commitTable(admin, 'pending', { offsets: [0] })
  assert.ok((await listed()).includes('pending'))
})

test('a table in a bucket comes with its endpoint, and concurrent loads share requests', async () => {
  await createTable('remote', `${s3.urlOf('lake/remote')}&region=eu-west-1&credentials=env`)
  const { config } = (await send(`GET ${TABLES}/remote`)).json!
  const region = { 's3.region': 'eu-west-1', 'client.region': 'eu-west-1' }
  assert.deepEqual(config, { 's3.endpoint': s3.endpoint, 's3.path-style-access': 'true', ...region })
  s3.requests.length = 0
  const gate = Promise.withResolvers<void>()
  s3.inject({ type: 'hold', until: gate.promise })
  const loads = Array.from({ length: 20 }, () => send(`GET ${TABLES}/remote`))
  await until(() => s3.requests.length > 0)
  assert.equal((await send(`GET ${TABLES}/salaries`)).status, 200, 'other locations are not delayed')
  gate.resolve()
  assert.ok((await Promise.all(loads)).every(({ status }) => status === 200))
  assert.ok(s3.requests.length < 20, `${s3.requests.length} requests`)
  s3.clearFaults()
  s3.inject({ type: 'error', status: 403 })
  assert.match(await errorOf(`GET ${TABLES}/remote`), /^500 ServiceFailureException/)
  s3.clearFaults()
})

test('a password gets a token that only the catalog accepts, until the password changes', async () => {
  const wrong = await requestToken({ client_id: 'ana', client_secret: 'wrong' })
  assert.deepEqual([wrong.status, wrong.json!['error']], [401, 'invalid_client'])
  assert.equal((await requestToken({})).status, 401)
  assert.equal((await requestToken({ grant_type: 'password' })).json!['error'], 'unsupported_grant_type')
  assert.equal((await requestToken({ scope: 'x'.repeat(9000) })).status, 413)
  assert.equal((await requestToken({}, ANA)).status, 200)
  const issued = (await requestToken({ client_id: 'ana', client_secret: 'p:w&d' })).json!
  const exchange = { grant_type: 'urn:ietf:params:oauth:grant-type:token-exchange' }
  const renewed = await requestToken({ ...exchange, subject_token: String(issued['access_token']) })
  const token = String(renewed.json!['access_token'])
  const bearer = { authorization: `Bearer ${token}` }
  assert.equal(issued['expires_in'], 12 * 3600)
  assert.equal((await send(`GET ${TABLES}/Shop.order-lines`, bearer)).status, 200)
  assert.equal((await send(`GET ${TABLES}/salaries`, bearer)).status, 403)
  for (const headers of [bearer, { cookie: `stratalog-session=${token.replace('stratalog_iceberg_', '')}` }]) {
    assert.equal((await requestHttp(broker.bootstrap, '/v1/topics', { headers })).status, 401)
  }
  await admin.admin.security.setPassword('ana', 'p:w&d')
  assert.match(await errorOf('GET /config', bearer), /^401 .*invalid or has expired/)
  assert.equal((await requestToken({ ...exchange, subject_token: token })).status, 401)
})

test("a topic's owner may resend or remove its location, but not change it", async () => {
  await using ana = createClient({ bootstrap: broker.bootstrap, auth: { user: 'ana', password: 'p:w&d' } })
  const denial = { code: 'CLUSTER_AUTHORIZATION_FAILED', message: /required to set table.location/ }
  const configs = { 'table.location': directory.join('own') }
  await assert.rejects(ana.admin.createTopic({ name: 'own', configs }), denial)
  await admin.admin.createTopic({ name: 'own', configs })
  await ana.admin.alterTopicConfig('own', { set: { ...configs, 'table.fields': 'id:int64' } })
  await assert.rejects(ana.admin.alterTopicConfig('own', { set: { 'table.location': directory.join('x') } }), denial)
  await ana.admin.alterTopicConfig('own', { set: { 'table.location': '' } })
  await assert.rejects(ana.admin.alterTopicConfig('own', { set: configs }), denial)
})

test('responses count against the read quota', async () => {
  await admin.admin.security.setQuotas({ user: 'ana' }, { set: { consumer_byte_rate: 1 } })
  await send(`GET ${TABLES}/Shop.order-lines`, ANA)
  assert.match(await errorOf(`GET ${TABLES}/Shop.order-lines`, ANA), /^429 /)
})
