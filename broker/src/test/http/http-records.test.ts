/** Records over HTTP: what is read is what was sent, and what cannot be kept is refused. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { AdminService, GroupsService } from '@stratalog/proto'
import { until } from '@stratalog/test-support'
import { requestHttp, type TestHttpResponse } from '../../testing/clients/http-request.ts'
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

function write(topic: string, body: unknown): Promise<TestHttpResponse> {
  return requestHttp(broker.bootstrap, `/v1/topics/${topic}/records`, { method: 'POST', body })
}

function read(topic: string, query = ''): Promise<TestHttpResponse> {
  return requestHttp(broker.bootstrap, `/v1/topics/${topic}/records${query}`)
}

function recordsOf({ json }: TestHttpResponse): readonly Json[] {
  return (json?.['records'] ?? []) as readonly Json[]
}

function errorOf({ json }: TestHttpResponse): Json {
  return (json?.['error'] ?? {}) as Json
}

test('records are returned as they were sent, with numbers and bytes intact', async () => {
  await createTopic('kept')
  const body = `{"records": [
    {"key": "k", "value": "caf\\u00e9 \\ud83d\\ude00", "timestamp": 1768359999999},
    {"key": 12345678901234567890, "value": {"id": 9007199254740993, "price": 1.10}},
    {"keyBase64": "/w==", "value": null, "headers": [{"key": "a", "value": "1"}, {"key": "a", "valueBase64": "gA=="}, {"key": "n"}]},
    {"value": ""}]}`
  const written = await write('kept', body)
  assert.equal(written.status, 200, written.text)
  assert.deepEqual(
    recordsOf(written).map(({ partition, offset, durability }) => [partition, offset, durability]),
    [0, 1, 2, 3].map((offset) => [0, offset, 'fsynced']),
  )
  const response = await read('kept')
  assert.deepEqual(
    recordsOf(response).map(({ timestamp, ...record }) => [Number(timestamp) > 1e12, record]),
    [
      [true, { partition: 0, offset: 0, key: 'k', value: 'café 😀' }],
      [
        true,
        { partition: 0, offset: 1, key: '12345678901234567890', value: '{"id": 9007199254740993, "price": 1.10}' },
      ],
      [
        true,
        {
          partition: 0,
          offset: 2,
          keyBase64: '/w==',
          value: null,
          headers: [
            { key: 'a', value: '1' },
            { key: 'a', valueBase64: 'gA==' },
            { key: 'n', value: null },
          ],
        },
      ],
      [true, { partition: 0, offset: 3, key: null, value: '' }],
    ],
  )
  assert.equal(recordsOf(response)[0]?.['timestamp'], 1768359999999)
  const { nextOffset, endOffset } = response.json as Json
  assert.deepEqual([nextOffset, endOffset], [4, 4])
})

test('a lossy or ambiguous record is rejected with its field, and nothing is written', async () => {
  await createTopic('refused')
  const refusals: [string, string, RegExp][] = [
    ['{"value": "\\ud800"}', 'records.1.value', /an unpaired surrogate/],
    ['{"key": "a", "keyBase64": "YQ==", "value": ""}', 'records.1.key', /both key and keyBase64/],
    ['{"key": "a"}', 'records.1.value', /has no value/],
    ['{"value": "a", "value": "b"}', 'records.1.value', /"value" twice/],
    ['{"value": "a", "vaule": "b"}', 'records.1.vaule', /did you mean value/],
    ['{"valueBase64": "YQ"}', 'records.1.valueBase64', /not padded base64/],
    ['{"value": "", "timestamp": 9007199254740993}', 'records.1.timestamp', /9007199254740993/],
    ['{"value": "", "timestamp": 0}', 'records.1.timestamp', /from 1 to/],
    ['{"value": "", "partition": 1.5}', 'records.1.partition', /1\.5/],
    ['{"value": "", "headers": {"a": "b"}}', 'records.1.headers', /must be a list/],
    ['{"value": "", "headers": [{"value": "b"}]}', 'records.1.headers.0.key', /must be a string/],
    ['"text"', 'records.1', /must be an object/],
  ]
  for (const [record, field, message] of refusals) {
    const response = await write('refused', `{"records": [{"value": "good"}, ${record}]}`)
    const { code, message: text, details } = errorOf(response)
    assert.deepEqual(
      [response.status, code, (details as Json)['field']],
      [400, 'INVALID_REQUEST', field],
      response.text,
    )
    assert.match(String(text), message)
  }
  for (const [body, message] of [
    ['{}', /records is missing/],
    ['{"records": [], "acks": "none"}', /acks is neither/],
    [Buffer.from([0x7b, 0xff, 0x7d]), /not UTF-8/],
    [`{"records": [${Array(10_001).fill('{"value":1}').join()}]}`, /the limit is 10000/],
  ] as const) {
    assert.match(String(errorOf(await write('refused', body))['message']), message)
  }
  assert.deepEqual(recordsOf(await read('refused')), [])
})

test('the status is 200 only when all records were written, and each has its outcome', async () => {
  await createTopic('parts', 2, { 'max.message.bytes': '1024' })
  const large = { partition: 1, value: 'x'.repeat(2000) }
  const some = await write('parts', { records: [{ partition: 0, value: 'a' }, large, { partition: 0, value: 'b' }] })
  assert.equal(some.status, 400, some.text)
  const { code, message, details } = errorOf(some)
  assert.equal(code, 'MESSAGE_TOO_LARGE')
  assert.match(String(message), /^1 of 3 records were not written: /)
  assert.equal((details as Json)['writtenCount'], '2')
  assert.deepEqual(
    recordsOf(some).map((record) => [record['partition'], record['offset'], 'error' in record]),
    [
      [0, 0, false],
      [1, undefined, true],
      [0, 1, false],
    ],
  )
  const unknown = await write('parts', { records: [{ partition: 2, value: 'a' }] })
  assert.deepEqual([unknown.status, errorOf(unknown)['code']], [404, 'UNKNOWN_TOPIC_OR_PARTITION'])
  assert.equal((await write('nowhere', { records: [{ value: 'a' }] })).status, 404)
})

test('a partition is read from an offset, an end or a timestamp, with optional long polling', async () => {
  await createTopic('times', 2)
  const hours = [1, 2, 3].map((hour) => Date.parse(`2026-01-14T0${hour}:00:00Z`))
  const records = hours.map((timestamp) => ({ partition: 1, value: `at ${timestamp}`, timestamp }))
  await write('times', { records })
  const offsets = async (query: string) =>
    recordsOf(await read('times', `?partition=1&${query}`)).map((record) => record['offset'])
  assert.deepEqual(await offsets('from=1&limit=1'), [1])
  assert.deepEqual(await offsets('from=2026-01-14T01:30:00Z'), [1, 2])
  assert.deepEqual(await offsets('from=2026-01-14T04:30:00%2B02:00'), [2])
  assert.deepEqual(await offsets('from=latest'), [])
  // A record that arrives before the request is not after `latest`, so write until the request has ended.
  const waiting = offsets('from=latest&waitMs=30000&limit=1')
  let hasEnded = false
  const written: number[] = []
  void waiting.finally(() => (hasEnded = true))
  await until(async () => {
    await write('times', { records: [{ partition: 1, value: 'late' }] })
    written.push(3 + written.length)
    return hasEnded
  })
  const [found] = await waiting
  assert.ok(written.includes(Number(found)), `${found}`)
  for (const [query, status, text] of [
    ['from=99999', 404, /offset 99999/],
    ['from=2026-02-30', 400, /2026-02-30/],
    ['from=2026-01-14T03:07', 400, /with its zone/],
    ['partition=7', 404, /no partition 7/],
  ] as const) {
    const response = await read('times', `?partition=1&${query}`.replace('partition=1&partition', 'partition'))
    assert.equal(response.status, status, response.text)
    assert.match(String(errorOf(response)['message']), text)
  }
})

async function searchAll(
  topic: string,
  query: string,
): Promise<{ found: readonly Json[]; responses: readonly Json[] }> {
  const responses: Json[] = []
  for (let cursor: unknown = ''; cursor !== null; cursor = responses.at(-1)!['cursor']) {
    const next = cursor === '' ? '' : `&cursor=${String(cursor)}`
    const response = await requestHttp(broker.bootstrap, `/v1/topics/${topic}/search?${query}${next}`)
    assert.equal(response.status, 200, response.text)
    responses.push(response.json as Json)
  }
  return { found: responses.flatMap(({ records }) => records as Json[]), responses }
}

test('a search finds each match once, newest first, across requests and partitions', async () => {
  await createTopic('searched', 3)
  const startMs = Date.parse('2026-01-14T00:00:00Z')
  for (let first = 0; first < 3000; first += 1000) {
    const records = Array.from({ length: 1000 }, (_, i) => {
      const n = first + i
      return {
        partition: n % 3,
        key: `C-${n}`,
        value: { n, city: n % 7 === 0 ? 'Porto' : 'Lyon' },
        timestamp: startMs + n * 1000,
      }
    })
    assert.equal((await write('searched', { records })).status, 200)
  }
  const keys = (found: readonly Json[]) => found.map(({ key }) => key)
  const wanted = Array.from({ length: 3000 }, (_, i) => 2999 - i).filter((n) => n % 7 === 0 && n > 1000)
  const { found, responses } = await searchAll('searched', 'limit=50&filter=city%3DPorto%20n%3E1000')
  assert.deepEqual(
    keys(found),
    wanted.map((n) => `C-${n}`),
  )
  assert.ok(responses.length >= 6)
  assert.equal(responses.at(-1)?.['searchedBackToMs'], startMs)
  assert.equal(Number((responses[0] as Json)['searchedBackToMs']) > startMs, true)
  for (const [filter, status, text] of [
    ['town=Porto', 400, /no record has the field \\"town/],
    ['city>5', 400, /no record has a number in the field \\"city/],
    ['city=Porto and Lyon', 400, /is not an operator here/],
    ['town=Porto or city=Porto', 400, /no record has the field \\"town/],
    ['city:Porto', 200, /write a condition as FIELD=VALUE/],
    ['n<0', 200, /^(?!.*warnings)/],
  ] as const) {
    const response = await requestHttp(
      broker.bootstrap,
      `/v1/topics/searched/search?filter=${encodeURIComponent(filter)}`,
    )
    assert.equal(response.status, status, filter)
    assert.match(JSON.stringify(response.json), text)
  }
  const before = await searchAll('searched', 'filter=key%3DC-1*9%20p%3D1&before=2026-01-14T00:03:20Z')
  assert.deepEqual(keys(before.found), ['C-199', 'C-169', 'C-139', 'C-109', 'C-19'])
  assert.equal((await write('searched', { records: [{ value: 'x', timestamp: startMs / 1000 }] })).status, 400)
  const cursor = String(responses[0]?.['cursor'])
  for (const query of [`cursor=${cursor}&filter=x`, 'cursor=x', 'filter=a%3D', 'before=now']) {
    assert.equal((await requestHttp(broker.bootstrap, `/v1/topics/searched/search?${query}`)).status, 400, query)
  }
  const long = { value: `{"text": "${'é'.repeat(20_000)}"}` }
  await write('searched', { records: [long] })
  const newest = await requestHttp(broker.bootstrap, '/v1/topics/searched/search?limit=1')
  const [record] = recordsOf(newest)
  assert.equal(record?.['valueBytes'], 40_012)
  assert.match(String(record?.['value']), /^\{"text": "é+$/)
})

test('a record is shown with its batch, adjacent offsets and groups, and its value can be downloaded', async () => {
  await createTopic('shown')
  const value = Buffer.from([0, 0xff, 0x3c])
  await write('shown', { records: [{ value: 'a' }] })
  await write('shown', {
    records: [{ value: 'b' }, { key: 'k', valueBase64: value.toString('base64') }, { value: null }],
  })
  const coordinator = await client.call(GroupsService.findCoordinator, { groupId: 'readers' })
  assert.ok(coordinator.partition >= 0)
  const commit = { groupId: 'readers', memberEpoch: -1, offsets: [{ topic: 'shown', partition: 0, offset: 2 }] }
  await until(async () => {
    // The coordinator may still be loading.
    const response = await client.call(GroupsService.commitOffsets, commit).catch(() => null)
    return response !== null && (response.offsets[0]?.error ?? null) === null
  }, 'a committed offset')
  const path = '/v1/topics/shown/partitions/0/records'
  const details = await requestHttp(broker.bootstrap, `${path}/2`)
  assert.equal(details.status, 200, details.text)
  const { record, batch, previousOffset, nextOffset, groups } = details.json as Json
  assert.deepEqual([(record as Json)['key'], (record as Json)['valueBase64']], ['k', value.toString('base64')])
  const { baseOffset, lastOffset, recordCount, compression, leaderEpoch } = batch as Json
  assert.deepEqual([baseOffset, lastOffset, recordCount, compression], [1, 3, 3, 'none'])
  assert.ok(Number(leaderEpoch) > 0)
  assert.deepEqual([previousOffset, nextOffset], [1, 3])
  assert.deepEqual(groups, [{ group: 'readers', committedOffset: 2, hasRead: false }])
  const ends = await Promise.all([0, 1, 3].map((offset) => requestHttp(broker.bootstrap, `${path}/${offset}`)))
  assert.deepEqual(
    ends.map(({ json }) => [json?.['previousOffset'], json?.['nextOffset']]),
    [
      [null, 1],
      [0, 2],
      [2, null],
    ],
  )
  const file = await requestHttp(broker.bootstrap, `${path}/2/value`)
  assert.deepEqual([file.status, file.headers['content-length']], [200, '3'])
  assert.equal(file.headers['content-type'], 'application/octet-stream')
  assert.equal(file.headers['content-disposition'], 'attachment; filename="shown-0-2.bin"')
  for (const missing of ['4', '9', '4/value', '3/value', '9/value']) {
    assert.equal((await requestHttp(broker.bootstrap, `${path}/${missing}`)).status, 404, missing)
  }
})

test('activity counts the records in each time bucket', async () => {
  await createTopic('active', 2)
  const empty = await requestHttp(broker.bootstrap, '/v1/topics/active/activity')
  assert.deepEqual([empty.json?.['startAtMs'], empty.json?.['counts']], [null, []])
  const startMs = Date.now() - 10 * 3_600_000
  const hours = [0, 0.5, 1.5, 1.6, 1.7, 9.5]
  const records = hours.map((hour, i) => ({ partition: i % 2, value: '', timestamp: startMs + hour * 3_600_000 }))
  await write('active', { records })
  const { json } = await requestHttp(broker.bootstrap, '/v1/topics/active/activity?parts=10')
  assert.equal(json?.['startAtMs'], startMs)
  assert.deepEqual(json?.['counts'], [2, 3, 0, 0, 0, 0, 0, 0, 0, 1])
})

/** Reads server-sent events until `isEnough`. */
async function follow(
  path: string,
  isEnough: (events: readonly Json[]) => boolean,
  begun: () => Promise<unknown>,
): Promise<readonly Json[]> {
  const end = new AbortController()
  const response = await fetch(`http://${broker.bootstrap}${path}`, { signal: end.signal })
  assert.deepEqual([response.status, response.headers.get('content-type')], [200, 'text/event-stream'])
  const sent = begun()
  const events: Json[] = []
  let text = ''
  for await (const chunk of response.body!) {
    text += Buffer.from(chunk).toString()
    const blocks = text.split('\n\n')
    text = blocks.pop()!
    for (const block of blocks) {
      const [, event, data] = /^event: (.*)\ndata: (.*)$/.exec(block) ?? []
      if (event !== undefined) events.push({ event, ...(JSON.parse(data!) as Json) })
    }
    if (isEnough(events)) break
  }
  end.abort()
  await sent
  return events
}

test('a live stream delivers the records written after it opens, also in added partitions', async () => {
  await createTopic('live')
  await write('live', { records: [{ value: 'before' }] })
  const values = (events: readonly Json[]) =>
    events.flatMap(({ records }) => (records as Json[]).map(({ value }) => value))
  const events = await follow(
    '/v1/topics/live/live?filter=x',
    (found) => values(found).length >= 3,
    async () => {
      await write('live', { records: [{ value: 'x 1' }, { value: 'y' }] })
      await client.call(AdminService.addPartitions, { name: 'live', partitionCount: 2 })
      await until(async () => {
        return (await write('live', { records: [{ partition: 1, value: 'x 2' }] })).status === 200
      }, 'the new partition takes records')
      await write('live', { records: [{ partition: 0, value: 'x 3' }] })
    },
  )
  assert.deepEqual(values(events).sort(), ['x 1', 'x 2', 'x 3'])
  assert.deepEqual(new Set(events.map(({ share }) => share)), new Set([1]))
})

test('a busy live stream is sampled and reports the ratio, and deleting the topic ends it', async () => {
  await createTopic('busy')
  const records = Array.from({ length: 5000 }, (_, i) => ({ value: i }))
  let counted = 0
  const events = await follow(
    '/v1/topics/busy/live',
    (found) => {
      counted = found.reduce((sum, { committedCount }) => sum + Number(committedCount ?? 0), 0)
      return found.at(-1)?.['event'] === 'problem'
    },
    async () => {
      await write('busy', { records })
      await write('busy', { records })
      await until(() => counted === 10_000, 'all records are counted')
      await client.call(AdminService.deleteTopic, { name: 'busy' })
    },
  )
  const samples = events.slice(0, -1)
  assert.ok(samples.every((event) => (event['records'] as Json[]).length <= 500))
  for (const { records: shown, committedCount, share } of samples) {
    assert.equal(Math.round(Number(share) * Number(committedCount)), (shown as Json[]).length)
  }
  assert.equal(events.at(-1)?.['code'], 'UNKNOWN_TOPIC_OR_PARTITION')
  assert.equal((await requestHttp(broker.bootstrap, '/v1/topics/busy/live')).status, 404)
})

test('an object key does not depend on the layout of the request', async () => {
  await requestHttp(broker.bootstrap, '/v1/topics', { method: 'POST', body: '{"name":"layouts"}' })
  const path = '/v1/topics/layouts/records'
  await requestHttp(broker.bootstrap, path, { method: 'POST', body: '{"records":[{"key":{ "n": 1.0 },"value":"x"}]}' })
  assert.equal(JSON.parse((await requestHttp(broker.bootstrap, `${path}.ndjson`)).text).key, '{"n":1}')
})
