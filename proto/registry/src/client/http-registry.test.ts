/** Tests the HTTP client against local servers: requests, failover, timeouts and errors. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { type TestContext, test } from 'node:test'
import { NEVER_MS, until } from '@stratalog/test-support'
import { registryCodeOf } from '../registry-error.ts'
import { connectSchemaRegistry } from './http-registry.ts'

type Handler = (response: ServerResponse) => void

const hang: Handler = () => undefined
const reset: Handler = (response) => response.destroy()

function reply(status: number, body: unknown): Handler {
  return (response) => response.writeHead(status).end(typeof body === 'string' ? body : JSON.stringify(body))
}

/** Uses the handlers in order, and the last one for all further requests. */
async function serve(t: TestContext, ...handlers: Handler[]): Promise<{ url: string; requests: IncomingMessage[] }> {
  const requests: IncomingMessage[] = []
  const server = createServer((request, response) => {
    const handler = handlers[requests.push(request.resume()) - 1] ?? handlers.at(-1)!
    handler(response)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.after(() => server.close().closeAllConnections())
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, requests }
}

test("a request has the URL's path and credentials, and its subject unchanged", async (t) => {
  const { url, requests } = await serve(t, reply(200, []))
  const registry = connectSchemaRegistry(`${url.replace('//', '//ann:p%40ss@')}/base/`)
  await registry.versions('a/b ü', { deleted: true })
  await registry.setCompatibility('.', 'NONE')
  await connectSchemaRegistry({ url, auth: { token: 'abc' } }).deleteSubject('..')
  const basic = `Basic ${btoa('ann:p@ss')}`
  assert.deepEqual(
    requests.map(({ method, url: path, headers }) => [method, path, headers.authorization]),
    [
      ['GET', '/base/subjects/a%2Fb%20%C3%BC/versions?deleted=true', basic],
      ['PUT', '/base/config/.', basic],
      ['DELETE', '/subjects/..', 'Bearer abc'],
    ],
  )
})

test('a list is read to its end, whether or not the registry has pages', async (t) => {
  const subjectsOf = async (...handlers: Handler[]): Promise<string[]> =>
    await connectSchemaRegistry((await serve(t, ...handlers)).url).subjects()
  const { url, requests } = await serve(t, reply(200, ['a', 'b']), reply(200, ['b', 'c']), reply(200, []))
  assert.deepEqual(await connectSchemaRegistry(url).subjects({ deleted: true }), ['a', 'b', 'c'])
  assert.deepEqual(
    requests.map((each) => /deleted=true(?:&offset=(\d))?/.exec(each.url!)![1]),
    [undefined, '2', '4'],
  )
  assert.deepEqual(await subjectsOf(reply(200, ['a'])), ['a'])
  assert.deepEqual(await subjectsOf(reply(200, ['a']), reply(404, { error_code: 40401 })), ['a'])
  await assert.rejects(subjectsOf(reply(200, [...new Array(1000).keys()])), /lists exactly 1000 subjects/)
})

test('a failed request moves to the next URL, which later requests keep', async (t) => {
  const truncate: Handler = (response) => response.writeHead(200).write('{', () => response.destroy())
  const failing = await Promise.all([reset, reply(503, 'busy'), truncate].map((handler) => serve(t, handler)))
  const working = await serve(t, reply(200, { id: 7 }))
  const servers = [...failing, working]
  const registry = connectSchemaRegistry(servers.map(({ url }) => url).join(', '))
  for (const subject of ['a', 'b']) assert.equal(await registry.register(subject, { schema: '"int"' }), 7)
  assert.deepEqual(
    servers.map(({ requests }) => requests.length),
    [1, 1, 1, 2],
  )
})

test('concurrent requests that time out at one URL do not skip the next', async (t) => {
  const [silent, working] = [await serve(t, hang), await serve(t, reply(200, ['a']))]
  const registry = connectSchemaRegistry(`${silent.url},${working.url}`)
  const timeout = { code: 'SCHEMA_REGISTRY_UNAVAILABLE', message: /did not respond in time/ }
  await Promise.all([1, 2].map(() => assert.rejects(registry.subjects({ timeoutMs: 20 }), timeout)))
  // A deletion is not retried, so it succeeds only if it goes to the second URL.
  assert.deepEqual(await registry.deleteSubject('a'), ['a'])
})

test('a deletion is never repeated, and neither is a rejected request', async (t) => {
  const { url, requests } = await serve(t, reset, reply(409, { error_code: 409, message: 'field a' }))
  const registry = connectSchemaRegistry(url)
  await assert.rejects(registry.deleteVersion('a', 'latest'), { code: 'SCHEMA_REGISTRY_UNAVAILABLE' })
  await assert.rejects(registry.register('a', { schema: '"int"' }), { code: 'INCOMPATIBLE_SCHEMA', message: 'field a' })
  assert.equal(requests.length, 2)
})

test('a signal cancels a request in flight, and closes its connection', async (t) => {
  const { url, requests } = await serve(t, hang)
  const controller = new AbortController()
  const call = connectSchemaRegistry(url).subjects({ signal: controller.signal, timeoutMs: NEVER_MS })
  await until(() => requests.length === 1)
  controller.abort()
  await assert.rejects(call, { code: 'CANCELLED' })
  await until(() => requests[0]!.socket.destroyed)
})

test('only the error of the API makes an id unknown', async (t) => {
  const resolveWith = async (handler: Handler) => connectSchemaRegistry((await serve(t, handler)).url).resolve(1)
  assert.equal(await resolveWith(reply(404, { error_code: 40403, message: 'not found' })), null)
  const cases: [Handler, RegExp, number | null][] = [
    [reply(404, '<html>no such page</html>'), /status 404: <html>/, 404],
    [reply(401, { error_code: 40101, message: 'Unauthorized' }), /status 401: Unauthorized/, 401],
    [reply(302, ''), /status 302/, 302],
    [reply(200, '<html>'), /is not JSON/, null],
    [reply(200, 'null'), /contains no schema/, null],
  ]
  for (const [handler, message, code] of cases) {
    const outcome = resolveWith(handler)
    await assert.rejects(outcome, { code: 'SCHEMA_REQUEST_REJECTED', message })
    await assert.rejects(outcome, (error) => registryCodeOf(error) === code)
  }
})

test('invalid options are rejected without revealing a password', () => {
  for (const options of [
    { url: 'ftp://ann:secret@127.0.0.1' },
    { url: 'http://127.0.0.1/?key=secret' },
    { url: 'http://ann:secret@127.0.0.1', auth: { token: 'secret' } },
    { url: 'http://127.0.0.1', auth: { token: 'secret\n' } },
    { url: 'http://127.0.0.1', tls: {} },
    { url: 'https://127.0.0.1', tls: { ca: 'ca.pem' } },
  ]) {
    assert.throws(() => connectSchemaRegistry(options), { code: 'INVALID_CONFIG', message: /^(?!.*secret)/ })
  }
})
