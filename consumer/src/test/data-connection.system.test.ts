/** Data connections: over TCP and TLS, and behind a middlebox that allows only gRPC. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import {
  CertificateDirectory,
  newCertificateAuthority,
  newServerCertificate,
  startBrokerBehindProxy,
  startTestBroker,
} from '@stratalog/broker/testing'
import { type ClientOptions, createClient } from '@stratalog/client'
import { testRandom } from '@stratalog/test-support'
import { createConsumer } from '../index.ts'
import { produceRaw } from './raw-produce.ts'

const random = testRandom('data-connection')

const RECORDS = 400
const VALUE_BYTES = 64 * 1024
const PARTITIONS = [0, 1]

async function writeAndRead(options: ClientOptions): Promise<void> {
  await using client = createClient(options)
  await client.admin.createTopic({ name: 'bulk', partitionCount: PARTITIONS.length, replicationFactor: 1 })
  const values = PARTITIONS.map(() => Array.from({ length: RECORDS }, () => random.bytes(VALUE_BYTES)))
  for (const partition of PARTITIONS) {
    await produceRaw(client, { topic: 'bulk', partition, batches: values[partition]!.map((value) => [{ value }]) })
  }
  await using consumer = createConsumer(client)
  const subscription = await consumer.assign({ topics: ['bulk'], from: 'earliest', until: 'end' })
  const next = PARTITIONS.map(() => 0)
  for await (const { partition, offset, value } of subscription.records({ signal: AbortSignal.timeout(60_000) })) {
    assert.equal(offset, next[partition]!++)
    assert.ok(values[partition]![offset]!.equals(value!), `${partition}: ${offset}`)
  }
  assert.deepEqual(next, [RECORDS, RECORDS])
}

describe('bulk data', () => {
  for (const treatment of ['pass', 'refuse', 'cut', 'cut at once'] as const) {
    it(`arrives intact when data connections are: ${treatment}`, async () => {
      await using host = await startBrokerBehindProxy(treatment)
      await writeAndRead({ bootstrap: host.bootstrap })
      const count = host.connectionCount()
      assert.ok(treatment.startsWith('cut') ? count > 1 : count === 1, `${count} data connections`)
    })
  }

  it('continues after seeks, pauses and resumes in quick succession', async () => {
    await using host = await startBrokerBehindProxy('pass')
    await using client = createClient({ bootstrap: host.bootstrap })
    await client.admin.createTopic({ name: 'bulk', partitionCount: 1, replicationFactor: 1 })
    const place = { topic: 'bulk', partition: 0 }
    const batches = Array.from({ length: RECORDS }, () => [{ value: Buffer.alloc(VALUE_BYTES) }])
    await produceRaw(client, { ...place, batches })
    await using consumer = createConsumer(client, { partitionCreditBytes: 16 * VALUE_BYTES })
    const subscription = await consumer.assign({ topics: ['bulk'], from: 'earliest' })
    let next = 0
    for await (const { offset } of subscription.records({ signal: AbortSignal.timeout(60_000) })) {
      assert.equal(offset, next++)
      if (next === RECORDS) break
      if (offset % 40 !== 30) continue
      next += 2
      // A paused partition starts without credit, which then follows in a request of its own.
      subscription.pause(place)
      await subscription.seek(place, { offset: next })
      await nextTurn()
      subscription.resume(place)
    }
    assert.equal(host.connectionCount(), 1)
  })

  it('arrives intact over TLS', async () => {
    using directory = new CertificateDirectory()
    const authority = newCertificateAuthority()
    const { certificate: cert, key } = newServerCertificate(authority)
    directory.write({ cert, key, ca: authority.certificate })
    await using broker = await startTestBroker({ settings: { tls: 'required', ...directory.settings } })
    await writeAndRead({ bootstrap: broker.bootstrap, tls: { ca: authority.certificate } })
  })
})
