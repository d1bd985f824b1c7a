import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { type S3TestServer, startS3TestServer } from '../testing/index.ts'
import { type Environment, parseBucketUrl } from './bucket-location.ts'
import type { ObjectStore } from './object-store.ts'
import { openStore } from './open-store.ts'
import { openThreadedStore } from './threaded-store.ts'

// If a thread takes the wrong environment, the SDK still must not query the instance metadata service.
process.env['AWS_EC2_METADATA_DISABLED'] = 'true'

const INVALID = { code: 'INVALID_CONFIG', metadata: { field: 'credentials' } }

interface Fixture {
  readonly server: S3TestServer
  /** The credentials file, which does not exist yet. */
  readonly path: string
  readonly open: (credentials: string, env?: Environment) => ObjectStore
}

async function start(t: TestContext): Promise<Fixture> {
  const server = await startS3TestServer()
  const directory = mkdtempSync(join(tmpdir(), 'stratalog-credentials-'))
  t.after(() => server.close().then(() => rmSync(directory, { recursive: true })))
  const open: Fixture['open'] = (credentials, env = server.env) => {
    const store = openStore(parseBucketUrl(server.url, { credentials }), { env })
    t.after(() => store.close())
    return store
  }
  return { server, path: join(directory, 'credentials'), open }
}

function profile(accessKeyId: string): string {
  return `[default]\naws_access_key_id = ${accessKeyId}\naws_secret_access_key = made-up\n`
}

test('keys and a session token come from the environment', async (t) => {
  const { server, open } = await start(t)
  await open('env').list('')
  await open('env', { ...server.env, AWS_SESSION_TOKEN: 'token' }).list('')
  const sent = server.requests.map(({ accessKeyId, sessionToken }) => `${accessKeyId} ${sessionToken}`)
  assert.deepEqual(sent, ['test-access-key null', 'test-access-key token'])
})

test('missing credentials fail without a request', async (t) => {
  const { server, path, open } = await start(t)
  for (const name of ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY']) {
    for (const value of [undefined, '']) {
      const store = open('env', { ...server.env, [name]: value })
      await assert.rejects(store.put('key', Buffer.alloc(1)), { ...INVALID, message: new RegExp(name) })
    }
  }
  await assert.rejects(open(`file:${path}`).list(''), { ...INVALID, message: /cannot be read: ENOENT/ })
  writeFileSync(path, profile('test-access-key').replace('default', 'other'))
  await assert.rejects(open(`file:${path}`).list(''), { ...INVALID, message: /default profile/ })
  assert.deepEqual(server.requests, [])
})

test('whitespace around a key is ignored, and other invalid characters are refused', async (t) => {
  const { server, open } = await start(t)
  await open('env', { ...server.env, AWS_ACCESS_KEY_ID: 'test-access-key\n' }).list('')
  const store = open('env', { ...server.env, AWS_SESSION_TOKEN: 'two\nlines' })
  await assert.rejects(store.list(''), { ...INVALID, message: /aws_session_token/ })
  assert.equal(server.requests.length, 1)
})

test('a wrong key is not retried', async (t) => {
  const { server, open } = await start(t)
  const store = open('env', { ...server.env, AWS_ACCESS_KEY_ID: 'wrong' })
  await assert.rejects(store.get('key'), { code: 'BUCKET_REQUEST_REJECTED', message: /InvalidAccessKeyId/ })
  assert.equal(server.requests.length, 1)
})

test('only the default profile of a file is used', async (t) => {
  const { server, path, open } = await start(t)
  const other = profile('other').replace('default', 'other')
  const text = `${other}${profile('test-access-key')}# aws_access_key_id = old\nAWS_SESSION_TOKEN=a=\n${other}`
  writeFileSync(path, text.replaceAll('\n', '\r\n'))
  await open(`file:${path}`).list('')
  assert.equal(server.requests[0]?.sessionToken, 'a=')
})

test('a credentials file is read again after 10 s, and after a failure', async (t) => {
  const { server, path, open } = await start(t)
  t.mock.timers.enable({ apis: ['Date'], now: Date.now() })
  const store = open(`file:${path}`)
  const usedKey = (): Promise<string | null> => store.list('').then(() => server.requests.at(-1)!.accessKeyId)
  server.accessKeyIds.add('first').add('second').add('third')
  await assert.rejects(usedKey(), INVALID)
  writeFileSync(path, profile('first'))
  assert.equal(await usedKey(), 'first')
  writeFileSync(path, profile('second'))
  t.mock.timers.tick(9000)
  assert.equal(await usedKey(), 'first')
  t.mock.timers.tick(1001)
  assert.equal(await usedKey(), 'second')
  writeFileSync(path, '')
  t.mock.timers.tick(10_001)
  await assert.rejects(usedKey(), INVALID)
  writeFileSync(path, profile('third'))
  assert.equal(await usedKey(), 'third')
})

test("the source `aws` uses the SDK's profiles", async (t) => {
  const { server, path } = await start(t)
  writeFileSync(path, profile('from-profile'))
  server.accessKeyIds.add('from-profile')
  const store = openThreadedStore(parseBucketUrl(server.url, { credentials: 'aws' }))
  t.after(() => store.close())
  // The thread takes its environment at the first request. This one has no other source of credentials.
  const { env } = process
  process.env = {
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_SHARED_CREDENTIALS_FILE: path,
    AWS_CONFIG_FILE: `${path}-none`,
  }
  const listing = store.list('')
  process.env = env
  await listing
  assert.equal(server.requests[0]?.accessKeyId, 'from-profile')
})
