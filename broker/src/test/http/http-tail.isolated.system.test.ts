/**
 * Streaming records over HTTP without a client library: no record is skipped, and a reader can resume after a
 * disconnect.
 */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect } from 'node:net'
import { after, before, test } from 'node:test'
import { AdminService } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { WebSocket } from 'ws'
import { basicAuthHeader, requestHttp, type TestHttpResponse } from '../../testing/clients/http-request.ts'
import { type ServerEvent, serverEvents } from '../../testing/clients/server-events.ts'
import { WireClient } from '../../testing/clients/wire-client.ts'
import { startTestBroker, type TestBroker } from '../../testing/test-broker.ts'

type Json = Readonly<Record<string, unknown>>

let broker: TestBroker
let client: WireClient
before(async () => {
  broker = await startTestBroker()
  client = new WireClient(broker.bootstrap)
})
after(async () => {
  client[Symbol.dispose]()
  await broker[Symbol.asyncDispose]()
})

async function createTopic(name: string, partitionCount = 1, configs: Readonly<Record<string, string>> = {}) {
  await client.call(AdminService.createTopic, { name, partitionCount, configs })
}

function post(path: string, body: unknown, headers: Readonly<Record<string, string>> = {}): Promise<TestHttpResponse> {
  return requestHttp(broker.bootstrap, `/v1/topics/${path}`, { method: 'POST', body, headers })
}

async function write(topic: string, values: readonly string[], partition = 0): Promise<void> {
  const response = await post(`${topic}/records`, { records: values.map((value) => ({ value, partition })) })
  assert.equal(response.status, 200, response.text)
}

function numbers(from: number, to: number): string[] {
  return Array.from({ length: to - from }, (_, i) => String(from + i))
}

type Event = Omit<ServerEvent, 'data'> & { readonly data: Json | null }

/** Reads until there are `count` events with data. */
async function events(path: string, count: number, headers: Readonly<Record<string, string>> = {}): Promise<Event[]> {
  const found: Event[] = []
  let left = count
  for await (const event of serverEvents(broker.bootstrap, `/v1/topics/${path}`, headers)) {
    const data = event.data === null ? null : (JSON.parse(event.data) as Json)
    found.push({ ...event, data })
    if (data !== null) left--
    if (left <= 0) break
  }
  return found
}

const valuesOf = (found: readonly Event[]): unknown[] => found.flatMap(({ data }) => data?.['value'] ?? [])

test('an interrupted tail resumes after the last event, whatever was written meanwhile', async () => {
  await createTopic('tail', 2)
  await write('tail', ['before'])
  const [start] = await events('tail/tail', 0)
  assert.equal(start?.id, '0@1,1@0')
  await write('tail', numbers(0, 1000))
  await write('tail', numbers(1000, 2000), 1)
  const seen: unknown[] = []
  let id = start.id
  while (seen.length < 2000) {
    const part = (await events('tail/tail', Math.min(300, 2000 - seen.length), { 'last-event-id': id })).filter(
      ({ data }) => data !== null,
    )
    // The connection breaks somewhere in the middle of what was sent.
    const kept = part.slice(0, Math.ceil(part.length * 0.7))
    seen.push(...valuesOf(kept))
    id = kept.at(-1)!.id
  }
  assert.deepEqual(
    seen.map(Number).sort((a, b) => a - b),
    numbers(0, 2000).map(Number),
  )
  assert.equal(id, '0@1001,1@1000')
  const found = await events('tail/tail?from=1@earliest,0@1000&filter=9', 2)
  assert.deepEqual(valuesOf(found).slice(0, 2).sort(), ['1009', '999'].sort())
})

test('a reader that was away too long learns which records were deleted', async () => {
  await createTopic('gone')
  await write('gone', numbers(0, 10))
  const deleted = await requestHttp(broker.bootstrap, '/v1/topics/gone/partitions/0/records?before=7', {
    method: 'DELETE',
  })
  assert.ok(deleted.status < 300, deleted.text)
  const found = await events('gone/tail', 4, { 'last-event-id': '0@2' })
  const [gap, ...rest] = found.filter(({ data }) => data !== null)
  assert.deepEqual(gap, { id: '0@7', event: 'gap', data: { partition: 0, offset: 2, nextOffset: 7 } })
  assert.deepEqual(valuesOf(rest), ['7', '8', '9'])
  const lines = await requestHttp(broker.bootstrap, '/v1/topics/gone/records.ndjson?from=0@2')
  assert.equal(lines.text.split('\n')[0], '{"gap":{"partition":0,"offset":2,"nextOffset":7}}')
})

test('an invalid position is rejected before anything is sent', async () => {
  await createTopic('positions', 2)
  for (const [query, status, text] of [
    ['from=3', 400, /specify the partition, as in 0@3/],
    ['from=0@99', 404, /offset 99/],
    ['from=2@0', 404, /partition 2/],
    ['from=0@1,0@2', 400, /twice/],
    ['from=0@1,x', 400, /such as 0@17/],
    ['from=0@9007199254740993', 400, /below 2\^53/],
    ['filter=p=7', 400, /no partition/],
  ] as const) {
    const response = await requestHttp(broker.bootstrap, `/v1/topics/positions/tail?${query}`)
    assert.equal(response.status, status, `${query}: ${response.text}`)
    assert.match(response.text, text)
  }
  const headers = { 'last-event-id': 'x@1' }
  const response = await requestHttp(broker.bootstrap, '/v1/topics/positions/tail', { headers })
  assert.match(response.text, /"field":"last-event-id"/)
})

/** Messages until there are `count`, or the WebSocket is closed. */
async function messages(socket: WebSocket, count: number): Promise<Json[]> {
  const found: Json[] = []
  socket.on('message', (data: Buffer) => {
    found.push(JSON.parse(data.toString()) as Json)
    if (found.length === count) socket.close()
  })
  await once(socket, 'close')
  return found
}

function open(path: string, headers: Readonly<Record<string, string>> = {}): WebSocket {
  return new WebSocket(`ws://${broker.bootstrap}/v1/topics/${path}`, { headers })
}

test('a WebSocket has the same records, and each has its resume position', async () => {
  await createTopic('socket', 2)
  const socket = open('socket/tail')
  const received = messages(socket, 2)
  await once(socket, 'open')
  await write('socket', ['a', 'b', 'c'], 1)
  const first = await received
  const facts = first.slice(0, 2).map(({ next, partition, offset, value }) => [next, partition, offset, value])
  assert.deepEqual(facts, [
    ['0@0,1@1', 1, 0, 'a'],
    ['0@0,1@2', 1, 1, 'b'],
  ])
  const again = await messages(open(`socket/tail?from=${String(first[1]!['next'])}`), 1)
  assert.equal(again[0]!['value'], 'c')
  const talking = open('socket/tail')
  await once(talking, 'open')
  talking.send('hello')
  const [code, reason] = await once(talking, 'close')
  assert.deepEqual([code, String(reason)], [1003, 'this WebSocket does not accept messages'])
  const deleted = open('socket/tail')
  const last = messages(deleted, 9)
  await once(deleted, 'open')
  await client.call(AdminService.deleteTopic, { name: 'socket' })
  assert.match(JSON.stringify((await last).at(-1)), /^\{"error":\{"code":"UNKNOWN_TOPIC_OR_PARTITION"/)
})

/** The status with which a WebSocket is refused; 101: it is open. */
async function statusOf(path: string, headers: Readonly<Record<string, string>> = {}): Promise<number> {
  const socket = open(path, headers)
  return await new Promise((resolve) => {
    socket.on('error', () => undefined)
    socket.once('unexpected-response', (_, { statusCode = 0 }) => {
      socket.terminate()
      resolve(statusCode)
    })
    socket.once('open', () => {
      socket.close()
      resolve(101)
    })
  })
}

test('a cross-origin WebSocket is rejected, and other upgrade requests get their usual status', async () => {
  await createTopic('origins')
  assert.equal(await statusOf('origins/tail', { origin: `http://${broker.bootstrap}` }), 101)
  assert.equal(await statusOf('origins/tail', { origin: 'https://evil.example' }), 403)
  assert.equal(await statusOf('origins/tail', { origin: 'null' }), 403)
  assert.equal(await statusOf('origins/tail', { host: 'evil.example' }), 421)
  assert.equal(await statusOf('nowhere/tail'), 404)
  assert.equal(await statusOf('origins/tail', basicAuthHeader('a', 'b')), (await login()).status === 401 ? 401 : 101)
})

function login(): Promise<TestHttpResponse> {
  return requestHttp(broker.bootstrap, '/v1/cluster/quorum', { headers: basicAuthHeader('a', 'b') })
}

test('a client that offers HTTP/2 on a plaintext connection gets an HTTP/1.1 response', async () => {
  await createTopic('offers')
  const [host = '', port = ''] = broker.bootstrap.split(':')
  const socket = connect(Number(port), host)
  const body = '{"records": [{"value": "x"}]}'
  const offer = 'connection: Upgrade, HTTP2-Settings\r\nupgrade: h2c\r\nhttp2-settings: AAMAAABk\r\n'
  const head = `host: localhost\r\ncontent-length: ${body.length}\r\n`
  socket.write(`POST /v1/topics/offers/records HTTP/1.1\r\n${offer}${head}\r\n${body}`)
  let text = ''
  socket.on('data', (chunk: Buffer) => {
    text += chunk.toString()
  })
  await until(() => text.includes('"offset":0'), 'the record is written')
  socket.write('GET /livez HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n')
  await once(socket, 'close')
  assert.match(text, /^HTTP\/1\.1 200 [\s\S]*HTTP\/1\.1 200 /)
})

test('lines are written in order, and read back unchanged', async () => {
  await createTopic('lines', 3, { 'max.message.bytes': '20000' })
  const lines = numbers(0, 5000).map(
    (n) => `{"key":"k${Number(n) % 7}","value":"${n}","headers":[{"key":"a","value":"1"}]}`,
  )
  const response = await post('lines/records.ndjson', `${lines.join('\n')}\r\n\n`)
  assert.deepEqual([response.status, response.json], [200, { writtenCount: 5000 }], response.text)
  const read = await requestHttp(broker.bootstrap, '/v1/topics/lines/records.ndjson')
  const records = read.text
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Json)
  for (const key of numbers(0, 7)) {
    const found = records.flatMap((record) => (record['key'] === `k${key}` ? record['value'] : []))
    assert.deepEqual(
      found,
      numbers(0, 5000).filter((n) => Number(n) % 7 === Number(key)),
    )
  }
  await createTopic('copy', 3)
  const copied = await post('copy/records.ndjson', read.text)
  assert.equal(copied.json?.['writtenCount'], 5000, copied.text)
  const filtered = await requestHttp(broker.bootstrap, '/v1/topics/copy/records.ndjson?filter=499%20key%3Dk3')
  assert.equal(filtered.text.trim().split('\n').length, 1)
})

test('after an error in a line the client knows where to resume', async () => {
  await createTopic('faults', 1, { 'max.message.bytes': '2048' })
  const good = (n: number) => `{"value":"${n}"}`
  const lines = [good(1), '', good(3), '{"vaule":1}', good(5)]
  const invalid = await post('faults/records.ndjson', lines.join('\n'))
  const { error, nextLine } = invalid.json as { error: Json; nextLine: number }
  assert.deepEqual([invalid.status, nextLine, (error['details'] as Json)['field']], [400, 4, 'line 4.vaule'])
  const large = await post('faults/records.ndjson', [good(6), `{"value":"${'x'.repeat(3000)}"}`, good(8)].join('\n'))
  assert.deepEqual([large.status, large.json?.['nextLine'], large.json?.['records']], [400, 2, undefined])
  const long = await post('faults/records.ndjson', `${good(9)}\n{"value":"${'x'.repeat(9 * 1024 * 1024)}`)
  assert.match(long.text, /line 2 has more than 8388608 bytes/)
  const values = await requestHttp(broker.bootstrap, '/v1/topics/faults/records')
  assert.deepEqual(
    ((values.json?.['records'] ?? []) as Json[]).map(({ value }) => value),
    ['1', '3', '6', '9'],
  )
  assert.equal((await post('nowhere/records.ndjson', good(1))).status, 404)
})

test('a partial line from a disconnected client is not written', async () => {
  await createTopic('half')
  const [host = '', port = ''] = broker.bootstrap.split(':')
  const socket = connect(Number(port), host)
  const head = 'POST /v1/topics/half/records.ndjson HTTP/1.1\r\nhost: localhost\r\ncontent-length: 1000\r\n\r\n'
  socket.write(`${head}{"value": 1}\n{"value": 2}`)
  await new Promise((resolve) => setTimeout(resolve, 200))
  socket.destroy()
  await until(async () => (await requestHttp(broker.bootstrap, '/livez')).status === 200, 'the broker is up')
  const { json } = await requestHttp(broker.bootstrap, '/v1/topics/half/records')
  assert.deepEqual(json?.['records'], [])
})

test('a raw body is stored as the value, with key and headers from the request', async () => {
  await createTopic('bytes', 2)
  const value = Buffer.from([0, 0xff, 0x0a])
  const headers = { 'content-type': 'image/png', 'X-GitHub-Event': 'push' }
  const query = 'key=caf%C3%A9&partition=1&timestamp=1768359999999&headers=content-type,X-GitHub-Event,x-none'
  const written = await post(`bytes/value?${query}`, value, headers)
  assert.deepEqual([written.status, written.json?.['partition'], written.json?.['offset']], [200, 1, 0], written.text)
  const { json } = await requestHttp(broker.bootstrap, '/v1/topics/bytes/records?partition=1')
  assert.deepEqual(json?.['records'], [
    {
      partition: 1,
      offset: 0,
      timestamp: 1768359999999,
      key: 'café',
      valueBase64: value.toString('base64'),
      headers: [
        { key: 'content-type', value: 'image/png' },
        { key: 'X-GitHub-Event', value: 'push' },
      ],
    },
  ])
  for (const [bad, field] of [
    ['key=%FF', 'key'],
    ['key=a&keyBase64=YQ==', 'key'],
    ['keyBase64=YQ', 'keyBase64'],
    ['headers=Cookie', 'headers'],
    ['partition=x', 'partition'],
  ] as const) {
    const refused = await post(`bytes/value?${bad}`, 'x')
    assert.equal(refused.status, 400, refused.text)
    assert.match(refused.text, new RegExp(`"field":"${field}"`))
  }
})

test('slow readers hold little memory, and eventually receive everything', async () => {
  await createTopic('slow')
  const value = 'x'.repeat(100_000)
  for (let i = 0; i < 10; i++) await write('slow', Array<string>(20).fill(value))
  const [host = '', port = ''] = broker.bootstrap.split(':')
  const readers = Array.from({ length: 20 }, () => connect(Number(port), host))
  const beforeBytes = process.memoryUsage().rss
  for (const reader of readers) {
    reader.pause()
    reader.write('GET /v1/topics/slow/tail?from=earliest HTTP/1.1\r\nhost: localhost\r\n\r\n')
  }
  await new Promise((resolve) => setTimeout(resolve, 2_000))
  const growthBytes = process.memoryUsage().rss - beforeBytes
  // All records for all of them would be 400 MB.
  assert.ok(growthBytes < 200_000_000, `${growthBytes} bytes`)
  let received = 0
  readers[0]!.on('data', (chunk: Buffer) => {
    received += chunk.length
  })
  readers[0]!.resume()
  await until(() => received > 200 * 100_000, 'the first reader has got all')
  for (const reader of readers) reader.destroy()
})
