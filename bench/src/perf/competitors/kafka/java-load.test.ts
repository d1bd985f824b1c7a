import { deepEqual, equal } from 'node:assert/strict'
import { test } from 'node:test'
import { clientSettings } from './java-load.ts'

const BATCHING = { batchBytesMax: 65_536, lingerMs: 5, inFlightMax: 3, compression: 'lz4' } as const
const load = { topic: 't', partitionCount: 1, directory: '', valueBytes: 100, recordCount: 1 }

test("a producer gets the workload's batching and waits for all replicas", () => {
  const settings = clientSettings({ ...load, kind: 'produce', batching: BATCHING })
  equal(settings['client.acks'], 'all')
  equal(settings['client.enable.idempotence'], true)
  equal(settings['client.batch.size'], 65_536)
  equal(settings['client.linger.ms'], 5)
  equal(settings['client.max.in.flight.requests.per.connection'], 3)
  equal(settings['client.compression.type'], 'lz4')
})

test("a load with its own Kafka settings leaves all others at the client's defaults", () => {
  deepEqual(clientSettings({ ...load, kind: 'produce', kafkaSettings: {} }), {})
  const kafkaSettings = { 'linger.ms': '0' }
  deepEqual(clientSettings({ ...load, kind: 'round-trip', kafkaSettings }), { 'client.linger.ms': '0' })
})
