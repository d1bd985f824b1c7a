import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ApiVersions, Fetch, Metadata } from '../generated/apis.ts'
import { decodeResponse, encodeRequest, encodeResponse, readRequest, readRequestHeader, SIZE_BYTES } from './frame.ts'
import { KafkaMessageError } from './message-error.ts'
import { KafkaReader } from './reader.ts'

/** What comes after the size, which must be right. */
function contentOf(pieces: readonly Uint8Array[]): Buffer {
  const frame = Buffer.concat(pieces)
  assert.equal(frame.readInt32BE(), frame.length - SIZE_BYTES)
  return frame.subarray(SIZE_BYTES)
}

test('a request is read with its header, and trailing bytes are rejected unless allowed', () => {
  for (const version of [0, 9]) {
    const header = { correlationId: 7, clientId: 'example' }
    const frame = contentOf(encodeRequest(Metadata, version, header, { topics: [{ name: 'orders' }] }))
    const reader = new KafkaReader(frame)
    assert.deepEqual(readRequestHeader(reader), { apiKey: 3, apiVersion: version, ...header })
    assert.equal(readRequest(Metadata, version, reader).topics?.[0]?.name, 'orders')
    const longer = new KafkaReader(Buffer.concat([frame, Buffer.alloc(1)]))
    readRequestHeader(longer)
    assert.throws(() => readRequest(Metadata, version, longer), /1 bytes are left/)
  }
  // What librdkafka 2.16 sends for all topics: the length of the list has four bytes in place of one.
  const all = new KafkaReader(Buffer.from([0, 0, 0, 0, 0, 0, 0, 0]))
  assert.equal(readRequest(Metadata, 12, all, { ignoresRest: true }).topics, null)
})

test('ApiVersions responses use header version 0 in every version', () => {
  const old = contentOf(encodeResponse(ApiVersions, 0, 1, { errorCode: 35 }))
  const flexible = contentOf(encodeResponse(ApiVersions, 3, 1, { errorCode: 35 }))
  assert.equal(old.subarray(0, 6).toString('hex'), flexible.subarray(0, 6).toString('hex'))
  assert.equal(decodeResponse(ApiVersions, 3, flexible).message.errorCode, 35)
  const metadata = contentOf(encodeResponse(Metadata, 9, 5, { clusterId: 'a' }))
  assert.equal(metadata[4], 0)
  assert.equal(decodeResponse(Metadata, 9, metadata).correlationId, 5)
})

test('records of a response are not copied', () => {
  const records = Buffer.alloc(50_000, 1)
  const responses = [{ partitions: [{ records: [records] }] }]
  const pieces = encodeResponse(Fetch, 12, 1, { responses })
  assert.ok(pieces.includes(records))
  const { message } = decodeResponse(Fetch, 12, contentOf(pieces))
  assert.ok(message.responses[0]?.partitions[0]?.records?.equals(records))
})

test('unsupported versions, and fields that a version lacks, are rejected', () => {
  const header = { correlationId: 1, clientId: null }
  assert.throws(() => encodeRequest(Metadata, 99, header, {}), /Metadata has no version 99/)
  assert.throws(() => encodeRequest(Metadata, 0, header, { topics: null }), /topics of MetadataRequest cannot be null/)
  assert.throws(() => encodeRequest(Metadata, 3, header, { allowAutoTopicCreation: false }), KafkaMessageError)
})
