/**
 * Tests `schema.registry.url`, and the ACLs of decoding. Broker 1 uses the built-in registry and leads all partitions.
 * Broker 2 uses an external registry, as after the first step of a rolling restart that adds the setting.
 */
import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { until } from '@stratalog/test-support'
import { loadConfig } from '../../config/load-config.ts'
import { freePorts } from '../../runtime/free-ports.ts'
import { externalRegistryOf } from '../../startup/core-settings.ts'
import { basicAuthHeader, requestHttp, type TestHttpResponse } from '../../testing/clients/http-request.ts'
import { startTestBroker, type TestBroker } from '../../testing/test-broker.ts'

const ADMIN = basicAuthHeader('admin', 'correct-horse')
const ALICE = basicAuthHeader('alice', 'a')

let directory: string
let registry: TestBroker
let builtIn: TestBroker
let external: TestBroker

function call({ bootstrap }: TestBroker, path: string, body?: unknown, headers = ADMIN): Promise<TestHttpResponse> {
  return requestHttp(bootstrap, path, { method: body === undefined ? 'GET' : 'POST', body, headers })
}

async function succeed(broker: TestBroker, path: string, body?: unknown, headers = ADMIN): Promise<string> {
  const { status, text } = await call(broker, path, body, headers)
  assert.ok(status < 300, `${path}: ${text}`)
  return text
}

/** Registers a record whose only field is the string `field`. */
async function register(broker: TestBroker, subject: string, field: string): Promise<void> {
  const schema = JSON.stringify({ type: 'record', name: 'R', fields: [{ name: field, type: 'string' }] })
  await succeed(broker, `/subjects/${subject}/versions`, { schema })
}

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'stratalog-registry-'))
  const [password, credentials] = [join(directory, 'password'), join(directory, 'credentials')]
  await writeFile(password, 'correct-horse')
  await writeFile(credentials, 'admin:correct-horse\n')
  const secured = {
    auth: 'required',
    authorization: 'on',
    'super.users': 'User:admin',
    'super.password.file': password,
  }
  const peer = `127.0.0.1:${(await freePorts(1))[0]}`
  const member = { ...secured, controllers: `1@${peer}` }
  registry = await startTestBroker({ settings: secured })
  builtIn = await startTestBroker({
    settings: { ...member, 'broker.id': 1, 'peer.listen': peer },
    topics: [{ name: 'orders', partitionCount: 1 }],
  })
  const url = `http://${registry.bootstrap}`
  const registrySettings = { 'schema.registry.url': url, 'schema.registry.credentials.file': credentials }
  external = await startTestBroker({
    settings: { ...member, ...registrySettings, 'broker.id': 2, 'peer.listen': '127.0.0.1:0' },
  })
  await register(registry, 'orders-value', 'city')
  await register(registry, 'hidden', 'code')
  await register(builtIn, 'orders-value', 'town')
  await register(builtIn, 'hidden', 'pin')
  await requestHttp(builtIn.bootstrap, '/v1/users/alice', { method: 'PUT', body: { password: 'a' }, headers: ADMIN })
  const acl = { principal: 'User:alice', host: '*', permission: 'allow', pattern: 'literal', operation: 'all' }
  await succeed(builtIn, '/v1/acls', { acls: [{ ...acl, resourceType: 'topic', resourceName: 'orders' }] })
  await until(async () => (await call(external, '/v1/topics/orders', undefined, ALICE)).status === 200)
})
after(async () => {
  await external.close()
  await Promise.all([builtIn.close(), registry.close()])
  await rm(directory, { recursive: true })
})

test('records use the external registry, and the registry API stays the built-in one', async () => {
  const records = [
    { value: { city: 'Porto' } },
    { value: { city: `${'x'.repeat(20_000)}Faro` } },
    { value: { code: 'x' }, valueSubject: 'hidden' },
  ]
  await succeed(external, '/v1/topics/orders/records?valueSubject=orders-value', { records })
  assert.match(await succeed(external, '/v1/topics/orders/records?decode=json'), /"value":\{"city":"Porto"\}/)
  assert.match(await succeed(external, '/schemas/ids/1'), /town/)
  assert.match(await succeed(external, '/v1/session'), /"usesExternalRegistry":true/)
})

test('a search filters on the serving broker if the leader cannot decode with its registry', async () => {
  for (const [filter, offset] of [
    ['city=Porto', 0],
    ['city=*Faro', 1],
  ]) {
    const { records, problems } = JSON.parse(await succeed(external, `/v1/topics/orders/search?filter=${filter}`))
    assert.deepEqual([records.length, records[0].offset, problems], [1, offset, []])
  }
})

test('only schemas that the caller may read are used, with either registry', async () => {
  for (const [broker, field] of [
    [external, 'code'],
    [builtIn, 'pin'],
  ] as const) {
    const { records } = JSON.parse(await succeed(broker, '/v1/topics/orders/records?decode=json', undefined, ALICE))
    assert.equal(records[0].valueSchemaId, 1)
    assert.equal(records[2].valueError, 'not authorized to describe any subject that has schema 2')
    const search = `/v1/topics/orders/search?filter=${field}=x`
    assert.match(await succeed(broker, search), /^\{"records":\[\{/)
    assert.match(await succeed(broker, search, undefined, ALICE), /^\{"records":\[\].*not authorized/)
    for (const query of ['valueSubject=hidden', 'valueSchemaId=2']) {
      const body = { records: [{ value: { [field]: 'y' } }] }
      assert.equal((await call(broker, `/v1/topics/orders/records?${query}`, body, ALICE)).status, 403)
    }
  }
})

test('while the registry is down, known schemas decode, and a filtered tail includes what it cannot test', async () => {
  await registry.stop()
  await succeed(external, '/v1/topics/orders/records', { records: [{ valueBase64: 'AAAAAAMA' }] })
  const text = await succeed(external, '/v1/topics/orders/records.ndjson?decode=json&filter=city=Porto')
  const [known, unknown, ...others] = text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  assert.deepEqual([known.value, unknown.valueBase64, others], [{ city: 'Porto' }, 'AAAAAAMA', []])
  assert.match(unknown.valueError, /the schema registry/)
})

test('invalid settings are rejected without repeating a secret', () => {
  const url = 'schema.registry.url'
  const rejects = (flags: Record<string, string>, message: RegExp): void =>
    assert.throws(
      () => externalRegistryOf(loadConfig({ flags }).settings),
      (error: Error) => message.test(error.message) && !error.message.includes('correct-horse'),
    )
  rejects({ [url]: 'https://admin:correct-horse@localhost' }, /must not contain credentials/)
  rejects({ [url]: 'localhost?password=correct-horse' }, /must be http: or https: URLs/)
  rejects({ 'schema.registry.token.file': 'token' }, /requires schema.registry.url/)
  const file = join(directory, 'password')
  rejects({ [url]: 'http://localhost', 'schema.registry.credentials.file': file }, /must contain USER:PASSWORD/)
  rejects({ [url]: 'https://localhost', 'schema.registry.ca.file': file }, /must contain PEM certificates/)
  rejects({ [url]: 'http://localhost', 'schema.registry.ca.file': file }, /requires an https: URL/)
})
