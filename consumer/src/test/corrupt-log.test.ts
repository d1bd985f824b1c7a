/** Consumers verify batch CRCs in place of the broker, which must still learn of corruption. */
import assert from 'node:assert/strict'
import { open, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { startTestCluster } from '@stratalog/broker/testing'
import { createClient } from '@stratalog/client'
import { testRandom } from '@stratalog/test-support'
import { createConsumer } from '../index.ts'
import { produceRaw } from './raw-produce.ts'

const random = testRandom('damaged-log')

/** More than brokers keep in memory. */
const RECORDS = 160
const VALUE_BYTES = 512 * 1024
const DAMAGED_BYTE = 3 * VALUE_BYTES

async function damage(directory: string): Promise<void> {
  const name = (await readdir(directory)).find((file) => file.endsWith('.log'))
  await using file = await open(join(directory, name!), 'r+')
  const byte = Buffer.alloc(1)
  await file.read(byte, 0, 1, DAMAGED_BYTE)
  byte[0] = byte[0]! ^ 1
  await file.write(byte, 0, 1, DAMAGED_BYTE)
}

test('a consumer gets all records although one is corrupt on the disk of the leader', async () => {
  await using cluster = await startTestCluster({ topics: [{ name: 't', partitionCount: 1 }] })
  await using client = createClient({ bootstrap: cluster.bootstrap })
  const values = Array.from({ length: RECORDS }, () => random.bytes(VALUE_BYTES))
  await produceRaw(client, { topic: 't', batches: values.map((value) => [{ value }]) })
  const { brokerId } = await client.metadata.leader('t', 0)
  await damage(join(cluster.brokers[brokerId! - 1]!.dataDir, 'topics', 't-0'))

  await using consumer = createConsumer(client)
  const subscription = await consumer.assign({ topics: ['t'], from: 'earliest', until: 'end' })
  let count = 0
  for await (const { offset, value } of subscription.records({ signal: AbortSignal.timeout(60_000) })) {
    assert.equal(offset, count++)
    assert.ok(values[offset]!.equals(value!), `${offset}`)
  }
  assert.equal(count, RECORDS)
})
