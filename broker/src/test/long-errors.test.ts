/**
 * Errors about long input, as clients with gRPC's default limit of 8 KiB for trailers see them: Python, Java, C++.
 * grpc-js has no such limit and no option for one, so these calls are made with Node's HTTP/2.
 */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type ClientHttp2Session, connect } from 'node:http2'
import { type TestContext, test } from 'node:test'
import {
  AdminService,
  decodeStatusDetails,
  type ErrorName,
  FetchService,
  GroupsService,
  type RpcMethod,
  type StratalogError,
} from '@stratalog/proto'
import { DurabilityFixture } from '../testing/durability-fixture.ts'

const HEADER_LIST_BYTES_MAX = 8 * 1024
/** The HTTP/2 overhead per header, in addition to its name and value (RFC 9113, 6.5.2). */
const HEADER_OVERHEAD_BYTES = 32

type Trailers = Readonly<Record<string, string | undefined>>

function plainClient(t: TestContext, bootstrap: string): ClientHttp2Session {
  const session = connect(`http://${bootstrap}`, { settings: { maxHeaderListSize: HEADER_LIST_BYTES_MAX } })
  t.after(() => session.destroy())
  return session
}

/** Sends one message; resolves with the headers that the call ended with. */
async function trailersOf(session: ClientHttp2Session, path: string, message: Uint8Array): Promise<Trailers> {
  const stream = session.request({
    ':method': 'POST',
    ':path': path,
    'content-type': 'application/grpc',
    te: 'trailers',
  })
  const prefix = Buffer.alloc(5)
  prefix.writeUInt32BE(message.length, 1)
  stream.end(Buffer.concat([prefix, message]))
  let trailers: Trailers = {}
  stream.on('response', (headers) => {
    trailers = { ...trailers, ...(headers as unknown as Trailers) }
  })
  stream.on('trailers', (headers) => {
    trailers = { ...trailers, ...(headers as unknown as Trailers) }
  })
  stream.resume()
  await once(stream, 'close')
  return trailers
}

function errorIn(trailers: Trailers): StratalogError | null {
  let listBytes = 0
  for (const [name, value = ''] of Object.entries(trailers)) {
    listBytes += name.length + String(value).length + HEADER_OVERHEAD_BYTES
  }
  assert.ok(listBytes > 0 && listBytes <= HEADER_LIST_BYTES_MAX, `${listBytes} bytes of headers`)
  return decodeStatusDetails(Buffer.from(trailers['grpc-status-details-bin'] ?? '', 'base64'))
}

const LONG = 'a'.repeat(70_000)
const WIDE = '\u{1f600}'.repeat(20_000)
const HALVES = '\ud800'.repeat(5_000)

interface Case {
  readonly what: string
  readonly method: RpcMethod<never, unknown, never, unknown>
  readonly request: object
  readonly code: ErrorName
}

const { createTopic, deleteTopic, alterTopicConfig } = AdminService
const CASES = [
  { what: 'a topic name', method: createTopic, request: { name: LONG }, code: 'INVALID_TOPIC' },
  { what: 'a topic name of wide characters', method: createTopic, request: { name: WIDE }, code: 'INVALID_TOPIC' },
  { what: 'a topic name that is no text', method: createTopic, request: { name: HALVES }, code: 'INVALID_TOPIC' },
  { what: 'an unknown topic', method: deleteTopic, request: { name: LONG }, code: 'UNKNOWN_TOPIC_OR_PARTITION' },
  {
    what: 'the name of a setting',
    method: alterTopicConfig,
    request: { name: 'kept', set: { [LONG]: 'b' } },
    code: 'INVALID_CONFIG',
  },
  {
    what: 'the value of a setting',
    method: alterTopicConfig,
    request: { name: 'kept', set: { 'retention.ms': WIDE } },
    code: 'INVALID_CONFIG',
  },
  { what: 'a group id', method: GroupsService.describeGroup, request: { groupId: LONG }, code: 'INVALID_GROUP_ID' },
  {
    what: 'a group id to delete',
    method: GroupsService.deleteGroup,
    request: { groupId: WIDE },
    code: 'INVALID_GROUP_ID',
  },
] as unknown as readonly Case[]

test('errors that quote long input fit the trailers of every client, and do not affect other calls', async (t) => {
  const kept = await DurabilityFixture.start(t)
  const session = plainClient(t, kept.broker.bootstrap)
  for (const { what, method, request, code } of CASES) {
    const sent = method.requestSerialize(request as never) as Uint8Array
    const beside = AdminService.describeTopicConfig.requestSerialize({ name: 'kept' }) as Uint8Array
    const [trailers, others] = await Promise.all([
      trailersOf(session, method.path, sent),
      trailersOf(session, AdminService.describeTopicConfig.path, beside),
    ])
    const error = errorIn(trailers)
    assert.equal(error?.code, code, `${what}: ${trailers['grpc-message']?.slice(0, 200)}`)
    assert.match(decodeURI(trailers['grpc-message'] ?? ''), new RegExp(`^${code}: `), what)
    assert.equal(others['grpc-status'], '0', what)
  }
  await kept.assertHealthy()
})

test('errors in a response body are truncated as well', async (t) => {
  const kept = await DurabilityFixture.start(t)
  const { answers: responses } = await kept.client.call(FetchService.listOffsets, {
    queries: [{ topic: LONG, timestampMs: 1 }],
  })
  assert.equal(responses[0]?.error?.reason, 'UNKNOWN_TOPIC_OR_PARTITION')
  assert.ok((responses[0].error.message?.length ?? 0) <= 2_000)
  assert.ok((responses[0].error.metadata?.['topic']?.length ?? 0) <= 500)
})
