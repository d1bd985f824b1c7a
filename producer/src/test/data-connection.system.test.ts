/** Data connections: over TCP and TLS, and behind a middlebox that allows only gRPC. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import {
  CertificateDirectory,
  newCertificateAuthority,
  newServerCertificate,
  startBrokerBehindProxy,
  startTestBroker,
} from '@stratalog/broker/testing'
import { type ClientOptions, createClient } from '@stratalog/client'
import { createProducer } from '../index.ts'
import { readBack } from './read-back.ts'

const MIB = 1024 * 1024
const VALUE_BYTES = 64 * 1024
const ROUND_COUNT = 128
const DEADLINE_MS = 60_000

function numberedValue(index: number): Buffer {
  return Buffer.alloc(VALUE_BYTES, `${index},`)
}

/** Writes until it is enough, and compares what the log has with what was written. */
async function writeUntil(options: ClientOptions, isEnough: (writtenBytes: number) => boolean): Promise<void> {
  await using client = createClient(options)
  await client.admin.createTopic({ name: 'bulk', partitionCount: 1, replicationFactor: 1 })
  await using producer = createProducer(client)
  const untilMs = performance.now() + DEADLINE_MS
  let count = 0
  for (; !isEnough(count * VALUE_BYTES); count += ROUND_COUNT) {
    assert.ok(performance.now() < untilMs, `timed out after sending ${count} records`)
    const round = Array.from({ length: ROUND_COUNT }, (_, index) => numberedValue(count + index))
    await Promise.all(round.map((value) => producer.send({ topic: 'bulk', value })))
  }
  const records = await readBack(client, 'bulk', 0)
  assert.equal(records.length, count)
  for (const { offset, value } of records) assert.ok(numberedValue(offset).equals(value!), `record ${offset}`)
}

describe('bulk data', () => {
  it('moves to a data connection', async () => {
    await using host = await startBrokerBehindProxy('pass')
    await writeUntil({ bootstrap: host.bootstrap }, () => host.dataBytes() > 16 * MIB)
    assert.equal(host.connectionCount(), 1)
  })

  it('stays on the stream where data connections are refused', async () => {
    await using host = await startBrokerBehindProxy('refuse')
    await writeUntil({ bootstrap: host.bootstrap }, (bytes) => host.connectionCount() > 0 && bytes > 16 * MIB)
    assert.equal(host.connectionCount(), 1)
  })

  it('is written once and in order where data connections are cut', async () => {
    await using host = await startBrokerBehindProxy('cut')
    await writeUntil({ bootstrap: host.bootstrap }, () => host.connectionCount() > 2)
  })

  it('arrives intact over TLS', async () => {
    using directory = new CertificateDirectory()
    const authority = newCertificateAuthority()
    const { certificate: cert, key } = newServerCertificate(authority)
    directory.write({ cert, key, ca: authority.certificate })
    await using broker = await startTestBroker({ settings: { tls: 'required', ...directory.settings } })
    await writeUntil({ bootstrap: broker.bootstrap, tls: { ca: authority.certificate } }, (bytes) => bytes > 24 * MIB)
  })
})
